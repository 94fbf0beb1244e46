import { z } from 'zod';
import { calicoEnabled } from '../../lib/compat/calico-enabled.ts';
import { fields } from '../../lib/index.ts';
import { calicoSettings } from '../../roles/calico/index.ts';

export const calico = calicoSettings
  .extend({
    enabled: calicoEnabled,
    timeout: fields.seconds.default(600).describe('seconds to wait for Calico to be ready on every node'),
  })
  .prefault({});

export type Calico = z.output<typeof calico>;

/** The settings of `network.plugin: manifest`. */
export const manifest = z
  .strictObject({
    file: z
      .string()
      .min(1)
      .optional()
      .describe('path of the manifest, relative to the working directory; alternative to url'),
    url: z.url().optional().describe('URL of the manifest, reachable from the control-plane nodes; requires sha256'),
    sha256: fields.sha256.optional().describe('checksum of the manifest at url'),
    ports: z
      .array(fields.portRange)
      .default([])
      .describe(
        'ports that the plugin uses on every node, such as 8472/udp; preflight checks them and the firewall opens them',
      ),
    timeout: fields.seconds.default(600).describe('seconds to wait for every Node to be Ready'),
  })
  .refine(
    ({ file, url, sha256 }) =>
      (file === undefined) !== (url === undefined) && (url === undefined || sha256 !== undefined),
    {
      error: 'must name exactly one manifest',
      params: { fix: 'set either file, or url and sha256' },
    },
  );
