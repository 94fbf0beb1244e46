import { z } from 'zod';
import { defineRole } from '../../lib/index.ts';
import { clusterShape, findHealthyControlPlane, hostApiServer, waitForRollout } from '../../lib/kubernetes/internal.ts';
import { kubeProxyConfigured, kubeProxyProbe } from './kube-proxy.ts';

export const kubeProxyConfigVars = z.strictObject({
  kubeProxy: clusterShape.kubeProxy,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

/**
 * Applies KubeProxyConfiguration fields and rolls out kube-proxy, from the first healthy control-plane node. Does
 * nothing if the cluster has no kube-proxy.
 */
export const kubeProxyConfig = defineRole({
  name: 'kube-proxy-config',
  vars: kubeProxyConfigVars,
  async run(context, { kubeProxy, ...vars }) {
    if ((await findHealthyControlPlane(context, vars))?.host.name !== context.host.name) return;
    const api = hostApiServer(context.host, vars);
    const config = kubeProxyConfigured(kubeProxy, api);
    if (config.diff(await context.read(kubeProxyProbe(api)), { changed: () => false }).length === 0) return;
    await context.ensure(config, waitForRollout({ ...rollout, seconds: 300 }, api));
  },
});

const rollout = {
  namespace: 'kube-system',
  workloads: ['daemonset/kube-proxy'],
  fix: 'see `kubectl -n kube-system logs daemonset/kube-proxy`; this version may not support a field in kubeadm.kubeProxy',
};
