import { dirname } from 'node:path';
import { type Script, sh } from '../../lib/index.ts';
import { defineKubectl, lessGarbageCollection, type NamedApiServer } from '../api/kubectl.ts';
import { printStaticPodPid } from '../control-plane/static-pod.ts';
import { type ExternalEtcd } from '../kubeadm/settings.ts';
import { etcdManifest } from '../paths.ts';

const pki = '/etc/kubernetes/pki/etcd';
const stacked: ExternalEtcd = {
  endpoints: ['https://127.0.0.1:2379'],
  caFile: `${pki}/ca.crt`,
  certFile: `${pki}/healthcheck-client.crt`,
  keyFile: `${pki}/healthcheck-client.key`,
};

/** Exits 0 if the host has the files with which etcdctl logs in to a stacked member. */
export const hasStackedEtcdLogin: Script = sh`{ [ -s ${stacked.caFile} ] && [ -s ${stacked.certFile} ] && [ -s ${stacked.keyFile} ]; }`;

/** Returns the etcdctl endpoints and TLS flags for the local stacked member, or for all members of an external etcd. */
export function etcdClientOptions(external: ExternalEtcd | undefined): {
  readonly endpoints: readonly string[];
  readonly flags: readonly string[];
} {
  const { endpoints, caFile, certFile, keyFile } = external ?? stacked;
  return { endpoints, flags: [`--cacert=${caFile}`, `--cert=${certFile}`, `--key=${keyFile}`] };
}

/** Where etcdctl is installed on hosts that have no etcd pod. */
export const etcdctlPath = '/usr/local/bin/etcdctl';

/**
 * Defines the shell functions `k` (kubectl) and `e` (etcdctl in the etcd pod of `via`). `e` times out after `$seconds`,
 * default 30. On that node it runs the binary straight from the pod's root file system, which is ten times faster. On
 * other hosts, or if the binary cannot be executed, it uses `kubectl exec`.
 */
export function defineStackedEtcdctl(via: NamedApiServer): Script {
  const flags = connectionFlags(undefined);
  return sh`${defineKubectl(via)}
etcd=$(pidof etcd 2>/dev/null) && etcd=/proc/\${etcd%% *} &&
  tr '\0' '\n' <"$etcd/cmdline" | grep -qxF -e ${`--name=${via.name}`} || etcd=/nowhere
e() {
  if [ -x "$etcd/root/usr/local/bin/etcdctl" ]; then
    ${lessGarbageCollection} timeout "\${seconds:-30}" "$etcd/root/usr/local/bin/etcdctl" ${flags} "$@"
    etcd_status=$?
    [ $etcd_status -eq 126 ] || [ $etcd_status -eq 127 ] || return $etcd_status
  fi
  k -n kube-system exec etcd-${via.name} -c etcd -- etcdctl ${flags} "$@"
}`;
}

/** Defines the shell function `e`, which runs the host's etcdctl. It times out after `$seconds`, default 30. */
export function defineExternalEtcdctl(etcd: ExternalEtcd): Script {
  return sh`e() {
  timeout "\${seconds:-30}" ${etcdctlPath} ${connectionFlags(etcd)} --dial-timeout=5s --command-timeout=10s "$@"
}`;
}

/** Defines `e` for the external etcd if there is one, and otherwise for the stacked member of `via`. */
export const defineEtcdctl = (via: NamedApiServer, external: ExternalEtcd | undefined): Script =>
  external === undefined ? defineStackedEtcdctl(via) : defineExternalEtcdctl(external);

function connectionFlags(external: ExternalEtcd | undefined): readonly string[] {
  const { endpoints, flags } = etcdClientOptions(external);
  return [`--endpoints=${endpoints.join(',')}`, ...flags];
}

const toolsDir = '/var/lib/konverge/etcd-programs';

/** What `utl` prints if it has no program. */
export const noEtcdutl = 'this etcd release has no etcdutl';

export const etcdToolsDir = (external: boolean): string => (external ? dirname(etcdctlPath) : toolsDir);

/**
 * Installs the tools that match this host's etcd and runs `defineEtcdTools`. For stacked etcd they are copied from the
 * image named in `manifest`, so they work while the API server and etcd are down. Writes to the host.
 */
export const installEtcdTools = (external: boolean, manifest: string | Script = etcdManifest): Script => sh`
${external ? sh`:` : copyToolsFromImage(manifest)}
${defineEtcdTools(external)}`;

/** Defines the shell functions `ctl` (etcdctl) and `utl` (etcdutl, or etcdctl before 3.6). */
export const defineEtcdTools = (external: boolean): Script => sh`programs=${etcdToolsDir(external)}
ctl() { "$programs/etcdctl" "$@"; }
utl() {
  if [ -x "$programs/etcdutl" ]; then "$programs/etcdutl" "$@"; return; fi
  case $(ctl version) in
    *'version: 3.'[6-9].*) echo ${`${noEtcdutl}: upgrade to etcd 3.6.5 or later`} >&2; return 127 ;;
  esac
  ctl "$@"
}`;

const copyToolsFromImage = (manifest: string | Script): Script => sh`programs=${toolsDir}
image=$(sed -n 's/^ *image: *//p' ${manifest} | head -n 1)
[ -n "$image" ] || { echo 'the manifest of etcd names no image' >&2; exit 1; }
if [ "$(cat "$programs/image" 2>/dev/null)" != "$image" ]; then
  mkdir -p "$programs/root" || exit 1
  ctr -n k8s.io images unmount --rm "$programs/root" >/dev/null 2>&1
  rm -f "$programs/image" "$programs"/etcd?tl
  if mkdir -p "$programs/root" && ctr -n k8s.io images mount "$image" "$programs/root" >/dev/null; then
    cp "$programs"/root/usr/local/bin/etcd?tl "$programs/"; copied=$?
    ctr -n k8s.io images unmount --rm "$programs/root" >/dev/null
    [ $copied -eq 0 ] || exit 1
  else
    # containerd 2.2.0 and 2.2.1 cannot mount images. The backup that precedes their upgrade uses the running pod.
    pid=$(${printStaticPodPid('etcd')}) && cp /proc/"$pid"/root/usr/local/bin/etcd?tl "$programs/" || exit 1
  fi
  echo "$image" >"$programs/image"
fi`;
