import { type HostView, lines, type Resource, type Script, sh, waitFor } from '../../lib/index.ts';
import { shellFile } from '../../lib/internal.ts';
import { printKubeletState } from '../control-plane/static-pod.ts';
import { withDiagnosis } from '../diagnosis/host-wait.ts';
import { apiServerPrograms } from '../diagnosis/observe-host.ts';
import { defineStackedEtcdctl } from '../etcd/etcdctl.ts';
import { etcdPeerUrl } from '../etcd/members.ts';
import { crdReference, kubeList } from '../manifests/kube-object.ts';
import { withExplanation, withLogs } from './explain.ts';
import { type ApiServer, defineKubectl, kubectlAsKubelet, type NamedApiServer } from './kubectl.ts';
import { jsonpathRows, type Listing, readRows, withSharedListingProbe } from './listing.ts';
import { nodeListing, printNode, printNodeIfExists } from './nodes.ts';
import { waitOnSharedHost } from './shared-wait.ts';
import { rolledPastDownNodes } from './stalled-rollout.ts';

/** Waits until the API server of a control-plane node is ready, bypassing the load balancer. */
export function waitForApiServer(name: string, server: ApiServer): Resource<unknown> {
  return withDiagnosis({ programs: apiServerPrograms, api: server, seconds: 180 }, (seconds) =>
    confirmedAfterPause(
      waitFor(`the API server of ${name} is ready`, {
        until: sh`${defineKubectl(server)}
k get --raw /readyz >/dev/null`,
        seconds,
        fix: 'run `npx konverge status`, which names the cause and its repair',
      }),
    ),
  );
}

/** Just as an API server recovers from an outage of etcd, the kubelet may restart it for its failed liveness probes. */
const confirmedAfterPause = <State>(wait: Resource<State>): Resource<State> => ({
  ...wait,
  async apply(host, state, prior) {
    await wait.apply(host, state, prior);
    await host.run(sh`sleep 2`, { what: `wait for ${wait.id}` });
    await wait.apply(host, state, prior);
  },
});

/**
 * Waits until `host` is a voting etcd member, all members are healthy (a NOSPACE alarm is tolerated) and they agree on
 * a leader. `etcdctl` defines the shell function `e`; `log` is the command that shows the member's log.
 */
export function waitForEtcdMember(host: HostView, etcdctl: Script, log: string): Resource<unknown> {
  const until = sh`${etcdctl}
list=$(e member list) || { echo "cannot list the etcd members"; exit 1; }
case $list in *${etcdPeerUrl(host.address)}*) ;; *) echo "no member at ${etcdPeerUrl(host.address)}"; exit 1 ;; esac
waiting=$(printf '%s\n' "$list" | grep -v ', started, .*, false$') && { echo "not a voting member yet: $waiting"; exit 1; }
if ! health=$(e endpoint health --cluster 2>&1); then
  # etcd rejects writes under a NOSPACE alarm, but its members are otherwise healthy.
  errors=$(printf '%s\n' "$health" | grep -v -e ' is healthy' -e 'Active Alarm(s): \(NOSPACE *\)*$' -e '^Error: unhealthy cluster$')
  [ -n "$health" ] && [ -z "$errors" ] || { printf '%s\n' "$health"; exit 1; }
fi
leaders=$(e endpoint status --cluster -w json | grep -o '"leader":[0-9]*' | sort -u)
[ "$(printf '%s\n' "$leaders" | grep -c .)" -eq 1 ] || { echo "no agreement on a leader: $leaders"; exit 1; }`;
  const fix = `check \`${log}\`, then run again to resume`;
  return withDiagnosis({ programs: ['etcd'], seconds: 180 }, (seconds) =>
    waitFor(`etcd is healthy with member ${host.name}`, { until, seconds, fix }),
  );
}

