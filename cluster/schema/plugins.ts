import { z } from 'zod';
import { calicoSettings, defaultTyphaReplicas } from '../../kube/calico/vars.ts';
import { fields } from '../../lib/index.ts';
import { extensible } from './extensible.ts';
import { calicoEnabled } from './plugin-name.ts';

/** The settings in which the operator wrote `typhaReplicas`, kept beside them so that it does not appear among the vars. */
const withExplicitReplicas = new WeakSet<object>();

export const hasExplicitReplicas = (settings: Calico): boolean => withExplicitReplicas.has(settings);

const replicas = calicoSettings.shape.typhaReplicas;

export const calico = extensible(
  calicoSettings.extend({
    typhaReplicas: replicas
      .unwrap()
      .optional()
      .meta({ ...replicas.meta(), default: defaultTyphaReplicas }),
    enabled: calicoEnabled,
    timeout: fields.seconds.default(600).describe('seconds to wait for Calico without any progress'),
  }),
  (object) =>
    object.transform((input) => {
      const settings = { ...input, typhaReplicas: input.typhaReplicas ?? defaultTyphaReplicas };
      if (input.typhaReplicas !== undefined) withExplicitReplicas.add(settings);
      return settings;
    }),
).prefault({});

export type Calico = z.output<typeof calico>;

/** The settings of `network.plugin: manifest`. */
export const manifest = z
  .strictObject({
    file: z
      .string()
      .min(1)
      .optional()
      .describe('path of the manifest, relative to the inventory file; alternative to url'),
    url: z.url().optional().describe('URL of the manifest, reachable from the control-plane nodes'),
    sha256: fields.sha256.optional().describe('checksum of the manifest at url; default: the one in the lock file'),
    ports: z
      .array(fields.portRange)
      .default([])
      .describe(
        'ports that the plugin uses on every node, such as 8472/udp; preflight checks them and the firewall opens them',
      ),
    timeout: fields.seconds.default(600).describe('seconds to wait for the next Node to be Ready'),
  })
  .refine(({ file, url }) => (file === undefined) !== (url === undefined), {
    error: 'must name exactly one manifest',
    params: { fix: 'set either file or url' },
  });
