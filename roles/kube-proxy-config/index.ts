import { defineRole } from '../../lib/index.ts';
import { apiOf, healthyControlPlane, rolledOut } from '../../lib/kubernetes/index.ts';
import { kubeProxyAsWished, lookAtKubeProxy } from './kube-proxy.ts';
import { kubeProxyConfigVars } from './vars.ts';

/**
 * Afterwards kube-proxy runs with these fields of KubeProxyConfiguration on every Node. The first healthy control plane sees to it; where
 * something else does the work of kube-proxy, nothing happens.
 */
export const kubeProxyConfig = defineRole({
  name: 'kube-proxy-config',
  vars: kubeProxyConfigVars,
  async run(context, { kubeProxy, ...vars }) {
    if ((await healthyControlPlane(context, vars))?.host.name !== context.host.name) return;
    const api = apiOf(context.host, vars);
    const wish = kubeProxyAsWished(kubeProxy, api);
    if (wish.diff(await context.read(lookAtKubeProxy(api)), { changed: () => false }).length === 0) return;
    await context.ensure(wish, rolledOut({ ...rollout, seconds: 300 }, api));
  },
});

const rollout = {
  namespace: 'kube-system',
  workloads: ['daemonset/kube-proxy'],
  fix: 'kubectl -n kube-system logs daemonset/kube-proxy: a field of kubeadm.kubeProxy that this version does not know?',
};

export { kubeProxyConfigVars } from './vars.ts';
