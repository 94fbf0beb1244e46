import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const networkManifestVars = z.strictObject({
  text: z.string().optional().describe('the manifest itself; or `source`'),
  source: z
    .strictObject({ urls: z.array(z.url()).min(1).describe('tried in order'), sha256: fields.sha256 })
    .optional()
    .describe('where every control plane finds it'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

export type NetworkManifestVars = z.output<typeof networkManifestVars>;
