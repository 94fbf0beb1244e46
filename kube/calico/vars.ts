import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { ignoreAdmissionErrors } from '../api/admission.ts';
import { clusterShape } from '../kubeadm/settings.ts';

export const defaultTyphaReplicas = 3;

export const calicoSettings = z.strictObject({
  /** `plain` omits Typha, and suits up to 50 nodes. Default: `typha`. */
  variant: z.enum(['typha', 'plain']).default('typha').describe('plain omits Typha and suits up to 50 nodes'),
  typhaReplicas: z
    .int()
    .min(1)
    .default(defaultTyphaReplicas)
    .describe('number of Typha replicas, capped at the number of nodes'),
  /** Default: `ipip`. Prefer `vxlan`, which `init` writes and more networks carry. */
  encapsulation: z.enum(['ipip', 'vxlan']).default('ipip').describe('encapsulation of pod traffic between nodes'),
  /** When pod traffic is encapsulated. Default: `Always`. */
  mode: z.enum(['Always', 'CrossSubnet', 'Never']).default('Always').describe('when pod traffic is encapsulated'),
  /** Of the pods' interfaces. Default: detected by Calico. */
  mtu: z.int().min(576).max(9_000).optional().describe('MTU of pod interfaces; default: detected by Calico'),
  nftables: z
    .boolean()
    .optional()
    .describe("use Calico's nftables data plane; default: if kube-proxy's mode is nftables"),
  autodetection: z
    .string()
    .min(1)
    .default('kubernetes-internal-ip')
    .describe('IP autodetection method; first-found could select the VIP'),
});

export const calicoVars = calicoSettings.extend({
  version: fields.version('3.28.0').describe('Calico release version'),
  source: z
    .strictObject({ urls: z.array(z.url()).min(1).describe('tried in order'), sha256: fields.sha256 })
    .describe('upstream manifest of this version: calico.yaml or calico-typha.yaml'),
  imageRegistry: fields.imagePrefix.default('docker.io/calico').describe('image prefix, the part before /node:v3.28.0'),
  formerRegistry: fields.imagePrefix
    .optional()
    .describe('image prefix that a cluster keeps while it runs this version from there, to avoid a restart'),
  podSubnet: clusterShape.podSubnet.describe(
    'CIDR of the IP pool of each family; Calico creates the pools once and ignores later changes',
  ),
  hostPlugins: z.array(fields.cniPlugin).default([]).describe('plugins in /opt/cni/bin that Calico must not overwrite'),
  noteCappedReplicas: z.boolean().optional().describe('note a capped typhaReplicas even if it equals the default'),
  refuseDowngrade: z.boolean().optional().describe('refuse to replace a newer Calico; default: true without `version`'),
  nodeGroups: z.array(z.string()).optional().describe('inventory groups whose hosts are nodes; default: all hosts'),
  ignoreAdmissionErrors,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

export type CalicoVars = z.output<typeof calicoVars>;
