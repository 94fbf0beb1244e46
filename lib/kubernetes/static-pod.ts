import { type Script, scaledTimeout, sh } from '../index.ts';

/** The components of every control-plane node, in dependency order. etcd is not listed because it may be external. */
export const controlPlaneComponents = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;

/** A control-plane component that the kubelet runs from a manifest file. */
export type StaticPod = 'etcd' | (typeof controlPlaneComponents)[number];

export const staticPodManifestPath = (pod: StaticPod): string => `/etc/kubernetes/manifests/${pod}.yaml`;

/** Matches the full command line: the kernel truncates names to 15 characters, and Calico has kube-controllers. */
export const printStaticPodPid = (pod: StaticPod): Script => sh`pgrep -o -f ${`^${pod} --`}`;

/** Prints the last lines of a pod log without the CRI prefix. */
const tailLog = sh`tail -n 8 | sed 's/^[^ ]* std[a-z]* [FP] //'`;

/** Prints the last log lines of each component that is down or, as in a crash loop, has run for less than a minute. */
export const printCrashLogs: Script = sh`for pod in ${['etcd', ...controlPlaneComponents]}; do
  [ -f "/etc/kubernetes/manifests/$pod.yaml" ] || continue
  since=$(ps -o etimes= -p "$(pgrep -o -f "^$pod --")" 2>/dev/null)
  [ "\${since:-0}" -lt 60 ] || continue
  echo "$pod is down or restarting. Its last log lines:"
  ls -1t /var/log/pods/kube-system_"$pod"-*/"$pod"/*.log 2>/dev/null | head -n 1 | xargs -r cat | ${tailLog}
done`;

/**
 * Atomically replaces a static pod manifest with stdin, then waits until the pod has restarted and `healthCheck` exits
 * 0. On failure it restores the old manifest, even if the connection is lost, and fails with the pod's log.
 */
export function replaceStaticPod(pod: StaticPod, healthCheck: Script): Script {
  const [staged, backup] = [`/etc/kubernetes/${pod}.yaml.konverge`, `/etc/kubernetes/${pod}.yaml.before`];
  return sh`trap '' HUP PIPE
logs() { find /var/log/pods/kube-system_${pod}-*/${pod} -name '*.log' -newer ${staticPodManifestPath(pod)} 2>/dev/null; }
await_restart() {
  n=0
  until new=$(${printStaticPodPid(pod)}) && [ "$new" != "$old" ] && { ${healthCheck}; } >/dev/null 2>&1; do
    n=$((n + 1))
    # Each start adds a log file, and the old pod has one. A third start indicates a crash loop.
    [ $n -lt ${scaledTimeout(150)} ] && [ "$(logs | wc -l)" -lt 4 ] || return 1
    sleep 1
  done
}
umask 077
old=$(${printStaticPodPid(pod)})
cat >${staged} && cp -p ${staticPodManifestPath(pod)} ${backup} && mv -f ${staged} ${staticPodManifestPath(pod)} || exit 1
await_restart && rm -f ${backup} && exit 0
last_lines=$(logs | xargs -r ls -1t | head -n 1 | xargs -r cat | ${tailLog})
old=$(${printStaticPodPid(pod)})
mv -f ${backup} ${staticPodManifestPath(pod)} && touch ${staticPodManifestPath(pod)}
await_restart && result='the previous manifest was restored' || result='the previous manifest was restored, but the pod is still unhealthy'
printf '%s\n' ${`${pod} did not become healthy`}": $result. Its last log lines:" "$last_lines" >&2
exit 1`;
}