/** `waitForEtcdMember` for a stacked member, queried through the control-plane node `via`. */
export function waitForStackedEtcd(host: HostView, via: NamedApiServer): Resource<unknown> {
  const pod = `etcd-${host.name}`;
  const wait = waitForEtcdMember(host, defineStackedEtcdctl(via), `kubectl -n kube-system logs ${pod}`);
  // The member may be on another host than the wait.
  const printPodLog = sh`${defineKubectl(via)}
k -n kube-system logs ${pod} --tail=5 --prefix`;
  return withLogs(
    withExplanation(wait, via, () => ({ namespace: 'kube-system', names: [pod] })),
    printPodLog,
  );
}

/** Waits until the host's Node is registered with its inventory address. It becomes Ready later, with the network. */
export function waitForNodeRegistered(host: HostView): Resource<unknown> {
  const wait = withDiagnosis({ programs: ['containerd', 'kubelet'], seconds: 120 }, (seconds) =>
    waitFor(`Node ${host.name} is registered as ${host.address}`, {
      until: sh`node=$(${printNode(host.name, { kubectl: kubectlAsKubelet })}) || exit 1
case $node in *'|${host.address} '* | *'|${host.address}|'*) ;; *) echo "name, ready, address, version: $node"; exit 1 ;; esac`,
      seconds,
      fix: `on ${host.name}, check \`journalctl -u kubelet\` and --node-ip in /var/lib/kubelet/kubeadm-flags.env`,
    }),
  );
  return withLogs(wait, printKubeletState);
}

/** Waits until the API server notices that the old kubelet of a rebuilt host is gone. Runs on `via`. */
export function waitForNodeNotReady(name: string, via: NamedApiServer): Resource<unknown> {
  return waitOnSharedHost(`the old Node ${name} is no longer Ready`, {
    until: sh`${defineKubectl(via)}
node=$(${printNodeIfExists(name)}) || exit 1
case $node in *'|True|'*) echo "the Node is still Ready: $node"; exit 1 ;; esac`,
    seconds: 120,
    fix: `find the other machine whose kubelet reports as ${name}, or delete the Node`,
  });
}

const establishedTemplate = `jsonpath={range .items[*]}{.metadata.name}={.status.conditions[?(@.type=="Established")].status} {end}`;

/**
 * Waits until the API serves these CustomResourceDefinitions. They are passed as a List on stdin, because kubectl
 * throttles itself for seconds when given names as arguments, as does `kubectl wait`.
 * @example
 * ```ts
 * await ensure(waitForCrds(['certificates.cert-manager.io'], { address: host.address, port: 6443 }));
 * ```
 */
export function waitForCrds(names: readonly string[], api: ApiServer): Resource<unknown> {
  return waitFor('the CRDs are established', {
    until: sh`${defineKubectl(api)}
if ( ${checkDiscovery(names, api)}
); then exit 0; fi
states=$(printf %s ${JSON.stringify(kubeList(names.map(crdReference)))} | k get --ignore-not-found -o ${establishedTemplate} -f -) || exit 1
pending=
for name in ${names}; do
  case " $states" in *" $name=True "*) ;; *) pending="$pending $name" ;; esac
done
[ -z "$pending" ] || { echo "not established yet:$pending"; exit 1; }`,
    seconds: 60,
    fix: 'run `kubectl describe crd` on the CRDs listed in the output',
  });
}

/**
 * Exits 0 if API discovery lists each `plural.group` in the preferred version of its group, as it does for established
 * CRDs. This transfers a few lines, whereas kubectl fetches every CRD with its full schema.
 */
const checkDiscovery = (names: readonly string[], { address, port }: ApiServer): Script => sh`group=
for name in ${names}; do
  if [ "\${name#*.}" != "$group" ]; then
    group=\${name#*.} apis=${`https://${address}:${port}/apis`}
    served=$(peek "$apis/$group?pretty=false") || exit 1
    served=\${served#*'"preferredVersion":{"groupVersion":"'}
    served=$(peek "$apis/\${served%%'"'*}?pretty=false") || exit 1
  fi
  case $served in *'"name":"'"\${name%%.*}"'"'*) ;; *) exit 1 ;; esac
