import { randomBytes } from 'node:crypto';
import { defineKubectl } from '../../kube/api/kubectl.ts';
import { hostApiServer, isHealthyControlPlane, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { printCrashLogs, printKubeletState } from '../../kube/control-plane/static-pod.ts';
import { staticPodHealthCheck, stopOtherStaticPods } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { addProtection, hasProtection, isUnprotected } from '../../kube/etcd/protection.ts';
import {
  allowLostAndFound,
  buildInitConfig,
  type Machine,
  validateKubeadmConfig,
  writeTempConfig,
} from '../../kube/kubeadm/config.ts';
import { initPhasesExcept } from '../../kube/kubeadm/init-phases.ts';
import { writePatches } from '../../kube/kubeadm/patches.ts';
import { type ClusterSettings, etcdTopology, formatEndpoint, stackedEtcdDataDir } from '../../kube/kubeadm/settings.ts';
import { type KubeadmState, kubeadmStateProbe } from '../../kube/kubeadm/state.ts';
import { removeStoredResolver } from '../../kube/kubelet/resolver.ts';
import { etcdManifest, initMarker, markerDir } from '../../kube/paths.ts';
import { type Context, type Resource, reveal, type Script, type Secret, secret, sh } from '../../lib/index.ts';
import { poll } from '../../lib/internal.ts';

/** Returns the configuration file of `kubeadm init` for this host. */
export function initConfig({ host, inventory }: Context, settings: ClusterSettings): Secret<{ readonly text: string }> {
  const controlPlanes = listControlPlanes(inventory, settings.controlPlaneGroup);
  // kubeadm init always creates a token. This one is short-lived and never shown; each join creates its own.
  const token = secret(`${randomBytes(3).toString('hex')}.${randomBytes(8).toString('hex')}`);

  return secret({ text: buildInitConfig({ settings, machine: host, controlPlanes, token: reveal(token) }) });
}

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
        timeout: settings.timeout * 3 + 120,
      });
    },
  };
}

/** kubeadm's output goes to a file, so that a lost connection cannot kill it with SIGPIPE. */
function runKubeadmInit(skipped: readonly string[]): Script {
  const flags = skipped.length === 0 ? [] : ['--skip-phases', skipped.join(',')];
  return sh`kubeadm init --config "$d/config.yaml" "$@" --skip-token-print ${flags} \
  >"$d/log" 2>&1 </dev/null || { code=$?; tail -n 60 "$d/log" >&2; exit $code; }`;
}

const failWithLogs = (message: string): Script =>
  sh`{ { echo ${message}; ${printCrashLogs}; ${printKubeletState}; } >&2; exit 1; }`;

/**
 * Starts stacked etcd alone, stops it, and adds the flag that forbids a second bootstrap. The remaining phases start the
 * kubelet again. A restart after them would take much longer, and would interrupt the other components.
 */
function bootstrapEtcd(machine: Machine, settings: ClusterSettings, resume: boolean): Script {
  const api = hostApiServer(machine, settings);
  const laterPhases = initPhasesExcept('preflight', 'certs', 'kubeconfig', 'etcd', 'kubelet-start');

  return sh`if ! ${hasProtection(etcdManifest)}; then
  ${runKubeadmInit([...(resume ? ['preflight'] : []), laterPhases])}
fi
if ${isUnprotected}; then
  ${poll(sh`${staticPodHealthCheck('etcd', api)} >/dev/null`, { seconds: settings.timeout, every: 0.25 })} ||
    ${failWithLogs('etcd did not start')}
  systemctl stop kubelet.service || exit 1
  ${stopOtherStaticPods}
  ${addProtection(etcdManifest)}
fi`;
}

// The marker file lets the next run detect an interrupted init.
function initScript(machine: Machine, settings: ClusterSettings, resume: boolean): Script {
  const isStacked = etcdTopology(settings) === 'stacked';
  const skipped = [
    ...(resume || isStacked ? ['preflight'] : []),
    ...(isStacked ? ['etcd'] : []),
    ...(settings.skipKubeProxy === true ? ['addon/kube-proxy'] : []),
  ];

  return sh`${writeTempConfig('init')}
${validateKubeadmConfig}
${writePatches(settings)}
${allowLostAndFound(settings)}
mkdir -p ${markerDir} && : >${initMarker} || exit 1
${isStacked ? bootstrapEtcd(machine, settings, resume) : sh``}
${runKubeadmInit(skipped)}
${defineKubectl(hostApiServer(machine, settings))}
${poll(sh`k get --raw /readyz >/dev/null 2>&1`, { seconds: 300, every: 0.5 })} ||
  ${failWithLogs('kubeadm init finished, but the API server is not ready')}
${removeStoredResolver(settings)}
rm -f ${initMarker}`;
}
