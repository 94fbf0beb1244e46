import { checkStackedEtcdSettings } from '../../kube/etcd/stacked-version.ts';
import { parseEtcdTag } from '../../kube/etcd/versions.ts';
import type { Problem } from '../../lib/index.ts';
import { type Defect, findBackupDefects } from '../../releases/index.ts';
import type { ClusterVars } from '../schema/index.ts';

export function listBackupDefects({ cluster, versions, kubeadm }: ClusterVars): readonly Defect[] {
  if (cluster.etcd === 'external') return [];
  return findBackupDefects({ ...versions, etcd: parseEtcdTag(kubeadm.etcdImage.imageTag) });
}

/**
 * Checks the releases that stacked etcd depends on. A defect is only a note here, because a cluster that has it must
 * stay manageable; role release-preflight refuses to install it.
 */
export function listReleaseProblems(vars: ClusterVars): readonly Problem[] {
  const { cluster, versions, kubeadm } = vars;
  if (cluster.etcd === 'external') return [];
  const etcd = { image: kubeadm.etcdImage };
  return [
    ...checkStackedEtcdSettings({ version: versions.kubernetes, etcd }).map((problem) => ({
      ...problem,
      path: ['kubeadm', 'etcdImage', 'imageTag'],
    })),
    ...listBackupDefects(vars).map(({ message, fix }) => ({
      path: ['versions'],
      message,
      fix,
      severity: 'note' as const,
    })),
  ];
}
