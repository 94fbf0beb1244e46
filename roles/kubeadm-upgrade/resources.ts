import { parseDocument, stringify } from 'yaml';
import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { listStaticPods, printCrashLogs, type StaticPod } from '../../kube/control-plane/static-pod.ts';
import {
  restartLeftovers,
  restartStaticPods,
  stagedManifestPath,
} from '../../kube/control-plane/static-pod-lifecycle.ts';
import { parseEtcdManifestVersion } from '../../kube/etcd/versions.ts';
import { patchesDir, writeKubeletPatch, writeTempConfig } from '../../kube/kubeadm/config.ts';
import { type ClusterSettings, etcdTopology } from '../../kube/kubeadm/settings.ts';
import { criSocket, etcdManifest, markerDir, upgradeMarker } from '../../kube/paths.ts';
import {
  type ClusterVersions,
  clusterVersionsProbe,
  configuredVersion,
  decideUpgradeStep,
  needsAddonUpgrade,
  type UpgradeStep,
} from '../../kube/upgrade/versions.ts';
import { lines, type Resource, removal, type Script, sh, type Writer } from '../../lib/index.ts';
import { isAtLeast, minorVersion, poll, sections } from '../../lib/internal.ts';

/** kubeadm's waits for etcd and four pods add up to 20 minutes. A shorter timeout could interrupt its rollback. */
const upgradeTimeout = 1800;

/** Upgrades the control-plane pods. Compares the running versions, because kubeadm can exit 0 on a partial upgrade. */
export function upgradedControlPlane(
  name: string,
  settings: ClusterSettings,
  api: ApiServer,
): Resource<ClusterVersions> {
  const { version } = settings;
  return {
    kind: 'kubeadm-upgrade',
    id: name,
    probe: clusterVersionsProbe(api),
    diff: (running) =>
      decideUpgradeStep(name, version, running) === undefined
        ? []
        : [{ path: 'control plane', from: describeCurrentVersion(name, running), to: version }],
    async apply(host, running) {
      const step = decideUpgradeStep(name, version, running);
      const beforeRestart = lines(runKubeadm(step, settings, { phase: 'preflight' }), writeMarker(version));
      const isRestarted = await restartTogether(host, { name, settings, api }, running, beforeRestart);
      // kubeadm reads from the mirror pods whether this is the last node, with which it upgrades the add-ons.
      const prepare = isRestarted ? lines(awaitMirrorPods(name, version), skipEtcd) : beginAttempt(version);
      await host.run(upgradeScript({ step, prepare, isChecked: isRestarted }, name, settings, api), {
        what: `kubeadm upgrade ${step}`,
        timeout: upgradeTimeout,
      });
    },
  };
}

/** Upgrades kube-proxy and CoreDNS once every control-plane node is upgraded. */
export function upgradedAddons(name: string, settings: ClusterSettings, api: ApiServer): Resource<ClusterVersions> {
  const { version } = settings;
  return {
    kind: 'kubeadm-addons',
    id: name,
    probe: clusterVersionsProbe(api),
    diff: (running) =>
      needsAddonUpgrade(running, version) ? [{ path: 'kube-proxy', from: running.kubeProxy, to: version }] : [],
    async apply(host) {
      await host.run(upgradeScript({ step: 'apply', prepare: skipEtcd }, name, settings, api), {
        what: 'kubeadm upgrade apply',
        timeout: upgradeTimeout,
      });
    },
  };
}

function describeCurrentVersion(name: string, running: ClusterVersions): string {
  const local = running.components.filter((component) => component.host === name).map((component) => component.version);
  const versions = [...new Set([running.api, ...local])];
  if (versions.every((version) => version === running.unfinished)) return `${running.api} (upgrade interrupted)`;
  const configured = configuredVersion(running);
  return versions.length === 1 && versions[0] !== configured && configured !== undefined
    ? `${versions[0]} (kubeadm-config has ${configured})`
    : versions.join(' and ');
}

interface Attempt {
  readonly step: UpgradeStep;
  /** Runs first, and sets `$with_etcd`. */
  readonly prepare: Script;
  /** Whether kubeadm's preflight checks have run. */
  readonly isChecked?: boolean;
}

const skipEtcd: Script = sh`with_etcd=false`;

/**
 * Runs `kubeadm upgrade`, or one of its phases, and exits if that fails. The output goes to the file `$log`, so that a
 * lost connection cannot kill kubeadm with SIGPIPE. The preflight check CreateJob allows 15 s, which slow image pulls can
 * exceed in a healthy cluster, so it is retried and finally ignored.
 */
function runKubeadm(
  step: UpgradeStep,
  { version, ignorePreflightErrors }: ClusterSettings,
  { phase, flags = sh`` }: { readonly phase?: string; readonly flags?: Script },
): Script {
  const words = [step === 'node' ? 'node' : 'apply', ...(phase === undefined ? [] : ['phase', phase])];
  const args = step === 'node' ? words : [...words, `v${version}`, '--yes'];
  return sh`log=/run/konverge-upgrade.log ignored=${ignorePreflightErrors.join(',')} n=0
until kubeadm upgrade ${args} --ignore-preflight-errors "$ignored" ${flags} >"$log" 2>&1 </dev/null; do
  code=$?
  n=$((n + 1))
  if ! grep -q 'ERROR CreateJob' "$log" || [ $n -gt 3 ]; then tail -n 60 "$log" >&2; exit "$code"; fi
  [ $n -lt 3 ] || ignored=\${ignored:+$ignored,}CreateJob
  sleep 5
done`;
}

