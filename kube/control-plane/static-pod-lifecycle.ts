// The health, restart and shutdown of static pods, and their recovery after a crash.

import {
  type Context,
  command,
  lines,
  type Probe,
  type Resource,
  type Script,
  scaledTimeout,
  sh,
} from '../../lib/index.ts';
import { named, poll } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { etcdClientOptions } from '../etcd/etcdctl.ts';
import { componentFilesRoot, etcdFilesRoot, fileSetResources, listFileSets } from '../kubeadm/component-files.ts';
import { type ClusterSettings } from '../kubeadm/settings.ts';
import { upgradeMarker } from '../paths.ts';
import { hostApiServer } from './nodes.ts';
import {
  listStaticPods,
  printCrashLogs,
  printStaticPodPid,
  type StaticPod,
  staticPodManifestPath,
  staticPods,
  tailLog,
} from './static-pod.ts';

/** Where a new manifest waits for `replaceStaticPods`. The kubelet does not read this directory. */
export const stagedManifestPath = (pod: StaticPod): string => `/etc/kubernetes/${pod}.yaml.konverge`;

/** Where `replaceStaticPods` keeps the previous manifest until the pod is healthy. */
export const previousManifestPath = (pod: StaticPod): string => `/etc/kubernetes/${pod}.yaml.before`;

/** Returns a script that exits 0 if the pod on the host of `api` is healthy. */
export function staticPodHealthCheck(pod: StaticPod, api: ApiServer): Script {
  if (pod === 'kube-apiserver') {
    return sh`${defineKubectl(api)}
k get --raw /readyz`;
  }
  const curl = sh`curl -fs --noproxy '*' --max-time ${scaledTimeout(3)}`;
  if (pod === 'etcd') {
    // A serializable read needs only this member. A restart with a larger quota is the remedy for NOSPACE.
    const { endpoints, flags } = etcdClientOptions(undefined);
    const login = flags.flatMap((flag) => flag.split('='));
    return sh`${curl} ${login} ${`${endpoints[0]}/health?serializable=true&exclude=NOSPACE`}`;
  }
  // The flag bind-address selects one of the two.
  const port = pod === 'kube-scheduler' ? 10259 : 10257;
  return sh`${curl} -k ${`https://127.0.0.1:${port}/healthz`} || ${curl} -k ${`https://${api.address}:${port}/healthz`}`;
}

// The renewal timer's program contains these functions, so a change of their text rewrites it on every host.

/**
 * Defines `stop_pods POD...` and `await_cleanup POD...`. If a pod's predecessor still exists, the kubelet tries to start
 * it again only after 10 to 15 s (allowPodStart in pkg/kubelet/pod_workers.go). So the old pod is stopped by an interim
 * manifest, and the staged one is installed when it can start at once. The interim manifest differs from it only in an
 * ignored field, so it also serves if this script is killed. Rewriting it every 2 s postpones its start.
 */
const defineStop: Script = sh`stop_pods() {
  n=0 running=yes
  while [ -n "$running" ] && [ $n -lt ${scaledTimeout(160)} ]; do
    running=
    for pod; do
      is_old "$pod" || continue
      running=yes
      [ $((n % 8)) != 0 ] || {
        sed "s/^metadata:$/&\n  generateName: interim-$n/" "$dir/$pod.yaml.konverge" >"$dir/$pod.yaml.interim" &&
          mv -f "$dir/$pod.yaml.interim" "$dir/manifests/$pod.yaml"
      }
    done
    n=$((n + 1))
    [ -z "$running" ] || sleep 0.25
  done
}
await_cleanup() {
  n=0
  for pod; do
    while [ $n -lt 16 ] && ls -d /var/lib/kubelet/pods/*/containers/"$pod" >/dev/null 2>&1; do n=$((n + 1)); sleep 0.25; done
  done
  # The kubelet releases the name of a pod up to a second after it has removed the directory.
  case $old in *[0-9]*) sleep 1.5 ;; esac
}`;

