import { type Resource, removal, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import {
  type ApiServer,
  type ClusterSettings,
  type ClusterVersions,
  clusterVersionsProbe,
  configuredVersion,
  decideUpgradeStep,
  defineKubectl,
  needsAddonUpgrade,
  printCrashLogs,
  type UpgradeStep,
  upgradeMarker,
} from '../../lib/kubernetes/internal.ts';
import { attemptBegins } from './attempt.ts';

/** kubeadm’s own waits for etcd and four pods add up to twenty minutes; to end it earlier would cut a way back in half. */
const longest = 1800;

/** What runs on this control plane is at the version. kubeadm’s word is not asked for: it says yes to less. */
export function controlPlaneUpgraded(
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
        : [{ path: 'control plane', from: ranHere(name, running), to: version }],
    async apply(host, running) {
      const step = decideUpgradeStep(name, version, running);
      await host.run(upgradeScript(step, name, settings, api), { what: `kubeadm upgrade ${step}`, timeout: longest });
    },
  };
}

/** kube-proxy and CoreDNS are at the version, once every control plane is. */
export function addonsUpgraded(name: string, settings: ClusterSettings, api: ApiServer): Resource<ClusterVersions> {
  const { version } = settings;
  return {
    kind: 'kubeadm-addons',
    id: name,
    probe: clusterVersionsProbe(api),
    diff: (running) =>
      needsAddonUpgrade(running, version) ? [{ path: 'kube-proxy', from: running.kubeProxy, to: version }] : [],
    async apply(host) {
      await host.run(upgradeScript('addons', name, settings, api), { what: 'kubeadm upgrade apply', timeout: longest });
    },
  };
}

function ranHere(name: string, running: ClusterVersions): string {
  const own = running.components.filter((component) => component.host === name).map((component) => component.version);
  const versions = [...new Set([running.api, ...own])];
  if (versions.every((each) => each === running.unfinished)) return `${running.api}, broken off`;
  const recorded = configuredVersion(running);
  return versions.length === 1 && versions[0] !== recorded && recorded !== undefined
    ? `${versions[0]}, noted as ${recorded}`
    : versions.join(' and ');
}

/**
 * What kubeadm prints goes to a file: if the connection dies, it must not be killed by a closed pipe. Before it begins it runs a
 * Job and gives it 15 s; where images or the network are slow that is too short, and says nothing of the cluster.
 */
function upgradeScript(step: UpgradeStep | 'addons', name: string, settings: ClusterSettings, api: ApiServer): Script {
  const { version, ignorePreflightErrors } = settings;
  const words = step === 'node' ? ['node'] : ['apply', `v${version}`, '--yes'];
  return sh`${oldCopiesRemoved}
${step === 'addons' ? sh`with_etcd=false` : attemptBegins(version)}
log=/run/konverge-upgrade.log
upgrade() { kubeadm upgrade ${words} --ignore-preflight-errors "$1" --etcd-upgrade="$with_etcd" >"$log" 2>&1 </dev/null; }
ignored=${ignorePreflightErrors.join(',')}
n=0
until upgrade "$ignored"; do
  code=$?
  n=$((n + 1))
  if ! grep -q 'ERROR CreateJob' "$log" || [ $n -gt 3 ]; then tail -n 60 "$log" >&2; exit $code; fi
  [ $n -lt 3 ] || ignored=\${ignored:+$ignored,}CreateJob
  sleep 5
done
rm -f ${upgradeMarker}
tail -n 5 "$log"
${defineKubectl(api)}
pods() { k -n kube-system get pods -l tier=control-plane --field-selector spec.nodeName=${name} -o ${imagesTemplate} 2>/dev/null; }
n=0
until [ "$(pods | grep -c ${`:v${version}$`})" -ge 3 ] && k get --raw /readyz >/dev/null 2>&1; do
  n=$((n + 1)); [ $n -lt ${scaledTimeout(60)} ] || { echo 'kubeadm is done, but not every part of the control plane is there' >&2; { pods; ${printCrashLogs}; } >&2; exit 1; }
  sleep 2
done`;
}

const imagesTemplate = 'jsonpath={range .items[*]}{.spec.containers[0].image}{"\\n"}{end}';

/** At each attempt kubeadm copies all data of etcd to /etc/kubernetes/tmp, and never removes one. The newest stays. */
const oldCopiesRemoved: Script = sh`${removal}
for kind in etcd manifests; do
  ls -1dt /etc/kubernetes/tmp/kubeadm-backup-$kind-* 2>/dev/null | tail -n +2 | while read -r old; do remove_tree "$old"; done
done`;
