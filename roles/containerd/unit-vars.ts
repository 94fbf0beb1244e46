import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { hasUrlCredentials, maskedIfFromEnv } from '../../lib/internal.ts';

const limitName = fields.pattern(
  /^(?:CPU|FSIZE|DATA|STACK|CORE|RSS|NOFILE|AS|NPROC|MEMLOCK|LOCKS|SIGPENDING|MSGQUEUE|NICE|RTPRIO|RTTIME)$/,
  "is not one of systemd's limits, in capitals and without the prefix Limit",
  'MEMLOCK',
);

const limitValue = fields.pattern(
  /^(?:infinity|[+-]?\d+(?:[KMGTPE]|[mu]?s|min|h)?)(?::(?:infinity|[+-]?\d+(?:[KMGTPE]|[mu]?s|min|h)?))?$/,
  'is not infinity, a number with an optional unit, or SOFT:HARD',
  'infinity',
);

const environmentValue = fields
  .pattern(/^\P{Cc}*$/u, 'contains a line break or another control character', 'text')
  .refine((value) => !hasUrlCredentials(value), {
    error: 'has a password, which every user of the host could read',
    params: { fix: 'set the var proxy, or write a drop-in with an EnvironmentFile' },
  });

/** The vars of the unit. */
export const unitShape = {
  /** systemd limits that containers inherit, such as `{ MEMLOCK: 'infinity' }`. */
  limits: z
    .record(limitName, z.union([limitValue, z.int().min(0)]))
    .optional()
    .describe('Limit* settings that containers inherit, such as { MEMLOCK: infinity }; NOFILE overrides openFiles'),
  /** The systemd slice of containerd, such as `kube.slice`. */
  slice: fields
    .pattern(/^\w+(?:-\w+)*\.slice$/, 'is not the name of a systemd slice', 'kube.slice')
    .optional()
    .describe("slice of containerd, which systemd creates at each boot; the kubelet's kubeReservedCgroup can name it"),
  startsBeforeKubelet: z
    .boolean()
    .optional()
    .describe(
      'by default, a drop-in orders containerd before the kubelet and after D-Bus; true writes that into the unit',
    ),
  /** Every user of the host can read these variables. */
  environment: z
    .record(
      fields.pattern(/^[A-Za-z_]\w*$/, 'is not the name of a variable', 'GOMEMLIMIT'),
      maskedIfFromEnv(environmentValue),
    )
    .optional()
    .describe('environment variables of containerd; every user of the host can read them'),
};
