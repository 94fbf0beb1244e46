import { type Probe, type Script, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { type ClusterSettings, etcdTopology } from '../kubeadm/settings.ts';

/** The components of every control-plane node, in dependency order. etcd is not listed because it may be external. */
export const controlPlaneComponents = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;

/** A control-plane component that the kubelet runs from a manifest file. */
export type StaticPod = 'etcd' | (typeof controlPlaneComponents)[number];

export const staticPods: readonly StaticPod[] = ['etcd', ...controlPlaneComponents];

/** Lists the static pods of a control-plane node, in dependency order. */
export const listStaticPods = (settings: Pick<ClusterSettings, 'etcd'>): readonly StaticPod[] =>
  etcdTopology(settings) === 'stacked' ? staticPods : controlPlaneComponents;

export const staticPodManifestPath = (pod: StaticPod): string => `/etc/kubernetes/manifests/${pod}.yaml`;

/** The API path of the Lease whose holder is the leading controller manager. */
export const controllerManagerLease =
  '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-controller-manager';

export const manifestProbe = (pod: StaticPod): Probe<string> => ({
  script: named('static-pod-manifest', sh`cat ${staticPodManifestPath(pod)}`),
  parse: (out) => out.toString('utf8'),
});

/**
 * Prints the pid of a pod, given as a name or as a shell word. It matches the full command line: the kernel truncates
 * names to 15 characters, an image can start the program by its path, and a workload can run the same program.
 */
export const printStaticPodPid = (pod: StaticPod | Script): Script =>
  sh`pgrep -o -f '^([^ ]*/)?'${pod}' --.*/etc/kubernetes/'`;

/** Prints the last lines of a pod log, without the CRI prefix and the stack trace of a Go panic. */
export const tailLog = sh`sed -e 's/^[^ ]* std[a-z]* [FP] //' -e '/^goroutine [0-9]* .*\[running\]:$/,$d' | tail -n 8`;

/** Prints the last log lines of each component that is down or, as in a crash loop, has run for less than a minute. */
export const printCrashLogs: Script = sh`for pod in ${staticPods}; do
  [ -f "/etc/kubernetes/manifests/$pod.yaml" ] || continue
  since=$(ps -o etimes= -p "$(${printStaticPodPid(sh`"$pod"`)})" 2>/dev/null)
  [ "\${since:-0}" -lt 60 ] || continue
  echo "$pod is down or restarting. Its last log lines:"
  ls -1t /var/log/pods/kube-system_"$pod"-*/"$pod"/*.log 2>/dev/null | head -n 1 | xargs -r cat | ${tailLog}
done`;

/** Prints the kubelet's state and last error, which tell why a static pod has no container. */
export const printKubeletState: Script = sh`echo "kubelet: $(systemctl is-active kubelet)"
journalctl -u kubelet --since -10min -o cat 2>/dev/null | grep '^E[0-9]' | tail -n 1 | cut -c 1-500`;
