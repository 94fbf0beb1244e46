import { z } from 'zod';
import { plugins } from '../network/index.ts';
import { manifest } from './manifest.ts';

export const network = z
  .strictObject({
    plugin: z
      .enum(plugins.map(({ name }) => name))
      .default('calico')
      .describe(
        'calico: as under calico. manifest: one of your own. none: you install one yourself; Nodes wait for it',
      ),
    manifest: manifest.optional().describe('of plugin: manifest, such as that of Cilium or flannel for podSubnet'),
  })
  .refine(({ plugin, manifest: given }) => plugin !== 'manifest' || given !== undefined, {
    error: 'plugin is manifest, and there is none',
    params: { fix: 'give network.manifest: its file, or its url and sha256' },
  })
  .prefault({});
