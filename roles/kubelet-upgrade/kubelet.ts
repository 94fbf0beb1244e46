import { withExplanation } from '../../kube/api/explain.ts';
import { type ApiServer, checkKubeletHealth, defineKubectl } from '../../kube/api/kubectl.ts';
import { printNode } from '../../kube/api/nodes.ts';
import { waitOnSharedHost } from '../../kube/api/shared-wait.ts';
import { staticPods } from '../../kube/control-plane/static-pod.ts';
import {
  staticPodHealthCheck,
  stopApiServer,
  stopOtherStaticPods,
} from '../../kube/control-plane/static-pod-lifecycle.ts';
import { patchesDir, writePatches } from '../../kube/kubeadm/patches.ts';
import type { ClusterSettings } from '../../kube/kubeadm/settings.ts';
import { command, lines, type Resource, type Script, sh, waitFor } from '../../lib/index.ts';
import { isAtLeast, poll } from '../../lib/internal.ts';

type Settings = Pick<ClusterSettings, 'version' | 'ignorePreflightErrors' | 'kubelet'>;

/**
 * Exits 0 if the running kubelet has this version. It executes the binary of the running process, which the package may
 * have replaced on disk. The API may be briefly down, because the kubelet can restart an API server and etcd.
 */
const checkRunningVersion = (version: string) => sh`pid=$(systemctl show --value -p MainPID kubelet)
[ "\${pid:-0}" -gt 0 ] || { echo 'the kubelet is not running'; exit 1; }
output=$("/proc/$pid/exe" --version 2>&1)
[ "$output" = ${`Kubernetes v${version}`} ] || { echo "running version: $output"; exit 1; }`;

/** kubeadm writes this flag up to 1.34, and only its version 1.35 removes it. A kubelet can skip that version. */
const removeSandboxFlag = sh`file=/var/lib/kubelet/kubeadm-flags.env
cp -p "$file" "$file.konverge" && sed 's/ *--pod-infra-container-image=[^ "]*//' "$file" >"$file.konverge" && mv -f "$file.konverge" "$file"`;

/**
 * Writes the kubelet configuration that the cluster stores for this version, with the host's own fields. Run it before
 * the package upgrade, so that flags and fields that the new kubelet rejects are gone when it starts.
 */
export function upgradedKubeletConfig(name: string, settings: Settings): Resource<unknown> {
  const { version, ignorePreflightErrors } = settings;
  const resource: Resource<unknown> = {
    kind: 'kubelet-config',
    id: name,
    probe: { script: sh`:`, parse: () => undefined },
    // The file does not show which version wrote it, so callers use this only while an older kubelet is running.
    diff: (_state, prior) =>
      prior.changed(resource) ? [] : [{ path: 'kubelet configuration', to: `update for ${version}` }],
    async apply(host) {
      const ignored = ignorePreflightErrors.join(',');
      const script = sh`${writePatches(settings)}
kubeadm upgrade node --patches ${patchesDir} --ignore-preflight-errors ${ignored} </dev/null || exit
${isAtLeast(version, '1.35') ? removeSandboxFlag : sh``}`;
      await host.run(script, { what: 'kubeadm upgrade node' });
    },
  };
  return resource;
}

/**
 * Restarts the kubelet if it runs another version. Installing the package does not restart it. The API server `stopFirst`
 * finishes its requests before that, the other static pods stop, and the kubelet starts again even if the connection is lost.
 */
export function restartedKubelet(name: string, version: string, stopFirst?: ApiServer): Resource<unknown> {
  const stop =
    stopFirst === undefined
      ? sh``
      : sh`trap '' HUP PIPE
( ${stopApiServer(stopFirst)} ) && ( ${stopOtherStaticPods} ) || :`;
  const isRestarted = sh`output=$( ( ${checkRunningVersion(version)} ) 2>&1 ) && ${checkKubeletHealth}`;
  return command(`restart the kubelet of ${name} at ${version}`, {
    changes: [{ path: 'kubelet', to: `restart at ${version}` }],
    unless: checkRunningVersion(version),
    run: sh`${stop}
systemctl daemon-reload && systemctl restart kubelet || exit 1
${poll(isRestarted, { seconds: 300, every: 0.5 })} ||
  { printf '%s\n' "$output" >&2; journalctl -u kubelet -n 20 --no-pager >&2; exit 1; }`,
    timeout: 480,
  });
}

