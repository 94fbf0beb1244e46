// Reads the settings and files of this host's member, whether or not it runs.

import { type Probe, type Script, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { parkedEtcdManifest } from '../control-plane/stop.ts';
import { etcdManifest } from '../paths.ts';
import { etcdUnit } from './external/paths.ts';

const manifests = [etcdManifest, parkedEtcdManifest];

/** Prints the value of a flag, or nothing. As in etcd, the last one counts. */
export const printEtcdFlag = (name: string, files: readonly string[] = [etcdUnit, ...manifests]): Script =>
  sh`sed -n ${`s/.*--${name}=\\([^ "']*\\).*/\\1/p`} ${files} 2>/dev/null | tail -n 1`;

/** Sets `$metrics_url` to the URL that serves /health and /metrics. It is empty if all such URLs need TLS. */
export const readMetricsUrl: Script = sh`metrics_url=$(${printEtcdFlag('listen-metrics-urls')})
case $metrics_url in
  '') metrics_url=http://127.0.0.1:2381 ;;
  *http://*) metrics_url=http://\${metrics_url#*http://}; metrics_url=\${metrics_url%%,*} ;;
  *) metrics_url= ;;
esac`;

/**
 * Reads the path of the member's database file. The result is empty unless the file holds a Kubernetes cluster, which
 * that of a member that has started empty does not.
 */
export const databaseProbe = (isExternal: boolean): Probe<string> => ({
  script: named(
    'etcd-database',
    sh`directory=$(${printEtcdFlag('data-dir', isExternal ? [etcdUnit] : manifests)})
! grep -qsF /configmaps/kube-system/kubeadm-config "$directory/member/snap/db" || echo "$directory/member/snap/db"`,
  ),
  parse: (out) => out.toString('utf8').trim(),
});
