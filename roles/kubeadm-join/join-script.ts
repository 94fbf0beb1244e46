import type { ApiServer } from '../../kube/api/kubectl.ts';
import { allowLostAndFound, validateKubeadmConfig, writeTempConfig } from '../../kube/kubeadm/config.ts';
import { writePatches } from '../../kube/kubeadm/patches.ts';
import type { ClusterSettings } from '../../kube/kubeadm/settings.ts';
import { joinMarker, kubeletClientFile, markerDir } from '../../kube/paths.ts';
import { type Script, sh } from '../../lib/index.ts';
import { poll } from '../../lib/internal.ts';

/**
 * From Kubernetes 1.33, the kubelet of a control-plane node requests its certificate from its own API server. Until that
 * has started, the kubelet doubles the pause between its attempts. This background job restarts it as soon as the API
 * server is ready. The job ends early if the kubelet has its certificate, or if the join has ended and removed `$d`.
 */
function restartWaitingKubelet({ address, port }: ApiServer): Script {
  const isReady = sh`curl -fsk --noproxy '*' --max-time 1 ${`https://${address}:${port}/readyz`}`;
  return sh`(
  is_waiting() { [ -d "$d" ] && [ ! -e ${kubeletClientFile} ]; }
  ${poll(sh`! is_waiting || ${isReady}`, { seconds: 120, every: 0.5 })} && is_waiting && systemctl restart kubelet
) >/dev/null 2>&1 </dev/null &`;
}

/** The discovery kubeconfig, relative to the directory in which `joinScript` runs kubeadm. */
export const discoveryFile = 'discovery.conf';

/** Reads the discovery kubeconfig from the first line of stdin, and the configuration from the rest. */
const writeConfigAndDiscovery = sh`IFS= read -r kubeconfig || exit 1
${writeTempConfig('join')}
cd "$d" && printf %s "$kubeconfig" >${discoveryFile} || exit 1`;

/**
 * Runs `kubeadm join` with the configuration on stdin. `ownApi` is the API server that a control-plane node will run.
 * kubeadm's output goes to a file, so that a lost connection cannot kill it with SIGPIPE between adding an etcd member
 * and starting it.
 */
export const joinScript = (
  settings: ClusterSettings,
  ownApi?: ApiServer,
  hasDiscoveryFile = false,
): Script => sh`${hasDiscoveryFile ? writeConfigAndDiscovery : writeTempConfig('join')}
${validateKubeadmConfig}
${writePatches(settings)}
${allowLostAndFound(settings)}
mkdir -p ${markerDir} && : >${joinMarker} && sync ${markerDir} || exit 1
${ownApi === undefined ? sh`` : restartWaitingKubelet(ownApi)}
kubeadm join --config "$d/config.yaml" "$@" >"$d/log" 2>&1 </dev/null || { code=$?; tail -n 60 "$d/log" >&2; exit $code; }
rm -f ${joinMarker}`;