/** A static pod, and a script that exits 0 if it is healthy. */
interface CheckedPod {
  readonly pod: StaticPod;
  readonly healthCheck: Script;
  /** Once healthy, the pod keeps its new manifest even if a later pod fails. */
  readonly isIrreversible?: boolean;
}

/**
 * Defines `has_exited_twice POD`. The kubelet restarts a failed container at once, and soon deletes the earlier log, so
 * the logs of all starts are collected in `$starts`, apart from the `$old_logs`. Use it only if one pod is restarted: a
 * component can also exit because another one is not up yet.
 */
const defineExitedTwice: Script = sh`has_exited_twice() {
  [ -z "$failed" ] || return 1
  for log in $(logs "$1"); do
    case " $old_logs $starts " in *" $log "*) ;; *) [ ! -s "$log" ] || starts="$starts $log" ;; esac
  done
  case $starts in ' '*' '*) ! pid_of "$1" >/dev/null ;; *) false ;; esac
}`;

/** Defines `await_restart POD...`, which waits for a new, healthy process of each pod, and leaves the last one in `$pod`. */
const defineAwaitRestart = (pods: readonly CheckedPod[]): Script => sh`passes_check() {
  case $1 in
${lines(...pods.map(({ pod, healthCheck }) => sh`    ${pod}) ( ${healthCheck} ) ;;`))}
  esac
}
logs() { find /var/log/pods/kube-system_"$1"-*/"$1" -name '*.log' -newer "$dir/manifests/$1.yaml" 2>/dev/null; }
${pods.length === 1 ? defineExitedTwice : sh`has_exited_twice() { false; }`}
await_restart() {
  n=0 starts=
  for pod; do
    until pid_of "$pod" >/dev/null && ! is_old "$pod" && passes_check "$pod" >/dev/null 2>&1; do
      n=$((n + 1))
      # Each start adds a log file, and the old pod has one. A third start indicates a crash loop.
      [ $n -lt ${scaledTimeout(150)} ] && [ "$(logs "$pod" | wc -l)" -lt 4 ] && ! has_exited_twice "$pod" || return 1
      sleep 1
    done
  done
}`;

const keepUnlessFailed = (pod: StaticPod): Script => sh`[ "$failed" = ${pod} ] || rm -f ${previousManifestPath(pod)}`;

/**
 * Replaces the manifests of `pods` with their staged ones, restarts the pods together and waits until all are healthy.
 * Otherwise it restores the old manifests (see `isIrreversible`), even if the connection is lost, and fails with the
 * pod's log. A manifest is never missing.
 *
 * The API server stops first: its open requests need etcd, and while it is up without etcd, the kubelet's
 * request for the mirror pod delays the start of etcd by 34 s.
 */
