import { z } from 'zod';
import { ignoreAdmissionErrors, withAdmissionCheck } from '../../kube/api/admission.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { waitForRollout } from '../../kube/api/waits.ts';
import { hostApiServer, isActingNode } from '../../kube/control-plane/nodes.ts';
import { selectRepairs } from '../../kube/drift/decision.ts';
import { planRepair } from '../../kube/drift/node-state.ts';
import { keptCopy } from '../../kube/kubeadm/config-copy.ts';
import { toDrift } from '../../kube/kubeadm/config-plan.ts';
import { objectsSubject } from '../../kube/kubeadm/drift.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { kubeProxyPresent } from '../../kube/network/kube-proxy.ts';
import { type AnyResource, type Context, defineRole, KonvergeError } from '../../lib/index.ts';
import { listSelectedHosts } from '../../lib/internal.ts';
import { readDesiredConfig } from './desired-config.ts';
import { type KubeProxy, kubeProxyConfigured, kubeProxyProbe } from './kube-proxy.ts';

const kubeProxyConfigVars = z.strictObject({
  kubeProxy: clusterShape.kubeProxy,
  required: z.boolean().default(false).describe('install kube-proxy if it is missing, whoever removed it'),
  podSubnet: clusterShape.podSubnet
    .optional()
    .describe('pod CIDR of the cluster; without it, nothing is undone or compared'),
  repairDrift: clusterShape.repairDrift,
  ignoreAdmissionErrors,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

/**
 * Applies KubeProxyConfiguration fields and rolls out kube-proxy, from the first healthy control-plane node. It
 * installs a kube-proxy that role kube-proxy-removal has removed.
 */
export const kubeProxyConfig = defineRole({
  name: 'kube-proxy-config',
  vars: kubeProxyConfigVars,
  async run(context, { kubeProxy, required, ...vars }) {
    const [isActing, desired] = await Promise.all([
      isActingNode(context, vars),
      readDesiredConfig(context, kubeProxy, vars),
    ]);
    await context.ensure(desired.before);
    if (!isActing) return;
    const api = hostApiServer(context.host, vars);
    const state = await context.read(kubeProxyProbe(api));
    const unchanged = { changed: () => false };
    const ready = waitForRollout(
      { ...rollout, seconds: 300, failedHosts: context.failedHosts, hosts: listSelectedHosts() },
      api,
    );
    if (state === undefined || state.isUnfinished) {
      const present = kubeProxyPresent(kubeProxy, api, required);
      if (present.diff(await context.read(present.probe), unchanged).length > 0) {
        await context.ensure(present, ready);
        planRepair(context, objectsSubject);
      }
    }
    if (state === undefined) return;
    const drift = toDrift('config.conf of ConfigMap kube-system/kube-proxy', desired.plan(state.config));
    const isRepaired = desired.isComparable && (await selectRepairs(context, vars.repairDrift, [drift])).size > 0;
    if (isRepaired) await context.ensure(keptCopy('kube-proxy', state.config));
    const config = withAdmissionCheck(
      kubeProxyConfigured((text) => desired.plan(text, isRepaired).text, api),
      context,
      {
        api,
        findWorkloads: () => [{ kind: 'DaemonSet', namespace: 'kube-system', name: 'kube-proxy' }],
        ignoreAdmissionErrors: vars.ignoreAdmissionErrors,
      },
    );
    if (config.diff(state, unchanged).length > 0) {
      await context.ensure(config);
      await awaitRollout(context, ready, state, api);
    }
    await context.ensure(desired.after);
  },
});

/** A configuration that has passed its trial can still fail on other nodes, such as those that lack a kernel module. */
async function awaitRollout(
  { ensure }: Context,
  ready: AnyResource,
  previous: KubeProxy,
  api: ApiServer,
): Promise<void> {
  try {
    await ensure(ready);
  } catch (error) {
    if (previous?.isWorking !== true || !(error instanceof KonvergeError) || !rolloutFailures.has(error.code))
      throw error;
    // A saved plan would refuse it as a change.
    await ensure({ ...kubeProxyConfigured(() => previous.config, api, true), effect: 'temporary' });
    throw error.with({ fix: 'the previous configuration was restored; correct kubeadm.kubeProxy, and run again' });
  }
}

const rolloutFailures = new Set(['TimedOut', 'DidNotConverge']);

const rollout = {
  namespace: 'kube-system',
  workloads: ['daemonset/kube-proxy'],
  fix: 'see `kubectl -n kube-system logs daemonset/kube-proxy`; this version may not support a field in kubeadm.kubeProxy',
};
