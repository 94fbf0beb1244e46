import { dirname } from 'node:path';
import { type ApiServer, kubectlAsKubelet } from '../../kube/api/kubectl.ts';
import { printNode } from '../../kube/api/nodes.ts';
import { staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { uncordonedNode } from '../../kube/drain/cordon.ts';
import { localUnit } from '../../kube/endpoint/local-haproxy.ts';
import { memberMarker } from '../../kube/etcd/external/paths.ts';
import { etcdManifest, kubeletConf, patchMarker, upgradeMarker } from '../../kube/paths.ts';
import { type AnyResource, command, type Probe, type Script, sh, waitFor } from '../../lib/index.ts';
import { named, readBoot } from '../../lib/internal.ts';

/** A command that the role reverts, so it does not count as a change. */
export const temporary = (id: string, options: Parameters<typeof command>[1]): AnyResource => ({
  ...command(id, options),
  effect: 'temporary',
});

const podFields = [
  '{.metadata.namespace}/{.metadata.name}',
  '{.metadata.ownerReferences[0].kind}',
  '{.status.conditions[?(@.type=="Ready")].status}',
  '{.status.containerStatuses[*].containerID}',
].join('|');

const listPods = (name: string): Script =>
  sh`${kubectlAsKubelet} get pods --all-namespaces --field-selector spec.nodeName=${name} -o ${`jsonpath={range .items[*]}${podFields}{"\\n"}{end}`}`;

/** Writes the marker. `node` is the name of the host's Node, if it has one. */
export const patchStarted = (node: string | undefined): AnyResource =>
  temporary('record the start of the patch', {
    unless: sh`[ -e ${patchMarker} ]`,
    run: sh`${readBoot}
pods=$(${node === undefined ? sh`:` : listPods(node)}) || exit 1
mkdir -p ${dirname(patchMarker)} && printf '%s\n' "$boot" "$pods" >${patchMarker}.new || exit 1
sync -d ${patchMarker}.new && mv -f ${patchMarker}.new ${patchMarker}`,
  });

export const patchFinished: AnyResource = temporary('record the end of the patch', {
  unless: sh`[ ! -e ${patchMarker} ]`,
  run: sh`rm -f ${patchMarker}`,
});

/**
 * Waits until the Node is Ready, and its static and DaemonSet pods too, unless they were not before the patch. After a
 * quick reboot, the API still reports the old containers as Ready, so their IDs must have changed.
 */
export function waitForNode(name: string): AnyResource {
  return waitFor(`Node ${name} and its pods are Ready`, {
    until: sh`${readBoot}
read -r first_boot <${patchMarker}
pods=$(${listPods(name)}) || exit 1
code=0
while IFS='|' read -r pod owner ready containers; do
  case $owner in DaemonSet | Node) ;; *) continue ;; esac
  if grep -qF -e "$pod|$owner|False|" -e "$pod|$owner||" ${patchMarker}; then continue; fi
  if [ "$ready" != True ]; then echo "$pod is not Ready"; code=1
  elif [ "$boot" != "$first_boot" ] && grep -qxF "$pod|$owner|True|$containers" ${patchMarker}; then
    echo "$pod has not started since the reboot"; code=1
  fi
done <<END
$pods
END
[ $code -eq 0 ] || exit 1
node=$(${printNode(name, { kubectl: kubectlAsKubelet })}) || exit 1
case $node in ${name}'|True|'*) ;; *) echo "the Node is not Ready"; exit 1 ;; esac`,
    seconds: 300,
    every: 2,
    fix: `check \`journalctl -b -u containerd -u kubelet\` on ${name} and \`kubectl describe\` on the listed pods, then run again to resume`,
  });
}

/** The package restarts only haproxy.service. A reload runs the new program, and keeps the connections. */
export const localHaproxyReloaded: AnyResource = temporary(`reload ${localUnit} after an update`, {
  unless: sh`pid=$(systemctl show --value -p MainPID ${localUnit})
case $(readlink "/proc/$pid/exe") in *' (deleted)') exit 1 ;; esac`,
  // systemctl returns once it has sent the signal.
  run: sh`systemctl reload ${localUnit} && sleep 2`,
});

/** The reason in the cordon annotation. */
export const cordonReason = 'patch';

/** Removes only the cordon of a patch: a Node that an unfinished upgrade or removal has drained must stay empty. */
export function uncordonedAfterPatch(name: string, api: ApiServer): AnyResource {
  const resource = uncordonedNode(name, api);
  const own: typeof resource = {
    ...resource,
    diff(state, prior) {
      if (state.lease?.startsWith(`${cordonReason};`) === true) return resource.diff(state, prior);
      return prior.check === true && !state.unschedulable ? [{ path: 'uncordon' }] : [];
    },
  };
  return own;
}

export type EtcdKind = 'stacked' | 'external';

/** What runs on a host. One that has not joined the cluster yet has none of it. */
export interface HostState {
  readonly isNode: boolean;
  readonly hasApiServer: boolean;
  readonly etcd: EtcdKind | undefined;
  readonly isPatchUnfinished: boolean;
  readonly isUpgradeUnfinished: boolean;
}

const apiServerManifest = staticPodManifestPath('kube-apiserver');

export const hostStateProbe: Probe<HostState> = {
  script: named(
    'patch-state',
    sh`for path in ${[kubeletConf, apiServerManifest, etcdManifest, memberMarker, patchMarker, upgradeMarker]}; do
  [ ! -e "$path" ] || echo "$path"
done`,
  ),
  parse(out) {
    const paths = new Set(out.toString('utf8').split('\n'));
    const external = paths.has(memberMarker) ? 'external' : undefined;
    return {
      isNode: paths.has(kubeletConf),
      hasApiServer: paths.has(apiServerManifest),
      etcd: paths.has(etcdManifest) ? 'stacked' : external,
      isPatchUnfinished: paths.has(patchMarker),
      isUpgradeUnfinished: paths.has(upgradeMarker),
    };
  },
};
