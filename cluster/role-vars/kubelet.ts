import type { HostView } from '../../lib/index.ts';
import type { ClusterVars } from '../schema/index.ts';

type Host = HostView<ClusterVars>;

/** What the roles are told that set kubelets on a cluster that stands; `nodes`: all of them. */
export const kubeletSettings = (nodes: readonly Host[]) => ({
  kubeletConfig: ({ vars: { kubeadm, cluster } }: Host) => ({
    kubelet: kubeadm.kubelet,
    kubeletExtraArgs: kubeadm.kubeletExtraArgs,
    apiPort: cluster.apiPort,
  }),
  kubeletServing: ({ vars }: Host) => ({
    apiPort: vars.cluster.apiPort,
    nodes: nodes.map(({ name, address }) => ({ name, address })),
  }),
});
