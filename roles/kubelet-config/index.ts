import { z } from 'zod';
import { componentFileName, fileContent } from '../../kube/kubeadm/component-files.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { kubeletCluster } from '../../kube/kubelet/defaults.ts';
import { updateKubelet } from '../../kube/kubelet/local-config.ts';
import { raiseShutdownLimit } from '../../kube/kubelet/shutdown-limit.ts';
import { defineRole } from '../../lib/index.ts';
import { storeSharedFields } from './stored-config.ts';

const kubeletConfigVars = z.strictObject({
  kubelet: clusterShape.kubelet,
  sharedKubelet: clusterShape.sharedKubelet,
  unsharedKubelet: clusterShape.kubelet.describe(
    'the fields of kubelet that some node does not have, which are deleted from the configuration stored in the cluster',
  ),
  kubeletExtraArgs: clusterShape.kubeletExtraArgs,
  files: z.record(componentFileName, fileContent).optional().describe('contents of the files that these flags name'),
  cluster: kubeletCluster
    .optional()
    .describe("what kubeadm derives the kubelet's defaults from; without it, nothing is undone or compared"),
  repairDrift: clusterShape.repairDrift,
  shutdownSeconds: z.number().optional().describe('time for which logind must let the kubelet delay a shutdown'),
  step: z.enum(['node', 'store']).optional().describe('update only the kubelet, or only the ConfigMap; default: both'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

/**
 * Applies kubelet flags and KubeletConfiguration fields, and then stores the fields that all nodes share in the cluster. Skips
 * a host that has not joined yet, which receives its settings when it joins.
 */
export const kubeletConfig = defineRole({
  name: 'kubelet-config',
  vars: kubeletConfigVars,
  async run(context, vars) {
    if (vars.step !== 'store') {
      await raiseShutdownLimit(context, vars.shutdownSeconds);
      await updateKubelet(context, vars);
    }
    if (vars.step !== 'node' && context.host.groups.includes(vars.controlPlaneGroup))
      await storeSharedFields(context, vars);
  },
});