done`;

type Rollout = {
  /** What the operator can do after a timeout, in the imperative mood. */
  readonly fix: string;
  readonly namespace: string;
  /** At least one workload, such as `daemonset/calico-node`. */
  readonly workloads: readonly string[];
  readonly seconds: number;
  /**
   * Lists the hosts that have failed in this run. If it is set, the pods of Nodes that are down need not be ready, and
   * the rolling update of a DaemonSet is continued past those Nodes.
   */
  readonly failedHosts?: Iterable<string>;
  /** With `failedHosts`: any Node but these counts as down while it is not Ready. Default: all Nodes. */
  readonly hosts?: readonly string[];
};

const readyCondition = '.status.conditions[?(@.type=="Ready")]';
const readinessRows = jsonpathRows(
  'Node',
  `{.metadata.name}: Ready={${readyCondition}.status} {${readyCondition}.reason}`,
);

/** grep patterns for the `readinessRows` of Nodes that are down: their kubelet is silent, or their host has failed. */
const matchDownNodes = (failedHosts: Iterable<string>): readonly string[] =>
  [': Ready=Unknown ', ...[...failedHosts].map((name) => `^${name}: Ready=False `)].flatMap((pattern) => [
    '-e',
    pattern,
  ]);

const markOthersDown = '$2 ~ /^Ready=/ && $2 != "Ready=True" && !index(own, " " $1 " ") { $2 = "Ready=Unknown " } 1';

/** `readRows`, after which the Nodes other than `hosts` match `matchDownNodes` unless they are Ready. */
function readOwnRows(listing: Listing, hosts: readonly string[] = []): Script {
  if (hosts.length === 0) return readRows(listing);
  return sh`${readRows(listing)}
rows=$(printf '%s\n' "$rows" | awk -v own=${` ${hosts.join(': ')}: `} ${markOthersDown})`;
}

/** The fields of a row in rollout.sh. DaemonSets and Deployments use different names; only one of each pair is set. */
const replicaFields = [
  '{.kind}/{.metadata.name}',
  '{.metadata.generation}',
  '{.status.observedGeneration}',
  '{.spec.replicas}{.status.desiredNumberScheduled}',
  '{.status.updatedReplicas}{.status.updatedNumberScheduled}',
  '{.status.availableReplicas}{.status.numberAvailable}',
  '{.status.replicas}',
].join(',');

const defineCheckRollouts = shellFile(new URL('./rollout.sh', import.meta.url));

/**
 * Waits until the latest generation of each workload is observed and all its pods are updated and available.
 * `seconds` counts from the last progress.
 * @example
 * ```ts
 * const rollout = { namespace: 'shop', workloads: ['deployment/web'], seconds: 300, fix: 'read the logs of its pods' };
 * await ensure(waitForRollout(rollout, { address: host.address, port: 6443 }));
 * ```
 */
export function waitForRollout(rollout: Rollout, api: ApiServer): Resource<unknown> {
  const { namespace, workloads, seconds, failedHosts, hosts } = rollout;
  const qualifiedNames = workloads.map((workload) =>
    workload.replace(/^[^/]*/, (kind) => (kind === 'daemonset' ? 'DaemonSet' : 'Deployment')),
  );
  const rows = jsonpathRows('DaemonSet', replicaFields) + jsonpathRows('Deployment', replicaFields);
  const kinds = ['daemonsets', 'deployments'];
  const listing =
    failedHosts === undefined
      ? { api, namespace, kinds, rows }
      : { api, namespace, kinds: [...kinds, 'nodes'], rows: rows + readinessRows };
  const until = sh`${readOwnRows(listing, hosts)}
