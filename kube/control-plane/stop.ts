import { command, lines, type Resource, type Script, sh } from '../../lib/index.ts';
import { poll } from '../../lib/internal.ts';
import { addProtection } from '../etcd/protection.ts';
import { controlPlaneManifests, manifestsDir, markerDir } from '../paths.ts';

/** Holds the static pod manifests while the control plane is stopped. */
export const parkedFolder = `${markerDir}/parked`;

export const parkedEtcdManifest = `${parkedFolder}/etcd.yaml`;

/** A shell word for the path of a component's manifest, also while the control plane is stopped. */
export const currentManifest = (name: string): Script =>
  sh`"$(ls ${manifestsDir}/${name}.yaml 2>/dev/null || echo ${parkedFolder}/${name}.yaml)"`;

// Process names as in /proc/PID/comm, which is truncated to 15 characters.
const processNames = ['kube-apiserver', 'kube-controller', 'kube-scheduler'];

/**
 * Prints the pids of the processes with these names in the host's network namespace. Processes in other namespaces
 * (kind, podman) belong to another cluster.
 */
const printPids = (names: readonly string[]): Script => sh`(
  host_net=$(readlink /proc/self/ns/net)
  for p in /proc/[0-9]*; do
    { read -r name <"$p/comm"; } 2>/dev/null || continue
    for target in ${names}; do
      [ "$name" = "$target" ] && [ "$(readlink "$p/ns/net")" = "$host_net" ] && echo "\${p#/proc/}"
    done
  done
  exit 0
)`;

/**
 * Exits 0 if etcd.service is stopped and will not restart; it crash-loops if it has lost its data. A control-plane node
 * may not have this service.
 */
const etcdServiceStopped = sh`case $(systemctl is-active etcd.service) in inactive | failed | unknown) ;; *) false ;; esac`;

/**
 * Stops the API server, the controllers and etcd on this host. A resumed restore stops them again if they run.
 *
 * A kubelet that has not reached an API server since its start keeps the pods of removed manifests. Its restart makes it
 * forget them, and also their back-off after crashes.
 */
export function controlPlaneStopped({ external }: { readonly external: boolean }): Resource<unknown> {
  const pids = sh`$( ${printPids(external ? processNames : [...processNames, 'etcd'])})`;
  const podsStopped = sh`[ -z "${pids}" ]`;
  const signal = (name: string): Script => sh`for pid in ${pids}; do kill -s ${name} "$pid" || :; done`;
  const serviceStopped = external ? etcdServiceStopped : sh`:`;
  return command('control plane', {
    changes: [{ path: 'stop the API server, controllers and etcd' }],
    what: 'stop the control plane',
    unless: sh`for f in ${controlPlaneManifests}; do [ ! -e "$f" ] || exit 1; done
${podsStopped} && ${serviceStopped}`,
    run: sh`mkdir -p ${parkedFolder} || exit 1
for f in ${controlPlaneManifests.toReversed()}; do [ ! -e "$f" ] || mv "$f" ${parkedFolder}/ || exit 1; done
if [ -e ${parkedFolder}/kube-apiserver.yaml ]; then
  systemctl restart kubelet.service || exit 1
  ${signal('TERM')}
  ${poll(podsStopped, { seconds: 30 })} || ${signal('KILL')}
fi
${poll(podsStopped, { seconds: 270, every: 2 })} ||
  { echo 'the control-plane pods did not stop: see journalctl -u kubelet' >&2; exit 1; }
${external ? sh`${etcdServiceStopped} || systemctl stop etcd.service` : sh`:`}`,
    timeout: 420,
  });
}

/** Moves the components' manifests back, so that the kubelet starts them. */
export function staticPodsStarted(what: string, names: readonly string[]): Resource<unknown> {
  const parked = names.map((name) => `${parkedFolder}/${name}.yaml`);
  const forEachParked = (script: Script): Script => sh`for f in ${parked}; do [ ! -e "$f" ] || ${script}; done`;
  return command(`static pods ${names.join(', ')}`, {
    changes: [{ path: `start ${what}` }],
    what: `start ${what}`,
    unless: forEachParked(sh`exit 1`),
    run: lines(
      ...(names.includes('etcd') ? [addProtection(parkedEtcdManifest)] : []),
      forEachParked(sh`mv "$f" /etc/kubernetes/manifests/ || exit 1`),
    ),
  });
}
