import { z } from 'zod';
import {
  configMapEntry,
  isSameStoredConfig,
  mergeConfigFields,
  removeConfigFields,
} from '../../kube/api/component-config.ts';
import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { hostApiServer, isActingNode } from '../../kube/control-plane/nodes.ts';
import { componentFileName, fileContent } from '../../kube/kubeadm/component-files.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { kubeadmKubeletFields, updateKubelet } from '../../kube/kubelet/local-config.ts';
import { type Context, defineRole, type Probe, sh } from '../../lib/index.ts';

export const kubeletConfigVars = z.strictObject({
  kubelet: clusterShape.kubelet,
  sharedKubelet: clusterShape.sharedKubelet,
  unsharedKubelet: clusterShape.kubelet.describe(
    'the fields of kubelet that some node does not have, which are deleted from the configuration stored in the cluster',
  ),
  kubeletExtraArgs: clusterShape.kubeletExtraArgs,
  files: z.record(componentFileName, fileContent).optional().describe('contents of the files that these flags name'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

type KubeletConfigVars = z.output<typeof kubeletConfigVars>;

/**
 * Applies kubelet flags and KubeletConfiguration fields, and stores the fields that all nodes share in the cluster. Skips
 * a host that has not joined yet, which receives its settings when it joins.
 */
export const kubeletConfig = defineRole({
  name: 'kubelet-config',
  vars: kubeletConfigVars,
  run: (context, vars) => updateKubelet(context, vars, () => storeSharedFields(context, vars)),
});

/** Updates the ConfigMap kubelet-config, from the first healthy control-plane node. */
async function storeSharedFields(context: Context, vars: KubeletConfigVars): Promise<void> {
  if (!context.host.groups.includes(vars.controlPlaneGroup)) return;
  if (!(await isActingNode(context, vars))) return;
  const api = hostApiServer(context.host, vars);
  const current = await context.read(clusterConfigProbe(api));
  const unshared = Object.entries(vars.unsharedKubelet).filter(([name]) => !kubeadmKubeletFields.test(name));
  const cleaned = removeConfigFields(current, Object.fromEntries(unshared));
  const desired = mergeConfigFields(cleaned, vars.sharedKubelet ?? vars.kubelet);
  if (!isSameStoredConfig(desired, current))
    await context.ensure(configMapEntry('kubelet-config', 'kubelet', desired, api));
}

const clusterConfigProbe = (api: ApiServer): Probe<string> => ({
  script: sh`${defineKubectl(api)}
k -n kube-system get configmap kubelet-config -o 'jsonpath={.data.kubelet}'`,
  parse: (out) => out.toString('utf8'),
});
