import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { listCertificates } from '../../kube/certificates/catalog.ts';
import { printCrashLogs } from '../../kube/control-plane/static-pod.ts';
import { restartLeftovers } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { keepAnonymousDiscoveryOff } from '../../kube/kubeadm/anonymous-discovery.ts';
import { patchesDir, writeUpgradePatches } from '../../kube/kubeadm/patches.ts';
import type { ClusterSettings } from '../../kube/kubeadm/settings.ts';
import { removeStoredResolver } from '../../kube/kubelet/resolver.ts';
import { etcdManifest, markerDir, upgradeMarker } from '../../kube/paths.ts';
import {
  type ClusterVersions,
  clusterVersionsProbe,
  configuredVersion,
  decideUpgradeStep,
  needsAddonUpgrade,
  type UpgradeStep,
} from '../../kube/upgrade/versions.ts';
import { lines, type Resource, removal, type Script, sh } from '../../lib/index.ts';
import { isAtLeast, poll } from '../../lib/internal.ts';
import { defineExcuseCreateJob, parseIgnoredChecks, printIgnoredChecks } from './create-job.ts';
import { restartTogether } from './joint-restart.ts';

/** kubeadm's waits for etcd and four pods add up to 20 minutes. A shorter timeout could interrupt its rollback. */
const upgradeTimeout = 1800;

/** The checks of kubeadm that were ignored. */
type Notes = readonly string[];

/** Upgrades the control-plane pods. Compares the running versions, because kubeadm can exit 0 on a partial upgrade. */
export function upgradedControlPlane(
  name: string,
  settings: ClusterSettings,
  api: ApiServer,
): Resource<ClusterVersions, Notes> {
  const { version } = settings;
  return {
    kind: 'kubeadm-upgrade',
    id: name,
    traits: { rewrites: listCertificates(settings).map(({ path }) => path) },
    probe: clusterVersionsProbe(api),
    diff: (running) =>
      decideUpgradeStep(name, version, running) === undefined
        ? []
        : [{ path: 'control plane', from: describeCurrentVersion(name, running), to: version }],
    async apply(host, running) {
      const step = decideUpgradeStep(name, version, running);
      const beforeRestart = lines(runKubeadm(step, settings, api, { phase: 'preflight' }), writeMarker(version));
      const isRestarted = await restartTogether(host, { name, settings, api }, running, beforeRestart);
      // kubeadm reads from the mirror pods whether this is the last node, with which it upgrades the add-ons.
      const prepare = isRestarted ? lines(awaitMirrorPods(name, version), skipEtcd) : beginAttempt(version);
      const { stdout } = await host.run(upgradeScript({ step, prepare, isChecked: isRestarted }, name, settings, api), {
        what: `kubeadm upgrade ${step}`,
        timeout: upgradeTimeout,
      });
      return parseIgnoredChecks(stdout);
    },
  };
}

/** Upgrades kube-proxy and CoreDNS once every control-plane node is upgraded. */
export function upgradedAddons(
  name: string,
  settings: ClusterSettings,
  api: ApiServer,
): Resource<ClusterVersions, Notes> {
  const { version } = settings;
  return {
    kind: 'kubeadm-addons',
    id: name,
    probe: clusterVersionsProbe(api),
    diff: (running) =>
      needsAddonUpgrade(running, version) ? [{ path: 'kube-proxy', from: running.kubeProxy, to: version }] : [],
    async apply(host) {
      const { stdout } = await host.run(upgradeScript({ step: 'apply', prepare: skipEtcd }, name, settings, api), {
        what: 'kubeadm upgrade apply',
        timeout: upgradeTimeout,
      });
      return parseIgnoredChecks(stdout);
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
 * lost connection cannot kill kubeadm with SIGPIPE. The preflight check CreateJob is retried, and finally left to
 * `excuse_create_job`.
 */
function runKubeadm(
  step: UpgradeStep,
  { version, ignorePreflightErrors }: ClusterSettings,
  api: ApiServer,
  { phase, flags = sh`` }: { readonly phase?: string; readonly flags?: Script },
): Script {
  const words = [step === 'node' ? 'node' : 'apply', ...(phase === undefined ? [] : ['phase', phase])];
  const args = step === 'node' ? words : [...words, `v${version}`, '--yes'];
  return sh`${defineExcuseCreateJob(api)}
log=/run/konverge-upgrade.log ignored=${ignorePreflightErrors.join(',')} n=0
until kubeadm upgrade ${args} --ignore-preflight-errors "$ignored" ${flags} >"$log" 2>&1 </dev/null; do
  code=$?
  n=$((n + 1))
  if ! grep -q 'ERROR CreateJob' "$log" || [ $n -gt 3 ]; then tail -n 60 "$log" >&2; exit "$code"; fi
  if [ $n = 3 ]; then
    excuse_create_job "$log" || exit "$code"
    ignored=\${ignored:+$ignored,}CreateJob
  fi
  sleep 5
done`;
}

function upgradeScript(attempt: Attempt, name: string, settings: ClusterSettings, api: ApiServer): Script {
  const flags = sh`--etcd-upgrade="$with_etcd" --patches ${patchesDir} \${skip:+--skip-phases="$skip"}`;
  const upgrade = runKubeadm(attempt.step, settings, api, { flags });
  const hasPhases = isAtLeast(settings.version, '1.32');
  const skipped = [...(attempt.isChecked === true ? ['preflight'] : []), ...(hasPhases ? ['addon/kube-proxy'] : [])];
  return sh`${pruneBackups}
${defineKubectl(api)}
${attempt.prepare}
${writeUpgradePatches(settings)}
${removeStoredResolver(settings)}
skip=${skipped.join(',')}
${attempt.step === 'node' ? upgrade : keepAnonymousDiscoveryOff(upgrade)}
${hasPhases ? upgradeKubeProxy(api) : sh``}
rm -f ${restartLeftovers} ${upgradeMarker}
tail -n 5 "$log"
${printIgnoredChecks}
${awaitMirrorPods(name, settings.version)}
${removeStoredResolver(settings)}`;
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
  { echo 'not all control-plane components are running the new version' >&2; { pods; ${printCrashLogs}; ${printMirrorPodError}; } >&2; exit 1; }`;

/** Only the kubelet's log tells why the API server has rejected a mirror pod. */
const printMirrorPodError: Script = sh`journalctl -u kubelet --since -10min -o cat 2>/dev/null | grep -i 'failed.*mirror pod' | tail -n 1`;

/**
 * Upgrades kube-proxy after the rollout of CoreDNS. While kube-proxy restarts, its node keeps the old rules, and would lose
 * DNS if all pods of CoreDNS were replaced in that time. kubeadm skips the phase until the last control-plane node. It would
 * install kube-proxy in a cluster that has none (kubeadm issue 3137).
 */
const upgradeKubeProxy = (api: ApiServer): Script => sh`
proxy=$(k -n kube-system get daemonset kube-proxy --ignore-not-found -o name) || exit 1
if [ -n "$proxy" ]; then
  # CoreDNS may be missing or slow, which is no reason to keep the old kube-proxy.
  (${defineKubectl(api, 120)}
  k -n kube-system rollout status deployment/coredns) >/dev/null 2>&1
  kubeadm upgrade node phase addon kube-proxy >>"$log" 2>&1 </dev/null || { tail -n 60 "$log" >&2; exit 1; }
fi`;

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
