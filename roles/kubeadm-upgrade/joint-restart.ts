import { parseDocument, stringify } from 'yaml';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { runRestart } from '../../kube/control-plane/restart-outcome.ts';
import { listStaticPods, type StaticPod } from '../../kube/control-plane/static-pod.ts';
import { restartStaticPods, stagedManifestPath } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { parseEtcdManifestVersion } from '../../kube/etcd/versions.ts';
import { writeTempConfig } from '../../kube/kubeadm/config.ts';
import { withPodPatches } from '../../kube/kubeadm/patches.ts';
import { type ClusterSettings, etcdTopology } from '../../kube/kubeadm/settings.ts';
import { criSocket, etcdManifest } from '../../kube/paths.ts';
import type { ClusterVersions } from '../../kube/upgrade/versions.ts';
import { lines, type Script, sh, type Writer } from '../../lib/index.ts';
import { isAtLeast, minorVersion, sections } from '../../lib/internal.ts';

/**
 * kubeadm restarts the four static pods one after the other, and waits for each through an API server that the restart
 * has just disrupted. konverge restarts them together, with kubeadm's manifests, after kubeadm's preflight checks, and
 * with kubeadm's rules for a rollback. `kubeadm upgrade` then finds them up to date, and does everything else.
 */

/** Returns the input from which kubeadm generates the same manifests as `kubeadm upgrade`: `stored`, at the new version. */
export function buildUpgradeConfig(stored: string, name: string, settings: ClusterSettings, api: ApiServer): string {
  const cluster = parseDocument(stored, { version: '1.1' });
  cluster.set('kubernetesVersion', `v${settings.version}`);
  const init = {
    apiVersion: cluster.get('apiVersion'),
    kind: 'InitConfiguration',
    localAPIEndpoint: { advertiseAddress: api.address, bindPort: api.port },
    nodeRegistration: { name, criSocket },
  };
  return `${stringify(init, { version: '1.1' })}---\n${cluster.toString({ lineWidth: 0 })}`;
}

/** Stages the new manifests. The parser returns how the version of stacked etcd changes. */
function stageManifests(pods: readonly StaticPod[], writePatches: Script) {
  const ifStacked = (script: Script): Script => (pods.includes('etcd') ? script : sh``);
  const scripts = {
    stage: sh`${writeTempConfig('upgrade')}
umask 077
${writePatches}
generate() { KUBEADM_INIT_DRYRUN_DIR="$d" kubeadm init phase "$@" --dry-run --config "$d/config.yaml" >/dev/null </dev/null; }
generate control-plane all ${ifStacked(sh`&& generate etcd local`)} || exit 1
${lines(...pods.map((pod) => sh`find "$d" -name ${`${pod}.yaml`} -exec cat {} + >${stagedManifestPath(pod)} || exit 1`))}`,
    current: ifStacked(sh`cat ${etcdManifest} || exit`),
    next: ifStacked(sh`cat ${stagedManifestPath('etcd')}`),
  };
  return sections('stage-manifests', scripts, (output) => classifyEtcdChange(output('current'), output('next')));
}

/** Returns how the version of etcd changes, or undefined if it is unknown or goes down. kubeadm handles those cases. */
function classifyEtcdChange(currentManifest: string, newManifest: string): 'patch' | 'minor' | undefined {
  const [from, to] = [currentManifest, newManifest].map(parseEtcdManifestVersion);
  if (from === undefined || to === undefined || !isAtLeast(to, from)) return undefined;
  return minorVersion(from) === minorVersion(to) ? 'patch' : 'minor';
}

interface Target {
  readonly name: string;
  readonly settings: ClusterSettings;
  readonly api: ApiServer;
}

/**
 * Renews the certificates and restarts the static pods together. `prepare` runs before the first change. Returns false
 * if the pods are left to kubeadm.
 */
export async function restartTogether(
  host: Writer,
  { name, settings, api }: Target,
  running: ClusterVersions,
  prepare: Script,
): Promise<boolean> {
  // Before 1.32, kubeadm cannot run its preflight checks on their own.
  if (running.api === settings.version || !isAtLeast(settings.version, '1.32')) return false;
  const isStacked = etcdTopology(settings) === 'stacked';
  const pods = listStaticPods(settings);
  const stdin = buildUpgradeConfig(running.configuration, name, settings, api);
  const patched = withPodPatches(stdin, settings);
  const staging = stageManifests(pods, patched.prepare);
  const { stdout } = await host.run(staging.script, {
    stdin: patched.config,
    what: 'generate the static pod manifests',
  });
  const etcdChange = staging.parse(stdout);
  if (isStacked && etcdChange === undefined) {
    await host.run(sh`rm -f ${pods.map(stagedManifestPath)}`, { what: 'remove the generated manifests' });
    return false;
  }
  // When its last member has the next minor version, etcd converts its data.
  const irreversible = etcdChange === 'minor' ? 'etcd' : undefined;
  const script = sh`${writeTempConfig('upgrade')}
trap '' HUP PIPE
${prepare}
kubeadm certs renew all --config "$d/config.yaml" >/dev/null </dev/null || exit 1
${restartStaticPods(pods, api, irreversible)}`;
  await runRestart(host, script, {
    pods,
    irreversible,
    stdin,
    what: `restart the control plane at ${settings.version}`,
    timeout: 900,
  });
  return true;
}
