import { type Probe, sh } from '../../lib/index.ts';
import {
  type ApiServer,
  jsonpathRows,
  type Machine,
  type NodeSummary,
  nodeRows,
  parseImageVersion,
  parseNode,
  readRows,
  withSharedListing,
} from '../../lib/kubernetes/internal.ts';

/** One pod of kube-system. */
export interface PodView {
  readonly name: string;
  readonly node: string;
  readonly phase: string;
  readonly ready: boolean;
  readonly restarts: number;
  /** of the first container, as it runs */
  readonly image: string;
  /** when its youngest container began to run; absent where none runs */
  readonly since?: Date;
}

/** What the API says of Nodes and of its own pods. */
export interface ClusterState {
  readonly nodes: readonly NodeSummary[];
  readonly pods: readonly PodView[];
  /** by the clock of the host that was asked */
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
].join('|');
const rows = `${nodeRows}{"@@\\n"}${jsonpathRows('Pod', podFields)}`;

export function clusterStateProbe(api: ApiServer): Probe<ClusterState> {
  const listing = { api, namespace: 'kube-system', kinds: ['nodes', 'pods'], rows };
  return {
    script: withSharedListing(
      listing,
      sh`${readRows(listing)}
printf '%s\n' "$rows" @@
date -u +%FT%TZ`,
    ),
    parse(out) {
      const [nodes = '', pods = '', now = ''] = out.toString('utf8').split(/^@@\n/m);
      return {
        nodes: nodes.split('\n').flatMap((line) => parseNode(line) ?? []),
        pods: pods.split('\n').flatMap((line) => parsePod(line) ?? []),
        now: new Date(now.trim()),
      };
    },
  };
}

function parsePod(line: string): PodView | undefined {
  const [name = '', node = '', phase = '', ready = '', restarts = '', started = '', image = ''] = line
    .trim()
    .split('|');
  if (name === '') return undefined;
  const answers = ready.split(' ').filter(Boolean);
  const times = started.split(' ').filter(Boolean).toSorted();
  return {
    ...(times.length > 0 && { since: new Date(times.at(-1) ?? '') }),
    name,
    node,
    phase,
    ready: answers.length > 0 && answers.every((answer) => answer === 'true'),
    restarts: restarts.split(' ').reduce((sum, count) => sum + Number(count), 0),
    image,
  };
}

/** As far as it can be judged before there is a network: no Node is Ready yet, and pods that need one wait for a host. */
export const beforeNetwork = ({ nodes, pods, now }: ClusterState): ClusterState => ({
  nodes: nodes.map((node) => ({ ...node, ready: true, networkUnavailable: false })),
  pods: pods.filter(({ node }) => node !== ''),
  now,
});

/** Without the pods of Nodes that are no host of the inventory: of a machine that leaves, or has died. */
export const onHosts = (state: ClusterState, hosts: readonly Machine[]): ClusterState => ({
  ...state,
  pods: state.pods.filter(({ node }) => node === '' || hosts.some(({ name }) => name === node)),
});

/** What is wrong with the Nodes: each host of the inventory has one, Ready, of this version, at its address. */
export function nodeFindings(
  nodes: readonly NodeSummary[],
  hosts: readonly Machine[],
  version: string,
): readonly string[] {
  return hosts.flatMap(({ name, address }) => {
    const node = nodes.find((each) => each.name === name);
    if (node === undefined) return [`${name} has no Node`];
    return [
      ...(node.ready ? [] : [`Node ${name} is not Ready`]),
      ...(node.networkUnavailable ? [`Node ${name} has no network (NetworkUnavailable)`] : []),
      ...(node.version === version ? [] : [`Node ${name} runs ${node.version}, wished ${version}`]),
      ...(node.internalIP === address
        ? []
        : [`Node ${name} is at ${node.internalIP ?? 'no address'}, wished ${address}`]),
    ];
  });
}

/** What is wrong with the pods of kube-system. Those that have done their work (Succeeded) count as well. */
export function podFindings(pods: readonly PodView[]): readonly string[] {
  return pods
    .filter(({ phase, ready }) => phase !== 'Succeeded' && !ready)
    .map(({ name, node, phase }) => `pod ${name} on ${node || 'no host'} is not Ready (${phase})`);
}

const ofKubernetes = /^kube-(?:apiserver|controller-manager|scheduler|proxy)-/;

/** Parts of Kubernetes that run in another version than wished: a kubelet says nothing of these. */
export const versionFindings = (pods: readonly PodView[], version: string): readonly string[] =>
  pods
    .filter(({ name, image }) => ofKubernetes.test(name) && !['', version].includes(parseImageVersion(image)))
    .map(({ name, node, image }) => `pod ${name} on ${node} runs ${parseImageVersion(image)}, wished ${version}`);

/** Pods whose containers were restarted between two looks. */
export function restartFindings(before: readonly PodView[], after: readonly PodView[]): readonly string[] {
  return after.flatMap(({ name, node, restarts }) => {
    const earlier = before.find((pod) => pod.name === name)?.restarts ?? 0;
    return restarts > earlier ? [`pod ${name} on ${node} restarts: ${earlier} times before, ${restarts} now`] : [];
  });
}

/** Seconds until every container that runs now has run for so long; 0 where all have: what ran through did not restart. */
export function secondsUntilStable({ pods, now }: ClusterState, stableSeconds: number): number {
  const youngest = Math.max(...pods.map(({ since }) => since?.getTime() ?? 0));
  return Math.min(stableSeconds, Math.max(0, stableSeconds - (now.getTime() - youngest) / 1000));
}

/** The cluster's DNS lives on one Node, though it could be on several: they were started when only that one had a network. */
export function dnsTogether({ nodes, pods }: Pick<ClusterState, 'nodes' | 'pods'>): string | undefined {
  const dns = pods.filter(({ name, ready }) => name.startsWith('coredns-') && ready);
  const [first] = dns;
  const isAlone = nodes.filter(({ ready }) => ready).length < 2;
  if (first === undefined || isAlone || dns.length < 2 || dns.some(({ node }) => node !== first.node)) return undefined;
  return `all ${dns.length} pods of CoreDNS are on ${first.node}: without it no name is found. Spread them: kubectl -n kube-system rollout restart deployment/coredns`;
}