export function replaceStaticPods(pods: readonly CheckedPod[]): Script {
  const names = pods.map(({ pod }) => pod);
  return sh`trap '' HUP PIPE
umask 077
dir=/etc/kubernetes failed=
pid_of() { ${printStaticPodPid(sh`"$1"`)}; }
list_pids() { for pod; do printf ' %s ' "$(pid_of "$pod")"; done; }
is_old() { pid=$(pid_of "$1") && case $old in *" $pid "*) ;; *) false ;; esac; }
${defineStop}
${defineAwaitRestart(pods)}
install_staged() { for pod; do mv -f "$dir/$pod.yaml.konverge" "$dir/manifests/$pod.yaml" || return 1; done; }
set -- ${names}
for pod; do [ -s "$dir/$pod.yaml.konverge" ] && cp -p "$dir/manifests/$pod.yaml" "$dir/$pod.yaml.before" || exit 1; done
old=$(list_pids "$@")
${names.includes('kube-apiserver') ? sh`stop_pods kube-apiserver` : sh``}
stop_pods "$@"
await_cleanup "$@"
old=$(list_pids "$@")
old_logs=$(echo /var/log/pods/kube-system_"$1"-*/"$1"/*.log)
if install_staged "$@" && await_restart "$@"; then
  for pod; do rm -f "$dir/$pod.yaml.before"; done
  exit 0
fi
failed=$pod
last_lines=$(logs "$failed" | xargs -r ls -1t | head -n 1 | xargs -r cat | ${tailLog})
old=
${lines(...pods.filter(({ isIrreversible }) => isIrreversible).map(({ pod }) => keepUnlessFailed(pod)))}
for pod; do
  [ -f "$dir/$pod.yaml.before" ] || continue
  [ "$(cat "$dir/$pod.yaml.before")" = "$(cat "$dir/manifests/$pod.yaml")" ] || old=$old$(list_pids "$pod")
  mv -f "$dir/$pod.yaml.before" "$dir/manifests/$pod.yaml" && touch "$dir/manifests/$pod.yaml"
done
await_restart "$@" && result='the previous manifest was restored' || result='the previous manifest was restored, but the pod is still unhealthy'
printf '%s\n' "$failed did not become healthy: $result. Its last log lines:" "$last_lines" >&2
exit 1`;
}

/** `replaceStaticPods` with each pod's own health check. */
export const restartStaticPods = (pods: readonly StaticPod[], api: ApiServer, irreversible?: StaticPod): Script =>
  replaceStaticPods(
    pods.map((pod) => ({ pod, healthCheck: staticPodHealthCheck(pod, api), isIrreversible: pod === irreversible })),
  );

/** Stages the manifest on stdin for `replaceStaticPods`. */
export const stageManifest = (pod: StaticPod): Script => sh`umask 077
cat >${stagedManifestPath(pod)} || exit 1`;

/** `replaceStaticPods` for one pod, whose new manifest is on stdin. */
export const replaceStaticPod = (pod: StaticPod, healthCheck: Script): Script => sh`${stageManifest(pod)}
${replaceStaticPods([{ pod, healthCheck }])}`;

/** Gives the process of a pod at least 30 s to exit. `poll` counts whole seconds. */
const awaitExit = (pod: StaticPod): Script =>
  poll(sh`! ${printStaticPodPid(pod)} >/dev/null`, { seconds: 32, every: 0.25 });

/**
 * Stops the kubelet, which would restart the API server, and then the API server. On SIGTERM that leaves the Service
 * `kubernetes`, fails /readyz for its shutdown delay, closes its port and finishes its requests. It is killed after 30 s,
 * as the kubelet would do.
 */
export const stopApiServer = ({ address, port }: ApiServer): Script => sh`systemctl stop kubelet.service || exit 1
pid=$(${printStaticPodPid('kube-apiserver')}) || exit 0
is_closed() { curl -sk --noproxy '*' --max-time 1 -o /dev/null ${`https://${address}:${port}/livez`}; [ $? -eq 7 ]; }
kill -TERM "$pid"
${poll(sh`is_closed`, { seconds: 240, every: 0.25 })}
${awaitExit('kube-apiserver')} || kill -KILL "$pid"
${awaitExit('kube-apiserver')}`;

const otherPods = staticPods.filter((pod) => pod !== 'kube-apiserver');

const terminate = (pod: StaticPod): Script =>
  sh`[ -e ${staticPodManifestPath(pod)} ] && pid=$(${printStaticPodPid(pod)}) && kill -TERM "$pid"`;

/**
 * Follows `stopApiServer` before the start of a kubelet that replaces the static pods. That kubelet starts the new pods
 * before it kills the old ones. The new API server would lose its etcd and delay the next one by 34 s (see
 * `replaceStaticPods`), and the other components would find their ports in use and crash until a back-off has passed.
 */
export const stopOtherStaticPods: Script = lines(
  ...otherPods.map(terminate),
  ...otherPods.map((pod) => sh`[ ! -e ${staticPodManifestPath(pod)} ] || ${awaitExit(pod)}`),
);

// Repairs of a control-plane node that need no API server.

/**
 * Prints each pod whose restart never finished: `replaceStaticPods` keeps the previous manifest until then. It outlives
 * the run, so only a crash of the host leaves one. An upgrade resumes its own restarts. This starts no process.
 */
export const printInterruptedPods: Script = sh`[ -e ${upgradeMarker} ] || for pod in ${staticPods}; do
  [ ! -f "/etc/kubernetes/$pod.yaml.before" ] || echo "$pod"
