import { z } from 'zod';
import { findHealthyControlPlane, findInitCandidate, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { kubeProxyAbsent } from '../../kube/network/kube-proxy.ts';
import { kubeProxyRulesAbsent } from '../../kube/network/packet-rules.ts';
import { networkReadyVars, waitForPlugin } from '../../kube/network/rollout.ts';
import { type Context, defineRole, type RoleContext, sh, waitFor } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';

const kubeProxyRemovalVars = networkReadyVars.extend({
  step: z
    .enum(['delete', 'clean'])
    .describe('delete: on the control-plane nodes; clean: in a later play, on all nodes'),
});

type KubeProxyRemovalVars = z.output<typeof kubeProxyRemovalVars>;

/** Removes kube-proxy from a cluster whose network plugin implements Services, and then its rules from each node. */
export const kubeProxyRemoval = defineRole({
  name: 'kube-proxy-removal',
  vars: kubeProxyRemovalVars,
  run: (context, vars) => (vars.step === 'delete' ? deleteObjects(context, vars) : cleanNode(context)),
});

async function deleteObjects(context: RoleContext, vars: KubeProxyRemovalVars): Promise<void> {
  const { host, ensure, check } = context;
  const healthy = (await findHealthyControlPlane(context, vars))?.host.name;
  const api = hostApiServer(host, vars);
  // The replacement must run on every running node first.
  if (healthy === host.name) await ensure(...waitForPlugin(vars, api, context.failedHosts), kubeProxyAbsent(api));
  if (healthy === undefined && check && findInitCandidate(context, vars) === host.name) {
    await ensure(planned('kube-proxy', 'DaemonSet', [{ path: 'record that the cluster has no kube-proxy' }]));
  }
}

/** kube-proxy leaves its rules when it stops. They would keep sending traffic to pods that no longer exist. */
async function cleanNode({ ensure, read }: Context): Promise<void> {
  const rules = kubeProxyRulesAbsent();
  if ((await read(rules.probe)).length === 0) return;
  const stopped = waitFor('kube-proxy has stopped', {
    until: sh`! pgrep -x kube-proxy`,
    seconds: 90,
    fix: 'run site without --limit, so that a control-plane node deletes the DaemonSet kube-proxy',
  });
  await ensure(stopped, rules);
}