/**
 * Waits until the kubelet has run for a while. It restarts containers a few seconds after it starts, and until then the old
 * ones still appear ready.
 */
export const waitForStableKubelet = (name: string, seconds = 30): Resource<unknown> =>
  waitFor(`the kubelet of ${name} has been running for ${seconds} s`, {
    until: sh`since=$(systemctl show --value -p ActiveEnterTimestampMonotonic kubelet)
read -r up _ </proc/uptime
[ $((\${up%%.*} - since / 1000000)) -ge ${seconds} ] || { echo ${`the kubelet started less than ${seconds} s ago`}; exit 1; }`,
    seconds: 120,
    fix: `check \`journalctl -u kubelet\` on ${name}: the kubelet keeps restarting`,
  });

/** Defines `passes_own_check POD`, which runs the health check of a static pod of this host, and fails for any other pod. */
const defineOwnCheck = (name: string, api: ApiServer): Script => sh`passes_own_check() {
  case $1 in
${lines(...staticPods.map((pod) => sh`    ${`${pod}-${name}`}) ( ${staticPodHealthCheck(pod, api)} ) >/dev/null 2>&1 ;;`))}
    *) false ;;
  esac
}`;

/**
 * Waits until the Node is Ready with this kubelet version and its kube-system pods are Ready. Runs on a control-plane
 * node. If that `isOwnNode`, a static pod also counts once it passes its health check, which the kubelet's startup
 * probe notices only 10 to 20 s after the start. A pod that has ended never becomes Ready, and counts only if the Node
 * gets it again: that of a DaemonSet, or a static pod. The pods in `excused`, from `listUnhealthyNames`, do not count.
 */
export function waitForNodeAndSystemPods(
  name: string,
  version: string,
  api: ApiServer,
  isOwnNode = false,
  excused: readonly string[] = [],
): Resource<unknown> {
  const template = `jsonpath={range .items[*]}{.metadata.name}={.status.conditions[?(@.type=="Ready")].status}={.status.phase}={.metadata.ownerReferences[0].kind}{"\\n"}{end}`;
  const createWait = isOwnNode ? waitFor : waitOnSharedHost;
  const wait: Resource<unknown> = createWait(`Node ${name} and its kube-system pods are Ready`, {
    until: sh`${defineKubectl(api)}
${isOwnNode ? defineOwnCheck(name, api) : sh`passes_own_check() { false; }`}
node=$(${printNode(name)}) || exit 1
case $node in *'|True|'*'|v${version}|'*) ;; *) echo "name, ready, address, version: $node"; exit 1 ;; esac
pods=$(k -n kube-system get pods --field-selector spec.nodeName=${name} -o ${template}) || exit 1
waiting='' excused=${` ${excused.map((pod) => `${pod} `).join('')}`}
for pod in $pods; do
  case $pod in
    *=Failed=DaemonSet | *=Failed=Node) ;;
    *=True=* | *=Succeeded* | *=Failed*) continue ;;
  esac
  pod_name=\${pod%%=*}
  case $excused in *" $pod_name "* | *" \${pod_name%?????} "*) continue ;; esac
  passes_own_check "$pod_name" || waiting="$waiting $pod"
done
[ -z "$waiting" ] || { echo "not Ready:$waiting"; exit 1; }`,
    seconds: 300,
    fix: `check \`journalctl -u kubelet\` on ${name}, and run \`kubectl -n kube-system describe pod\` on the listed pods`,
  });
  return withExplanation(wait, api, (output) => {
    const pods = [...output.matchAll(/ ([^\s=]+)=/g)].map(([, pod = '']) => pod);
    return output.includes('not Ready:') ? { namespace: 'kube-system', names: pods } : { names: [name] };
  });
}
