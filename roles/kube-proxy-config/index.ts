import { z } from 'zod';
import { ignoreAdmissionErrors, withAdmissionCheck } from '../../kube/api/admission.ts';
import { waitForRollout } from '../../kube/api/waits.ts';
import { hostApiServer, isActingNode } from '../../kube/control-plane/nodes.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { kubeProxyPresent } from '../../kube/network/kube-proxy.ts';
import { defineRole } from '../../lib/index.ts';
import { listSelectedHosts } from '../../lib/internal.ts';
import { kubeProxyConfigured, kubeProxyProbe } from './kube-proxy.ts';

export const kubeProxyConfigVars = z.strictObject({
  kubeProxy: clusterShape.kubeProxy,
  required: z.boolean().default(false).describe('install kube-proxy if it is missing, whoever removed it'),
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
    if (!(await isActingNode(context, vars))) return;
    const api = hostApiServer(context.host, vars);
    const config = withAdmissionCheck(kubeProxyConfigured(kubeProxy, api), context, {
      api,
      findWorkloads: () => [{ kind: 'DaemonSet', namespace: 'kube-system', name: 'kube-proxy' }],
      ignoreAdmissionErrors: vars.ignoreAdmissionErrors,
    });
    const state = await context.read(kubeProxyProbe(api));
    const unchanged = { changed: () => false };
    const ready = waitForRollout(
      { ...rollout, seconds: 300, failedHosts: context.failedHosts, hosts: listSelectedHosts() },
      api,
    );
    if (state === undefined || state.isUnfinished) {
      const present = kubeProxyPresent(kubeProxy, api, required);
      if (present.diff(await context.read(present.probe), unchanged).length > 0) await context.ensure(present, ready);
    }
    if (config.diff(state, unchanged).length > 0) await context.ensure(config, ready);
  },
});

const rollout = {
  namespace: 'kube-system',
  workloads: ['daemonset/kube-proxy'],
  fix: 'see `kubectl -n kube-system logs daemonset/kube-proxy`; this version may not support a field in kubeadm.kubeProxy',
};
