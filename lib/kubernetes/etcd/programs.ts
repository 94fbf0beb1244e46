import { dirname } from 'node:path';
import { type Script, sh } from '../../index.ts';
import { etcdManifest } from '../paths.ts';
import { etcdctlPath } from './etcdctl.ts';

const folder = '/var/lib/konverge/etcd-programs';

/**
 * Afterwards the programs that belong to the etcd of this host are there, and work while no API and no etcd does: those of a
 * stacked one are taken out of its image, which `manifest` names. Defines what `etcdPrograms` does. Writes to the host.
 */
export const installEtcdTools = (external: boolean, manifest: string | Script = etcdManifest): Script => sh`
${external ? sh`:` : fromImage(manifest)}
${defineEtcdTools(external)}`;

/** Defines the shell functions `ctl` (etcdctl) and `utl`, which reads and restores snapshots: etcdutl, or etcdctl before etcd had one. */
export const defineEtcdTools = (external: boolean): Script => sh`programs=${external ? dirname(etcdctlPath) : folder}
ctl() { ETCDCTL_API=3 "$programs/etcdctl" "$@"; }
utl() { if [ -x "$programs/etcdutl" ]; then "$programs/etcdutl" "$@"; else ctl "$@"; fi; }`;

const fromImage = (manifest: string | Script): Script => sh`programs=${folder}
image=$(sed -n 's/^ *image: *//p' ${manifest} | head -n 1)
[ -n "$image" ] || { echo 'the manifest of etcd names no image' >&2; exit 1; }
if [ "$(cat "$programs/image" 2>/dev/null)" != "$image" ]; then
  mkdir -p "$programs/root" || exit 1
  ctr -n k8s.io images unmount --rm "$programs/root" >/dev/null 2>&1
  mkdir -p "$programs/root" && ctr -n k8s.io images mount "$image" "$programs/root" >/dev/null || exit 1
  cp "$programs"/root/usr/local/bin/etcd?tl "$programs/"; copied=$?
  ctr -n k8s.io images unmount --rm "$programs/root" >/dev/null
  [ $copied -eq 0 ] || exit 1
  echo "$image" >"$programs/image"
fi`;
