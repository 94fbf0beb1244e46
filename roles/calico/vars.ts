import { z } from 'zod';
import { legacyCalicoVars } from '../../lib/compat/calico.ts';
import { fields } from '../../lib/index.ts';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const defaultTyphaReplicas = 3;

export const calicoSettings = z.strictObject({
  variant: z.enum(['typha', 'plain']).default('typha').describe('plain, which has no Typha, suits up to 50 hosts'),
  typhaReplicas: z
    .int()
    .min(1)
    .default(defaultTyphaReplicas)
    .describe('one per node at most: a smaller cluster gets fewer than the default'),
  encapsulation: z.enum(['ipip', 'vxlan']).default('ipip').describe('how pod traffic crosses hosts'),
  mode: z.enum(['Always', 'CrossSubnet', 'Never']).default('Always').describe('when it is encapsulated'),
  mtu: z.int().min(576).max(9_000).optional().describe('default: Calico finds out'),
  autodetection: z
    .string()
    .min(1)
    .default('kubernetes-internal-ip')
    .describe('which address of a host Calico uses; the first one found could be the VIP'),
});

export const calicoVars = calicoSettings.extend({
  version: fields.version('3.28.0').describe('Calico’s version: a release, never a branch'),
  source: z
    .strictObject({ urls: z.array(z.url()).min(1).describe('tried in order'), sha256: fields.sha256 })
    .describe('the manifest as upstream publishes it for this version: calico.yaml or calico-typha.yaml'),
  imageRegistry: fields.imagePrefix.default('docker.io/calico').describe('what stands before /node:v3.28.0'),
  podSubnet: fields.network.describe('the IP pool; Calico makes it once and does not follow a change'),
  hostPlugins: z
    .array(fields.cniPlugin)
    .default([])
    .describe(
      'programs in /opt/cni/bin that somebody else keeps there: Calico installs its own beside them, not over them',
    ),
  nodeGroups: z.array(z.string()).optional().describe('the groups whose hosts are nodes; default: every host is one'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
  ...legacyCalicoVars,
});

export type CalicoVars = z.output<typeof calicoVars>;
