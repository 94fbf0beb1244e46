// The ConfigMap kubelet-config, from which kubeadm configures the nodes that join or are upgraded.

import { apiObjectsProbe, systemObjectPath } from '../../kube/api/api-get.ts';
import { isSameStoredConfig, removeConfigFields } from '../../kube/api/component-config.ts';
import { type ApiServer, defineKubectl, patchConfigMap } from '../../kube/api/kubectl.ts';
import { type ControlPlaneAccess, hostApiServer, isActingNode } from '../../kube/control-plane/nodes.ts';
import { selectRepairs } from '../../kube/drift/decision.ts';
import { keptCopy } from '../../kube/kubeadm/config-copy.ts';
import { listFieldEntries, parseConfig, planConfig, toDrift } from '../../kube/kubeadm/config-plan.ts';
import type { ClusterSettings } from '../../kube/kubeadm/settings.ts';
import { type KubeletCluster, readKubeletDefaults } from '../../kube/kubelet/defaults.ts';
import { kubeadmKubeletFields } from '../../kube/kubelet/local-config.ts';
import { isHarmlessField } from '../../kube/kubelet/plan.ts';
import { systemdResolvConf } from '../../kube/kubelet/resolver.ts';
import { criSocket } from '../../kube/paths.ts';
import { type Context, type Probe, type Resource, sh } from '../../lib/index.ts';
import { getAtPath, roleRecord, withoutEntries } from '../../lib/internal.ts';

interface Settings extends ControlPlaneAccess, Pick<ClusterSettings, 'kubelet' | 'sharedKubelet' | 'repairDrift'> {
  readonly unsharedKubelet: ClusterSettings['kubelet'];
  readonly cluster?: KubeletCluster | undefined;
}

/** Each control-plane node has this record, because any of them may act for the cluster next time. */
const record = roleRecord('kubelet-config-map');

const hostFacts = { resolvConf: systemdResolvConf, containerRuntimeEndpoint: criSocket };

/** Updates the ConfigMap, from the first healthy control-plane node. */
export async function storeSharedFields(context: Context, vars: Settings): Promise<void> {
  const { cluster, repairDrift, sharedKubelet: fields = vars.kubelet } = vars;
  const [isActing, recorded = [], defaults] = await Promise.all([
    isActingNode(context, vars),
    cluster && record.read(context),
    cluster && readKubeletDefaults(context, cluster),
  ]);
  const entries = listFieldEntries(fields);
  const leftovers = withoutEntries(recorded, entries);
  if (cluster !== undefined) await context.ensure(record.add(entries));
  if (!isActing) return;

  const api = hostApiServer(context.host, vars);
  const current = await context.read(storedConfigProbe(api));
  const isReadable = parseConfig(current) !== undefined;
  const unshared = Object.entries(vars.unsharedKubelet).filter(([name]) => !kubeadmKubeletFields.test(name));
  const input = {
    current: isReadable ? removeConfigFields(current, Object.fromEntries(unshared)) : current,
    defaults: defaults && removeConfigFields(defaults.text, hostFacts),
    leftovers: leftovers.map(({ name }) => name),
  };
  const drift = toDrift('ConfigMap kube-system/kubelet-config', planConfig(input, fields, isHarmlessField));
  const isRepaired = defaults !== undefined && (await selectRepairs(context, repairDrift, [drift])).size > 0;
  const { text } = planConfig({ ...input, repairDrift: isRepaired }, fields, isHarmlessField);
  const isChanged = text !== current && !(isReadable && isSameStoredConfig(text, current));
  await context.ensure(
    isChanged && [isRepaired && keptCopy('kubelet-config', current), storedConfig(text, api)],
    defaults && record.drop(leftovers),
  );
}

/** The result is empty if the ConfigMap is missing. */
const storedConfigProbe = (api: ApiServer): Probe<string> =>
  apiObjectsProbe('stored-kubelet-config', api, [systemObjectPath('ConfigMap', 'kubelet-config')], ([configMap]) => {
    const text = getAtPath(configMap, ['data', 'kubelet']);
    return typeof text === 'string' ? text : '';
  });

const storedConfig = (after: string, api: ApiServer): Resource<string> => ({
  kind: 'command',
  id: 'ConfigMap kubelet-config',
  traits: { hasFreeId: true },
  probe: storedConfigProbe(api),
  diff: (before) => (before === after ? [] : [{ path: 'kubelet', to: 'update content', text: { before, after } }]),
  async apply(host) {
    const script = sh`${defineKubectl(api)}
${patchConfigMap('kubelet-config', 'kubelet', after)} ||
  k -n kube-system create configmap kubelet-config ${`--from-literal=kubelet=${after}`}`;
    await host.run(script, { what: 'update the ConfigMap kubelet-config' });
  },
});
