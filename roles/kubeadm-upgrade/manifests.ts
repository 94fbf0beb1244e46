import { command, type Resource, sh } from '../../lib/index.ts';
import {
  type ClusterSettings,
  controlPlaneManifests,
  etcdManifest,
  etcdTopology,
} from '../../lib/kubernetes/internal.ts';

/**
 * Every static pod of the control plane has its manifest. kubeadm moves the old one away before it puts the new one there; when
 * it is killed in between, the pod ends, and the next kubeadm takes the host for a worker. The old one goes back.
 */
export function manifestsInPlace(settings: ClusterSettings): Resource<unknown> {
  const wanted = controlPlaneManifests.filter((path) => etcdTopology(settings) === 'stacked' || path !== etcdManifest);
  return command('the manifests of the control plane are in place', {
    changes: [{ path: 'manifest', from: 'moved away by an upgrade that broke off', to: 'put back' }],
    unless: sh`for f in ${wanted}; do [ -f "$f" ] || exit 1; done`,
    run: sh`for f in ${wanted}; do
  [ ! -f "$f" ] || continue
  old=$(ls -1dt /etc/kubernetes/tmp/kubeadm-backup-manifests-*/"\${f##*/}" 2>/dev/null | head -n 1)
  [ -n "$old" ] || { echo "$f is missing, and no upgrade has kept a copy of it" >&2; exit 1; }
  cp -p "$old" "/etc/kubernetes/\${f##*/}.konverge" && mv -f "/etc/kubernetes/\${f##*/}.konverge" "$f" || exit 1
done`,
  });
}
