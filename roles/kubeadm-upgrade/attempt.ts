import { type Script, sh } from '../../lib/index.ts';
import { etcdManifest, markerDir, upgradeMarker } from '../../lib/kubernetes/internal.ts';

/**
 * Notes that an upgrade to this version is under way (`upgradeMark`), and sets `$with_etcd`, for kubeadm's --etcd-upgrade. That is
 * false where an earlier attempt at this version has put etcd's new manifest in place, and so
 * has renewed its certificates. kubeadm would restart etcd at each attempt, and the kubelet takes that for a crash: it waits twice as long
 * each time, and at last longer than kubeadm does. A manifest that was put back has the time of the old one.
 */
export const attemptBegins = (version: string): Script => sh`
[ "$(cat ${upgradeMarker} 2>/dev/null)" = ${version} ] || { mkdir -p ${markerDir} && echo ${version} >${upgradeMarker} && sync ${upgradeMarker}; } || exit 1
with_etcd=true
if [ ${etcdManifest} -nt ${upgradeMarker} ]; then
  tag=$(kubeadm config images list --kubernetes-version ${`v${version}`} 2>/dev/null | sed -n 's|.*/etcd:||p')
  [ -z "$tag" ] || [ "$tag" != "$(sed -n 's|^ *image: .*/etcd:||p' ${etcdManifest})" ] || with_etcd=false
fi`;
