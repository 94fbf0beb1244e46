import { command, type Resource, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import { controlPlaneManifests, markerDir } from '../../lib/kubernetes/internal.ts';
import type { RestoreVars } from './vars.ts';

/** Where the manifests of the control plane are while nothing of it is to run. */
export const parkedFolder = `${markerDir}/parked`;

// As /proc has them: 15 letters.
const pods = ['kube-apiserver', 'kube-controller', 'kube-scheduler'];

/**
 * Exits 0 when no program of these names runs in the host's own network, as the control plane does. Those in containers with a
 * network of their own (kind, podman) are somebody else's cluster.
 */
const noneRuns = (names: readonly string[]): Script => sh`(
  own=$(readlink /proc/self/ns/net)
  for p in /proc/[0-9]*; do
    { read -r name <"$p/comm"; } 2>/dev/null || continue
    for each in ${names}; do
      [ "$name" = "$each" ] && [ "$(readlink "$p/ns/net")" = "$own" ] && exit 1
    done
  done
  exit 0
)`;

/**
 * Exits 0 when nothing of etcd.service runs, or will by itself: one that has lost its data is started again and again. A control plane
 * may have no such service.
 */
const etcdServiceStill = sh`case $(systemctl is-active etcd.service) in inactive | failed | unknown) ;; *) false ;; esac`;

/** No API server, no controller and no etcd runs on this host. A second run that finds some stops them again. */
export function controlPlaneStopped({ external }: RestoreVars): Resource<unknown> {
  const isStill = noneRuns(external ? pods : [...pods, 'etcd']);
  const noService = external ? etcdServiceStill : sh`:`;
  return command('control plane stopped', {
    changes: [
      { path: 'API server, controllers and etcd', from: 'running', to: 'stopped until the data are exchanged' },
    ],
    unless: sh`for f in ${controlPlaneManifests}; do [ ! -e "$f" ] || exit 1; done
${isStill} && ${noService}`,
    run: sh`mkdir -p ${parkedFolder} || exit 1
for f in ${controlPlaneManifests.toReversed()}; do [ ! -e "$f" ] || mv "$f" ${parkedFolder}/ || exit 1; done
n=0
until ${isStill}; do
  n=$((n + 1)); [ $n -lt ${scaledTimeout(90)} ] || { echo 'the kubelet has not stopped them: journalctl -u kubelet' >&2; exit 1; }
  sleep 2
done
${external ? sh`${etcdServiceStill} || systemctl stop etcd.service` : sh`:`}`,
    timeout: 300,
  });
}

/** Manifests of these components are in their place again: the kubelet starts them. */
export function staticPodsStarted(what: string, names: readonly string[]): Resource<unknown> {
  const parked = names.map((name) => `${parkedFolder}/${name}.yaml`);
  const each = (script: Script): Script => sh`for f in ${parked}; do [ ! -e "$f" ] || ${script}; done`;
  return command(`${what} started`, {
    unless: each(sh`exit 1`),
    run: each(sh`mv "$f" /etc/kubernetes/manifests/ || exit 1`),
  });
}
