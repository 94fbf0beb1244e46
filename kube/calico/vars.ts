import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { ignoreAdmissionErrors } from '../api/admission.ts';
import { clusterShape } from '../kubeadm/settings.ts';

export const defaultTyphaReplicas = 3;

export const calicoSettings = z.strictObject({
  /** Typha has no TLS. Default: `plain`, but a running Calico keeps its Typha, and `typhaReplicas` implies it. */
  variant: z
    .enum(['typha', 'plain'])
    .optional()
    .describe('plain omits Typha and suits up to 50 nodes; default: plain, but a running Calico keeps its Typha'),
  typhaReplicas: z
    .int()
    .min(1)
    .default(defaultTyphaReplicas)
    .describe('number of Typha replicas, capped at the number of nodes; setting it implies the variant typha'),
  /** Default: `vxlan`, or `ipip` with the mode `Never`. A running Calico keeps its own. */
  encapsulation: z
    .enum(['ipip', 'vxlan'])
    .optional()
    .describe(
      'encapsulation of pod traffic; default: vxlan, or ipip with mode Never, but a running Calico keeps its own',
    ),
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
  timeout: fields.seconds.default(600).describe('seconds to wait for Calico without any progress'),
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

export type CalicoInput = z.output<typeof calicoVars>;

/** The vars with the result of `selectSettings`. */
export interface CalicoVars extends CalicoInput {
  readonly variant: NonNullable<CalicoInput['variant']>;
  readonly encapsulation: NonNullable<CalicoInput['encapsulation']>;
}
