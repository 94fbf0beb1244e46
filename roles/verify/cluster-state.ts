import type { ApiServer } from '../../kube/api/kubectl.ts';
import { kindRows, listingProbe, type Rows } from '../../kube/api/listing.ts';
import { type NodeSummary, nodeFields, parseNode } from '../../kube/api/nodes.ts';
import type { Machine } from '../../kube/kubeadm/config.ts';
import { parseImageVersion } from '../../kube/upgrade/versions.ts';
import { type Diagnostic, type Probe, sh } from '../../lib/index.ts';
import { abbreviateNames, memoizeWeakly } from '../../lib/internal.ts';

/** One pod of kube-system. */
export interface PodView {
  readonly name: string;
  readonly node: string;
  readonly phase: string;
  readonly ready: boolean;
  readonly restarts: number;
  /** The image of the first container, as reported in the pod status. */
  readonly image: string;
  /** The start time of the most recently started container. Unset if none is running. */
  readonly since?: Date;
  /** For example `DaemonSet/kube-proxy`. Unset for a pod without an owner. */
  readonly owner?: string;
}

/** The Nodes and the kube-system pods. */
export interface ClusterState {
  readonly nodes: readonly NodeSummary[];
  readonly pods: readonly PodView[];
  /** The time on the host that queried the API. */
  readonly now: Date;
}

const podFields = [
  '{.metadata.name}',
  '{.spec.nodeName}',
  '{.status.phase}',
  '{.status.containerStatuses[*].ready}',
  '{.status.containerStatuses[*].restartCount}',
  '{.status.containerStatuses[*].state.running.startedAt}',
  '{.status.containerStatuses[0].image}',
  '{.metadata.ownerReferences[0].kind}',
  '{.metadata.ownerReferences[0].name}',
];
const rows = kindRows('Node', nodeFields) + kindRows('Pod', podFields);

export function clusterStateProbe(api: ApiServer): Probe<ClusterState> {
  const listing = { api, namespace: 'kube-system', kinds: ['nodes', 'pods'], rows };
  return listingProbe('cluster-state', listing, parseState, sh`date -u '+Time|%FT%TZ'`);
}

const parseState = (getRows: Rows): ClusterState => ({
  nodes: getRows('Node').flatMap((cells) => parseNode(cells.join('|')) ?? []),
  pods: getRows('Pod').map(parsePod),
  now: new Date(getRows('Time')[0]?.[0] ?? ''),
});

function parsePod(cells: readonly string[]): PodView {
  const [name = '', node = '', phase = '', ready = '', restarts = '', started = '', image = '', ...owner] = cells;
  const readyFlags = ready.split(' ').filter(Boolean);
  const times = started.split(' ').filter(Boolean).toSorted();
  return {
    ...(times.length > 0 && { since: new Date(times.at(-1) ?? '') }),
    ...(owner[0] && { owner: owner.join('/') }),
    name,
    node,
    phase,
    ready: readyFlags.length > 0 && readyFlags.every((flag) => flag === 'true'),
    restarts: restarts.split(' ').reduce((sum, count) => sum + Number(count), 0),
    image,
  };
}

/** Adjusts the state of a cluster without a network plugin, where Nodes cannot be Ready and some pods cannot be scheduled. */
export const beforeNetwork = ({ nodes, pods, now }: ClusterState): ClusterState => ({
  nodes: nodes.map((node) => ({ ...node, ready: true, networkUnavailable: false })),
  pods: pods.filter(({ node }) => node !== ''),
  now,
});

/** Removes the pods of Nodes that are not in the inventory, such as leaving or dead hosts. */
export function onHosts(state: ClusterState, hosts: readonly Machine[]): ClusterState {
  const names = new Set(hosts.map(({ name }) => name));
  return { ...state, pods: state.pods.filter(({ node }) => node === '' || names.has(node)) };
}

const indexByName = <Item extends { readonly name: string }>(items: readonly Item[]): ReadonlyMap<string, Item> =>
  new Map(items.map((item) => [item.name, item]));

/** Both are called for each host, with the same list. */
const indexNodes = memoizeWeakly(indexByName<NodeSummary>);
const indexPods = memoizeWeakly(indexByName<PodView>);

/** Shared with `status`. */
export const findNode = (nodes: readonly NodeSummary[], name: string): NodeSummary | undefined =>
  indexNodes(nodes).get(name);

/** Checks that a host has a Ready Node. Shared with `status`. */
export function readinessFindings(name: string, node: NodeSummary | undefined): readonly string[] {
  if (node === undefined) return [`${name} is not registered as a Node`];
  return node.ready ? [] : [`Node ${name} is not Ready`];
}

