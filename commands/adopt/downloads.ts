// The downloads of a conversion, which precede the first drain and restart.

import { isControlPlane, isEtcdMember, isNode, usesExternalEtcd } from '../../cluster/core/topology.ts';
import { checkDownloads, stageDownloads } from '../../cluster/features/upgrade/download-steps.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { kubernetesRepo } from '../../kube/kubeadm/repository.ts';
import { absent, type Step } from '../../lib/index.ts';
import { containerd } from '../../roles/containerd/index.ts';
import { etcd } from '../../roles/etcd/index.ts';
import { etcdClient } from '../../roles/etcd-client/index.ts';
import { kubePackages } from '../../roles/kube-packages/index.ts';
import { runc } from '../../roles/runc/index.ts';
import type { Conversion } from './convert/steps.ts';

const listInstallSteps = ({ vars }: Conversion): readonly Step<ClusterVars>[] => [
  runc.for(vars.runc).when(isNode),
  containerd.for(vars.containerd).when(isNode),
  kubePackages.for(vars.kubePackages).when(isNode),
  etcd.for(vars.etcd).when(usesExternalEtcd).when(isEtcdMember),
  etcdClient.for(vars.etcdClient).when(usesExternalEtcd).when(isControlPlane),
];

export const checkSources = (conversion: Conversion): Promise<void> =>
  conversion.context.use(checkDownloads(listInstallSteps(conversion)));

export async function downloadAll(conversion: Conversion): Promise<void> {
  const { context, host, vars, survey } = conversion;
  // `--check` lists the change of repositories with the kubelet's conversion.
  if (context.check) return;
  if (isNode(host)) {
    const { deb, rpm } = vars.kubePackages(host);
    await context.ensure(survey.list('repositories').map((path) => absent(path)));
    await context.ensure(kubernetesRepo({ deb, rpm }));
  }
  await context.use(stageDownloads(listInstallSteps(conversion)));
}
