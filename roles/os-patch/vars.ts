import { z } from 'zod';
import { ignoreAdmissionErrors } from '../../kube/api/admission.ts';
import { rollingDrainShape } from '../../kube/drain/options.ts';
import { etcdVars } from '../../kube/etcd/external/vars.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { fields } from '../../lib/index.ts';
import { nodeDrained } from '../node-drained/index.ts';

const packageGlob = z
  .string()
  .regex(/^[A-Za-z0-9*][A-Za-z0-9+._*?-]*$/, 'must be a package name, in which * and ? are wildcards');

export const patchSettings = z.strictObject({
  exclude: z
    .array(packageGlob)
    .default([])
    .describe('packages that are not updated, such as linux-image-*; held and Kubernetes packages never are'),
  reboot: z.boolean().default(true).describe('reboot the hosts that need it; with false, they are only listed'),
  rebootOnce: z
    .string()
    .regex(/^\P{Cc}+$/u, 'must be one line of text')
    .optional()
    .describe('also reboot every host once for this text, such as the name of a ticket'),
  rebootSeconds: fields.seconds.default(600).describe('how long a host may take to reboot, in seconds'),
  allowQuorumLoss: z
    .boolean()
    .default(false)
    .describe('patch an etcd of two members, although the API is down while either one reboots'),
});

export const osPatchVars = patchSettings.extend({
  ...rollingDrainShape,
  step: z
    .enum(['resume', 'check', 'prepare', 'patch'])
    .default('patch')
    .describe(
      'resume patches only a host that an earlier run left unfinished; check changes nothing; prepare only checks and downloads',
    ),
  drainSeconds: nodeDrained.schema.shape.seconds,
  deleteUnmanagedPods: nodeDrained.schema.shape.deleteUnmanagedPods,
  ignoreAdmissionErrors,
  endpoint: clusterShape.endpoint,
  endpointPort: clusterShape.endpointPort,
  endpointMode: clusterShape.endpointMode,
  vip: clusterShape.vip.describe('the virtual IP, if endpoint is a DNS name'),
  apiPort: clusterShape.apiPort,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  etcdGroup: etcdVars.shape.etcdGroup,
});

export type OsPatchVars = z.output<typeof osPatchVars>;

/** `upgrade` changes these. The last two come with the kubelet, and contain programs that other roles install too. */
const kubernetesPackages = ['kubeadm', 'kubelet', 'kubectl', 'kubernetes-cni', 'cri-tools'];

export const listExcluded = ({ exclude }: Pick<OsPatchVars, 'exclude'>): readonly string[] => [
  ...kubernetesPackages,
  ...exclude,
];