done`;

export const parseInterruptedPods = (text: string): readonly StaticPod[] =>
  staticPods.filter((pod) => text.split('\n').includes(pod));

/** Keeps the new manifest if its pod is healthy, and otherwise restores the previous one, but never an older image. */
export function finishedRestart(pod: StaticPod, api: ApiServer): Resource<unknown> {
  const [manifest, previous] = [staticPodManifestPath(pod), previousManifestPath(pod)];
  return command(`interrupted restart of ${pod}`, {
    changes: [{ path: 'restore the previous manifest unless the pod is healthy' }],
    unless: sh`[ ! -f ${previous} ]`,
    run: sh`is_healthy() ( ${staticPodHealthCheck(pod, api)} ) >/dev/null 2>&1
if is_healthy || [ "$(grep ' image: ' ${previous})" != "$(grep ' image: ' ${manifest})" ]; then exec rm -f ${previous}; fi
touch ${previous} && mv -f ${previous} ${manifest} || exit 1
${poll(sh`is_healthy`, { seconds: 400 })} || { { ${printCrashLogs}; } >&2; exit 1; }`,
    timeout: 460,
  });
}

const damageProbe: Probe<string> = {
  script: named(
    'static-pod-damage',
    sh`${printInterruptedPods}
grep -hF -e ${componentFilesRoot} -e ${etcdFilesRoot} ${staticPods.map(staticPodManifestPath)} 2>/dev/null || :`,
  ),
  parse: (out) => out.toString('utf8'),
};

/** For a node whose API server is down: restores the files that its pods use, and finishes an interrupted restart. */
export async function recoverStaticPods({ host, read, ensure }: Context, vars: ClusterSettings): Promise<void> {
  const found = await read(damageProbe);
  const resources = [
    ...listFileSets(vars.files).flatMap((set) => (found.includes(set.directory) ? fileSetResources(set) : [])),
    ...parseInterruptedPods(found).map((pod) => finishedRestart(pod, hostApiServer(host, vars))),
  ];
  if (resources.length > 0) await ensure(resources);
}

/** What remains if the host crashes during `replaceStaticPods`. */
export const restartLeftovers = staticPods.flatMap((pod) => [stagedManifestPath(pod), previousManifestPath(pod)]);

/**
 * Restores missing static pod manifests from kubeadm's backup. kubeadm moves the old manifest away before it installs
 * the new one. If it is killed in between, the pod stops and the next kubeadm run treats the host as a worker.
 */
export function restoreMissingManifests(settings: ClusterSettings): Resource<unknown> {
  const required = listStaticPods(settings).map(staticPodManifestPath);
  return command('restore missing control-plane manifests', {
    changes: [{ path: 'manifest', from: 'missing after an interrupted upgrade', to: 'restored' }],
    unless: sh`for f in ${required}; do [ -f "$f" ] || exit 1; done`,
    run: sh`for f in ${required}; do
  [ ! -f "$f" ] || continue
  old=$(ls -1dt /etc/kubernetes/tmp/kubeadm-backup-manifests-*/"\${f##*/}" 2>/dev/null | head -n 1)
  [ -n "$old" ] || { echo "$f is missing, and kubeadm has no backup of it" >&2; exit 1; }
  cp -p "$old" "/etc/kubernetes/\${f##*/}.konverge" && mv -f "/etc/kubernetes/\${f##*/}.konverge" "$f" || exit 1
done`,
  });
}