down=${failedHosts === undefined ? sh`0` : sh`$(printf '%s\n' "$rows" | grep -c ${matchDownNodes(failedHosts)})`}
${defineCheckRollouts()}
check_rollouts "$rows" "$down" ${namespace} ${qualifiedNames}`;
  const id = `${workloads.join(', ')} ${workloads.length > 1 ? 'are' : 'is'} rolled out`;
  const names = workloads.map((workload) => workload.replace(/^[^/]*\//, ''));
  const wait = withExplanation(waitWithProgress(id, { until, seconds, fix: rollout.fix }), api, () => ({
    namespace,
    names,
  }));
  const daemonSets = names.filter((name) => workloads.includes(`daemonset/${name}`));
  if (failedHosts === undefined || daemonSets.length === 0) return withSharedListingProbe(listing, wait);
  const rolled = rolledPastDownNodes({ namespace, names: daemonSets, seconds }, api);
  return withSharedListingProbe(listing, {
    ...wait,
    async apply(host, state, prior) {
      // If the API does not answer, the output is empty and the wait reports it.
      const { stdout } = await host.run(rolled.probe.script, { what: 'list the outdated pods', okCodes: [0, 1] });
      await rolled.apply(host, rolled.probe.parse(stdout), prior);
      await wait.apply(host, state, prior);
    },
  });
}

/**
 * Waits until every registered Node is Ready, which requires the network plugin. With `failedHosts`, it skips
 * the Nodes that are down, and any that are not among `hosts`.
 * `seconds` counts from the last progress.
 * @example
 * ```ts
 * await ensure(waitForNodesReady(300, { address: host.address, port: 6443 }));
 * ```
 */
export function waitForNodesReady(
  seconds: number,
  api: ApiServer,
  failedHosts?: Iterable<string>,
  hosts?: readonly string[],
): Resource<unknown> {
  const listing = nodeListing(api, readinessRows);
  const until = sh`${readOwnRows(listing, hosts)}
printf '%s\n' "$rows" | grep -v -e ': Ready=True ' ${failedHosts === undefined ? [] : matchDownNodes(failedHosts)} || exit 0
progress "$(printf '%s\n' "$rows" | grep -c ': Ready=True ')"
exit 1`;
  const fix = 'run `kubectl describe node` on a Node that is not Ready, and check the pods of the network plugin';
  const wait = waitWithProgress('every Node is Ready', { until, seconds, fix });
  const withNodes = withExplanation(wait, api, () => ({}));
  // A Node says only that it has no network. The cause is usually the pod of the network plugin or of kube-proxy.
  const withPods = withExplanation(withNodes, api, () => ({ namespace: 'kube-system' }));
  return withSharedListingProbe(listing, withPods);
}

interface ProgressOptions {
  /** A read-only check, as for `waitFor`. While it fails, it also calls `progress N` with the number of finished steps. */
  readonly until: Script;
  /** The maximum time without progress. */
  readonly seconds: number;
  readonly fix: string;
}

/**
 * Like `waitFor`, but the timeout restarts whenever the check reports more steps than ever before. A large cluster then
 * gets the time that it needs, while a pod that keeps crashing still causes a timeout.
 */
function waitWithProgress(id: string, { until, seconds, fix }: ProgressOptions): Resource<unknown> {
  const check = sh`progress() { echo "progress: $1"; }
${until}`;
  const waitBeyond = (steps: number): Resource<unknown> =>
    waitFor(id, {
      until: sh`report=$( ${check}
) && exit 0
printf '%s\n' "$report" | grep -v '^progress: '
steps=\${report##*progress: }
[ "$steps" != "$report" ] && [ "$steps" -gt ${steps} ]`,
      seconds,
      fix: `nothing progressed in that time: ${fix}`,
    });
  return {
    ...waitFor(id, { until: lines(sh`progress() { :; }`, until), seconds, fix }),
    async apply(host, state, prior) {
      // A wait that ends has seen at least one more step, even if the next check no longer does.
      for (let best = 0; ; best += 1) {
        const { code, stdout } = await host.run(check, { what: `wait for ${id}`, okCodes: [0, 1] });
        if (code === 0) return;
        best = Math.max(best, Number(/^progress: (\d+)$/m.exec(stdout.toString('utf8'))?.[1] ?? 0));
        await waitBeyond(best).apply(host, state, prior);
      }
    },
  };
}
