import { type Script, sh } from '../../index.ts';
import type { ExternalEtcd } from '../kubeadm/settings.ts';
import { type ApiServer, defineKubectl } from '../kubectl.ts';
import { etcdClientOptions } from './access.ts';

/** Where etcdctl is put on hosts that have no etcd pod. */
export const etcdctlPath = '/usr/local/bin/etcdctl';

/**
 * Defines the shell functions `k` (kubectl) and `e`: etcdctl of the etcd pod of the control plane `via`, given up after `$seconds`, or 30.
 * On that host itself it is started as it lies in the pod's files, which takes a tenth of the time; elsewhere, or where it does not
 * start, by kubectl in the pod.
 */
export function defineStackedEtcdctl(via: { readonly name: string } & ApiServer): Script {
  const flags = flagsOf(undefined);
  return sh`${defineKubectl(via)}
etcd=$(pidof etcd 2>/dev/null) && etcd=/proc/\${etcd%% *} &&
  tr '\0' '\n' <"$etcd/cmdline" | grep -qxF -e ${`--name=${via.name}`} || etcd=/nowhere
e() {
  if [ -x "$etcd/root/usr/local/bin/etcdctl" ]; then
    ETCDCTL_API=3 timeout "\${seconds:-30}" "$etcd/root/usr/local/bin/etcdctl" ${flags} "$@"
    etcd_said=$?
    [ $etcd_said -eq 126 ] || [ $etcd_said -eq 127 ] || return $etcd_said
  fi
  k -n kube-system exec etcd-${via.name} -c etcd -- etcdctl ${flags} "$@"
}`;
}

/** Defines the shell function `e`: etcdctl of the host itself, given up after `$seconds`, or 30. */
export function defineExternalEtcdctl(etcd: ExternalEtcd): Script {
  return sh`e() {
  timeout "\${seconds:-30}" ${etcdctlPath} ${flagsOf(etcd)} --dial-timeout=5s --command-timeout=10s "$@"
}`;
}

function flagsOf(external: ExternalEtcd | undefined): readonly string[] {
  const { endpoints, flags } = etcdClientOptions(external);
  return [`--endpoints=${endpoints.join(',')}`, ...flags];
}
