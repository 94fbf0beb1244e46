import { type Script, scaledTimeout, sh } from '../index.ts';

/** What every control plane runs, what the others stand on first; etcd may be elsewhere. */
export const controlPlaneComponents = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;

/** A part of the control plane that the kubelet runs from a file. */
export type StaticPod = 'etcd' | (typeof controlPlaneComponents)[number];

export const staticPodManifestPath = (pod: StaticPod): string => `/etc/kubernetes/manifests/${pod}.yaml`;

/** Prints the id of its process. By its whole name: Calico has kube-controllers, and the kernel keeps 15 letters. */
export const printStaticPodPid = (pod: StaticPod): Script => sh`pgrep -o -f ${`^${pod} --`}`;

/** Lines of a pod's log without what the runtime puts before each. */
const spoken = sh`tail -n 8 | sed 's/^[^ ]* std[a-z]* [FP] //'`;

/** Says what each part of the control plane said last that does not run, or not for a minute: one that ends again and again is started anew. */
export const printCrashLogs: Script = sh`for pod in ${['etcd', ...controlPlaneComponents]}; do
  [ -f "/etc/kubernetes/manifests/$pod.yaml" ] || continue
  since=$(ps -o etimes= -p "$(pgrep -o -f "^$pod --")" 2>/dev/null)
  [ "\${since:-0}" -lt 60 ] || continue
  echo "$pod does not stay up. It said:"
  ls -1t /var/log/pods/kube-system_"$pod"-*/"$pod"/*.log 2>/dev/null | head -n 1 | xargs -r cat | ${spoken}
done`;

/**
 * What the script gets on stdin takes the place of the manifest, in one step: at no time is one missing, whenever this ends. Then the
 * kubelet has started the pod anew and `well` exits 0; where that does not come about, the old manifest is back, also when nobody
 * listens any more, and the script fails with what the pod said.
 */
export function replaceStaticPod(pod: StaticPod, well: Script): Script {
  const [fresh, before] = [`/etc/kubernetes/${pod}.yaml.konverge`, `/etc/kubernetes/${pod}.yaml.before`];
  return sh`trap '' HUP PIPE
logs() { find /var/log/pods/kube-system_${pod}-*/${pod} -name '*.log' -newer ${staticPodManifestPath(pod)} 2>/dev/null; }
anew() {
  n=0
  until new=$(${printStaticPodPid(pod)}) && [ "$new" != "$old" ] && { ${well}; } >/dev/null 2>&1; do
    n=$((n + 1))
    # One log a start, and one of the pod that went: the third start is not the last.
    [ $n -lt ${scaledTimeout(150)} ] && [ "$(logs | wc -l)" -lt 4 ] || return 1
    sleep 1
  done
}
umask 077
old=$(${printStaticPodPid(pod)})
cat >${fresh} && cp -p ${staticPodManifestPath(pod)} ${before} && mv -f ${fresh} ${staticPodManifestPath(pod)} || exit 1
anew && rm -f ${before} && exit 0
said=$(logs | xargs -r ls -1t | head -n 1 | xargs -r cat | ${spoken})
old=$(${printStaticPodPid(pod)})
mv -f ${before} ${staticPodManifestPath(pod)} && touch ${staticPodManifestPath(pod)}
anew && ended='it runs as before again' || ended='the old manifest is back, and it does not run either'
printf '%s\n' ${`${pod} did not become well`}": $ended. It said:" "$said" >&2
exit 1`;
}