function upgradeScript(attempt: Attempt, name: string, settings: ClusterSettings, api: ApiServer): Script {
  const flags = sh`--etcd-upgrade="$with_etcd" --patches ${patchesDir} \${skip:+--skip-phases="$skip"}`;
  return sh`${pruneBackups}
${defineKubectl(api)}
${attempt.prepare}
${writeKubeletPatch(settings)}
skip=${attempt.isChecked === true ? 'preflight' : ''}
${skipMissingKubeProxy(settings.version)}
${runKubeadm(attempt.step, settings, { flags })}
rm -f ${restartLeftovers} ${upgradeMarker}
tail -n 5 "$log"
${awaitMirrorPods(name, settings.version)}`;
}

/**
 * Waits until the API server is ready and the node's mirror pods have the new version. The kubelet replaces a mirror pod
 * only when it syncs the pod, which can be a minute after the API server is back. Changing the mirror pod causes a sync.
 */
const awaitMirrorPods = (name: string, version: string): Script => sh`
on_pods() { k -n kube-system "$@" -l tier=control-plane --field-selector spec.nodeName=${name}; }
pods() { on_pods get pods -o ${imagesTemplate}; }
are_upgraded() { [ "$(pods 2>/dev/null | grep -c ${`:v${version}$`})" -ge 3 ] && k get --raw /readyz >/dev/null 2>&1; }
request_sync() { [ $((n % 5)) != 0 ] || on_pods annotate pods --overwrite "konverge/sync=$n" >/dev/null 2>&1; n=$((n + 1)); }
n=0
${poll(sh`are_upgraded || { request_sync; false; }`, { seconds: 600 })} ||
  { echo 'not all control-plane components are running the new version' >&2; { pods; ${printCrashLogs}; } >&2; exit 1; }`;

/** Adds to `$skip`. Since 1.32, kubeadm would install kube-proxy in a cluster that has none (kubeadm issue 3137). */
const skipMissingKubeProxy = (version: string): Script =>
  isAtLeast(version, '1.32')
    ? sh`proxy=$(k -n kube-system get daemonset kube-proxy --ignore-not-found -o name) || exit 1
[ -n "$proxy" ] || skip=\${skip:+$skip,}addon/kube-proxy`
    : sh``;

const imagesTemplate = 'jsonpath={range .items[*]}{.spec.containers[0].image}{"\\n"}{end}';

/** Keeps only the newest backup: kubeadm copies the etcd data on every attempt and never deletes the copies. */
const pruneBackups: Script = sh`${removal}
for kind in etcd manifests; do
  ls -1dt /etc/kubernetes/tmp/kubeadm-backup-$kind-* 2>/dev/null | tail -n +2 | while read -r old; do remove_tree "$old"; done
done`;

const writeMarker = (version: string): Script =>
  sh`[ "$(cat ${upgradeMarker} 2>/dev/null)" = ${version} ] || { mkdir -p ${markerDir} && echo ${version} >${upgradeMarker} && sync -d ${upgradeMarker}; } || exit 1`;

/**
 * Writes the upgrade marker and sets `$with_etcd` for kubeadm's --etcd-upgrade. It is false if an earlier attempt at
 * this version already installed the new etcd manifest, and so renewed etcd's certificates. Otherwise kubeadm would
 * restart etcd on every attempt; the kubelet treats that as a crash and doubles its back-off until kubeadm times out. A
 * manifest that was rolled back keeps its old modification time.
 */
export const beginAttempt = (version: string): Script => sh`
${writeMarker(version)}
with_etcd=true
if [ ${etcdManifest} -nt ${upgradeMarker} ]; then
  tag=$(kubeadm config images list --kubernetes-version ${`v${version}`} 2>/dev/null | sed -n 's|.*/etcd:||p')
  [ -z "$tag" ] || [ "$tag" != "$(sed -n 's|^ *image: .*/etcd:||p' ${etcdManifest})" ] || with_etcd=false
fi`;

/**
 * kubeadm restarts the four static pods one after the other, and waits for each through an API server that the restart
 * has just disrupted. konverge restarts them together, with kubeadm's manifests, after kubeadm's preflight checks, and
 * with kubeadm's rules for a rollback. `kubeadm upgrade` then finds them up to date, and does everything else.
 */

/** Returns the input from which kubeadm generates the same manifests as `kubeadm upgrade`: `stored`, at the new version. */
function buildUpgradeConfig(stored: string, name: string, settings: ClusterSettings, api: ApiServer): string {
  const cluster = parseDocument(stored, { version: '1.1' });
  cluster.set('kubernetesVersion', `v${settings.version}`);
  const init = {
    apiVersion: cluster.get('apiVersion'),
    kind: 'InitConfiguration',
    localAPIEndpoint: { advertiseAddress: api.address, bindPort: api.port },
    nodeRegistration: { name, criSocket: settings.criSocket ?? criSocket },
  };
  return `${stringify(init, { version: '1.1' })}---\n${cluster.toString({ lineWidth: 0 })}`;
}

/** Stages the new manifests. The parser returns how the version of stacked etcd changes. */
function stageManifests(pods: readonly StaticPod[]) {
  const ifStacked = (script: Script): Script => (pods.includes('etcd') ? script : sh``);
  const scripts = {
    stage: sh`${writeTempConfig('upgrade')}
umask 077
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
async function restartTogether(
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
  const staging = stageManifests(pods);
  const { stdout } = await host.run(staging.script, { stdin, what: 'generate the static pod manifests' });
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
  await host.run(script, { stdin, what: `restart the control plane at ${settings.version}`, timeout: 900 });
  return true;
}
