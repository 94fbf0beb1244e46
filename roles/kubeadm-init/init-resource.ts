import { defineKubectl } from '../../kube/api/kubectl.ts';
import { hostApiServer, isHealthyControlPlane } from '../../kube/control-plane/nodes.ts';
import { printCrashLogs, printKubeletState } from '../../kube/control-plane/static-pod.ts';
import { allowLostAndFound, type Machine, validateKubeadmConfig, writeTempConfig } from '../../kube/kubeadm/config.ts';
import { writePatches } from '../../kube/kubeadm/patches.ts';
import { type ClusterSettings, formatEndpoint, stackedEtcdDataDir } from '../../kube/kubeadm/settings.ts';
import { type KubeadmState, kubeadmStateProbe } from '../../kube/kubeadm/state.ts';
import { initMarker, markerDir } from '../../kube/paths.ts';
import { type Resource, reveal, type Script, type Secret, sh } from '../../lib/index.ts';
import { poll } from '../../lib/internal.ts';

/**
 * Runs `kubeadm init` unless the local API server is ready and kubeadm-config exists. `resume` runs every phase except
 * preflight; each phase keeps existing files, so it completes an interrupted init.
 */
export function initializedCluster(
  machine: Machine,
  settings: ClusterSettings,
  config: Secret<{ readonly text: string }>,
  resume: boolean,
): Resource<KubeadmState> {
  return {
    kind: 'kubeadm-init',
    id: machine.name,
    probe: kubeadmStateProbe(machine.name, hostApiServer(machine, settings), stackedEtcdDataDir(settings)),
    diff: (state) =>
      isHealthyControlPlane(state) ? [] : [{ path: 'cluster', to: `initialize at ${formatEndpoint(settings)}` }],
    async apply(host) {
      const script = initScript(machine, settings, resume);
      await host.run(script, {
        stdin: Buffer.from(reveal(config).text),
        what: 'kubeadm init',
        timeout: settings.timeout * 2 + 60,
      });
    },
  };
}

// The marker file lets the next run detect an interrupted init. kubeadm's output goes to a file so that a lost
// connection cannot kill it with SIGPIPE.
function initScript(machine: Machine, settings: ClusterSettings, resume: boolean): Script {
  const skipped = [...(resume ? ['preflight'] : []), ...(settings.skipKubeProxy === true ? ['addon/kube-proxy'] : [])];
  return sh`${writeTempConfig('init')}
${validateKubeadmConfig}
${writePatches(settings)}
${allowLostAndFound(settings)}
mkdir -p ${markerDir} && : >${initMarker} || exit 1
kubeadm init --config "$d/config.yaml" "$@" --skip-token-print ${skipped.length === 0 ? [] : ['--skip-phases', skipped.join(',')]} \
  >"$d/log" 2>&1 </dev/null || { code=$?; tail -n 60 "$d/log" >&2; exit $code; }
${defineKubectl(hostApiServer(machine, settings))}
${poll(sh`k get --raw /readyz >/dev/null 2>&1`, { seconds: 300, every: 0.5 })} ||
  { echo "kubeadm init finished, but the API server is not ready" >&2; { ${printCrashLogs}; ${printKubeletState}; } >&2; exit 1; }
rm -f ${initMarker}`;
}
