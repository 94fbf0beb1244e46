import { defineRole } from '../../lib/index.ts';
import { findHealthyControlPlane, hostApiServer, waitForRollout } from '../../lib/kubernetes/internal.ts';
import { kubeProxyConfigured, kubeProxyProbe } from './kube-proxy.ts';
import { kubeProxyConfigVars } from './vars.ts';

/**
 * Afterwards kube-proxy runs with these fields of KubeProxyConfiguration on every Node. The first healthy control plane sees to it; where
 * something else does the work of kube-proxy, nothing happens.
 */
export const kubeProxyConfig = defineRole({
  name: 'kube-proxy-config',
  vars: kubeProxyConfigVars,
  async run(context, { kubeProxy, ...vars }) {
    if ((await findHealthyControlPlane(context, vars))?.host.name !== context.host.name) return;
    const api = hostApiServer(context.host, vars);
    const wish = kubeProxyConfigured(kubeProxy, api);
    if (wish.diff(await context.read(kubeProxyProbe(api)), { changed: () => false }).length === 0) return;
    await context.ensure(wish, waitForRollout({ ...rollout, seconds: 300 }, api));
  },
});

const rollout = {
  namespace: 'kube-system',
  workloads: ['daemonset/kube-proxy'],
  fix: 'kubectl -n kube-system logs daemonset/kube-proxy: a field of kubeadm.kubeProxy that this version does not know?',
};

export { kubeProxyConfigVars } from './vars.ts';