/** Compares a running version, if it is known, with the configured one. Shared with `status`. */
export const versionMismatch = (subject: string, actual: string | undefined, expected: string): readonly string[] =>
  actual === undefined || actual === expected ? [] : [`${subject} runs ${actual}, expected ${expected}`];

/** Checks that each host has a Ready Node with the expected version and address. */
export function nodeFindings(
  nodes: readonly NodeSummary[],
  hosts: readonly Machine[],
  version: string,
): readonly string[] {
  return hosts.flatMap(({ name, address, ipv6Address }) => {
    const node = findNode(nodes, name);
    if (node === undefined) return readinessFindings(name, node);
    return [
      ...readinessFindings(name, node),
      ...(node.networkUnavailable ? [`Node ${name} has no network (NetworkUnavailable)`] : []),
      ...versionMismatch(`Node ${name}`, node.version, version),
      ...(node.internalIP === address
        ? []
        : [`Node ${name} has InternalIP ${node.internalIP ?? 'none'}, expected ${address}`]),
      // The data plane check reports a Node without an IPv6 address.
      ...(ipv6Address === undefined || (node.internalIPv6 ?? ipv6Address) === ipv6Address
        ? []
        : [`Node ${name} has InternalIP ${node.internalIPv6}, expected ${ipv6Address}`]),
    ];
  });
}

/** A pod that a node's shutdown has ended stays Failed. */
export const hasEnded = ({ phase }: PodView): boolean => phase === 'Succeeded' || phase === 'Failed';

export const isUnready = (pod: PodView): boolean => !hasEnded(pod) && !pod.ready;

/** Checks that the kube-system pods are Ready or have ended. */
export function podFindings(pods: readonly PodView[]): readonly string[] {
  return pods
    .filter(isUnready)
    .map(({ name, node, phase }) => `pod ${name} on ${node || 'no host'} is not Ready (${phase})`);
}

const componentPod = /^kube-(?:apiserver|controller-manager|scheduler|proxy)-/;

/** Checks the image versions of the Kubernetes components, which the kubelet version does not reflect. */
export const versionFindings = (pods: readonly PodView[], version: string): readonly string[] =>
  pods
    .filter(({ name }) => componentPod.test(name))
    .flatMap(({ name, node, image }) =>
      versionMismatch(`pod ${name} on ${node}`, parseImageVersion(image) || undefined, version),
    );

/** Reports the pods of kube-proxy, from its DaemonSet or static, in a cluster that should have none. */
export function kubeProxyFindings(pods: readonly PodView[]): readonly string[] {
  const nodes = pods
    .filter(({ name, node }) => /^kube-proxy-[a-z\d]{5}$/.test(name) || name === `kube-proxy-${node}`)
    .map(({ node }) => node || 'no host');
  return nodes.length === 0
    ? []
    : [`kube-proxy still has pods on ${abbreviateNames(nodes)}, but network.kubeProxy is false: run npx konverge site`];
}

/** Reports the pods whose containers restarted between two observations. */
export function restartFindings(before: readonly PodView[], after: readonly PodView[]): readonly string[] {
  return after.flatMap(({ name, node, restarts }) => {
    const earlier = indexPods(before).get(name)?.restarts ?? 0;
    return restarts > earlier
      ? [`pod ${name} on ${node} is restarting: the restart count rose from ${earlier} to ${restarts}`]
      : [];
  });
}

/** Returns the seconds until every running container has been up for `stableSeconds`, or 0 if all have. */
export function secondsUntilStable({ pods, now }: ClusterState, stableSeconds: number): number {
  const youngest = Math.max(...pods.map(({ since }) => since?.getTime() ?? 0));
  return Math.min(stableSeconds, Math.max(0, stableSeconds - (now.getTime() - youngest) / 1000));
}

/**
 * Detects that all CoreDNS pods share a node although several are Ready. This happens if they start before other nodes
 * have a network.
 */
export function findDnsOnOneNode({ nodes, pods }: Pick<ClusterState, 'nodes' | 'pods'>): Diagnostic | undefined {
  const dns = pods.filter(({ name, ready }) => name.startsWith('coredns-') && ready);
  const [first] = dns;
  const isSingleNode = nodes.filter(({ ready }) => ready).length < 2;
  if (first === undefined || isSingleNode || dns.length < 2 || dns.some(({ node }) => node !== first.node))
    return undefined;
  return {
    message: `all ${dns.length} CoreDNS pods run on ${first.node}, so DNS fails if that node does`,
    fix: 'run `kubectl -n kube-system rollout restart deployment/coredns` to spread them',
  };
}
