import { type Probe, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { etcdManifest } from '../paths.ts';
import { etcdUnit } from './external/paths.ts';

/**
 * Reads the path of the member's database file, whether or not etcd runs. The result is empty unless the file holds a
 * Kubernetes cluster, which that of a member that has started empty does not.
 */
export const databaseProbe = (isExternal: boolean): Probe<string> => ({
  script: named(
    'etcd-database',
    sh`directory=$(sed -n 's/.*--data-dir=\([^ "]*\).*/\1/p' ${isExternal ? etcdUnit : etcdManifest} 2>/dev/null)
! grep -qsF /configmaps/kube-system/kubeadm-config "$directory/member/snap/db" || echo "$directory/member/snap/db"`,
  ),
  parse: (out) => out.toString('utf8').trim(),
});
