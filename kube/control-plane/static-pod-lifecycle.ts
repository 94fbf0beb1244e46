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
import { named, poll, shellFile } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { etcdClientOptions } from '../etcd/etcdctl.ts';
import { addProtection } from '../etcd/protection.ts';
import { componentFilesRoot, etcdFilesRoot, fileSetResources, listFileSets } from '../kubeadm/component-files.ts';
import { type ClusterSettings } from '../kubeadm/settings.ts';
import { upgradeMarker } from '../paths.ts';
import { awaitsBackOff, backOffEnded } from './back-off.ts';
import { hostApiServer } from './nodes.ts';
import {
  controllerManagerLease,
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

/** A static pod, and a script that exits 0 if it is healthy. */
interface CheckedPod {
  readonly pod: StaticPod;
  readonly healthCheck: Script;
  /** Once healthy, the pod keeps its new manifest even if a later pod fails. */
  readonly isIrreversible?: boolean;
}

const defineReplaceStaticPods = shellFile(new URL('./replace-static-pods.sh', import.meta.url));

/**
 * Replaces the manifests of `pods` with their staged ones, restarts the pods together and waits until all are healthy.
 * Otherwise it restores the old manifests (see `isIrreversible`), even if the connection is lost, and fails with the
 * pod's log. A manifest is never missing. The script always exits.
 */
export function replaceStaticPods(pods: readonly CheckedPod[]): Script {
  const names = pods.map(({ pod }) => pod);
  const irreversible = pods.filter(({ isIrreversible }) => isIrreversible).map(({ pod }) => pod);
  return sh`${defineReplaceStaticPods()}
pod_pid() { ${printStaticPodPid(sh`"$1"`)}; }
passes_check() {
  case $1 in
${lines(...pods.map(({ pod, healthCheck }) => sh`    ${pod}) ( ${healthCheck} ) ;;`))}
  esac
}
tail_log() { ${tailLog}; }
replace_static_pods ${irreversible.join(' ')} ${names}
exit $?`;
}

/** The timeout of `restartStaticPods`, in seconds. It covers a rollback, and the restart of a leading controller manager. */
export const restartTimeout = 500;

/** `replaceStaticPods` with each pod's own health check. A restart of etcd also adds its protection. */
export function restartStaticPods(pods: readonly StaticPod[], api: ApiServer, irreversible?: StaticPod): Script {
  const replace = replaceStaticPods(
    pods.map((pod) => ({ pod, healthCheck: staticPodHealthCheck(pod, api), isIrreversible: pod === irreversible })),
  );
  const keepsControllerManager = pods.includes('kube-apiserver') && !pods.includes('kube-controller-manager');

  return lines(
    ...(pods.includes('etcd') ? [addProtection(stagedManifestPath('etcd'))] : []),
    keepsControllerManager ? withLeaderRestart(replace, api) : replace,
  );
}

/**
 * Runs `restartApiServer`, and then restarts the node's controller manager if it has remained the leader. Its watches
 * reconnect with a back-off of up to a minute. Meanwhile it sees no renewal of the Nodes' Leases, and can mark every Node
 * and pod as not ready (kubernetes/kubernetes#138698). The script exits with the code of `restartApiServer`.
 */
export function withLeaderRestart(restartApiServer: Script, api: ApiServer): Script {
  const printPid = printStaticPodPid('kube-controller-manager');
  return sh`trap '' HUP PIPE
${defineKubectl(api)}
old_pid=$(${printPid})
( ${restartApiServer}
)
code=$?

is_old_process() { [ -n "$old_pid" ] && [ "$(${printPid})" = "$old_pid" ]; }
is_election_off() { tr '\0' ' ' <"/proc/$old_pid/cmdline" | grep -q ' --leader-elect=[0fF]'; }
holds_lease() { k get --raw ${controllerManagerLease} 2>/dev/null | tr -d ' ' | grep -qF "\"holderIdentity\":\"$(uname -n)_"; }
is_replaced() { ! is_old_process && { ${staticPodHealthCheck('kube-controller-manager', api)}; } >/dev/null; }
if is_old_process && { is_election_off || holds_lease; } && kill -TERM "$old_pid"; then
  ${poll(sh`is_replaced`, { seconds: 45 })}
fi
exit $code`;
}

/** `restartStaticPods` for one pod, whose new manifest is on stdin. */
export const restartStaticPod = (pod: StaticPod, api: ApiServer): Script =>
  lines(stageManifest(pod), restartStaticPods([pod], api));

/**
 * `restartStaticPod` for etcd, which also restarts the API server with its current manifest. That is faster (see
 * replace-static-pods.sh), and a load balancer sees a closed port instead of an API server that waits for etcd. After a
 * crash of the host, the current manifest can be an interim one, so its `generateName` is removed.
 */
export const restartEtcdWithApiServer = (api: ApiServer): Script => sh`${stageManifest('etcd')}
sed '/^  generateName: interim-/d' ${staticPodManifestPath('kube-apiserver')} >${stagedManifestPath('kube-apiserver')} || exit 1
${restartStaticPods(['etcd', 'kube-apiserver'], api)}`;

/** Whether `restartEtcdWithApiServer` can use this manifest of the API server. It can use those that kubeadm writes. */
export function isRestartableApiManifest(manifest: string): boolean {
  // `install_interim` in replace-static-pods.sh adds `generateName` to the metadata, which must change the pod's UID.
  const acceptsInterim =
    /^metadata:\n {2}\w/m.test(manifest) && !/^ {2}(?:uid:|generateName: (?!interim-))/m.test(manifest);
  // `printStaticPodPid` expects a long flag after the program.
  const hasKnownCommand = /^ *- kube-apiserver\n *- --/m.test(manifest);
  return acceptsInterim && hasKnownCommand;
}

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
 * replace-static-pods.sh), and the other components would find their ports in use and crash until a back-off has passed.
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
${poll(sh`is_healthy`, { seconds: 400 })} || { set +e; { ${printCrashLogs}; } >&2; exit 1; }`,
    timeout: 460,
  });
}

const damageProbe: Probe<string> = {
  script: named(
    'static-pod-damage',
    sh`${printInterruptedPods}
! ${awaitsBackOff} || echo back-off
grep -hF -e ${componentFilesRoot} -e ${etcdFilesRoot} ${staticPods.map(staticPodManifestPath)} 2>/dev/null || :`,
  ),
  parse: (out) => out.toString('utf8'),
};

/** For a node whose API server is down: restores the files that its pods use, finishes an interrupted restart, and ends the back-off. */
export async function recoverStaticPods({ host, read, ensure }: Context, vars: ClusterSettings): Promise<void> {
  const found = await read(damageProbe);
  const resources = [
    ...listFileSets(vars.files).flatMap((set) => (found.includes(set.directory) ? fileSetResources(set) : [])),
    ...parseInterruptedPods(found).map((pod) => finishedRestart(pod, hostApiServer(host, vars))),
  ];
  if (resources.length > 0 || found.split('\n').includes('back-off')) await ensure(resources, backOffEnded);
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
  old=$(ls -1dt /etc/kubernetes/tmp/kubeadm-backup-manifests-*/"\${f##*/}" 2>/dev/null | head -n 1) || :
  [ -n "$old" ] || { echo "$f is missing, and kubeadm has no backup of it" >&2; exit 1; }
  cp -p "$old" "/etc/kubernetes/\${f##*/}.konverge" && mv -f "/etc/kubernetes/\${f##*/}.konverge" "$f" || exit 1
done`,
  });
}
