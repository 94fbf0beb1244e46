import { findPolicy, type NetworkNode, type NetworkPod, type Topology } from './topology.ts';

/** An address in the pod network: a pod's, or a node's tunnel address if `pod` is undefined. */
export interface Target {
  readonly node: string;
  readonly address: string;
  readonly pod: NetworkPod | undefined;
}

/** The tests that one node runs. */
export interface NodePlan {
  readonly node: NetworkNode;
  /** The pod from whose network namespace the tests are repeated. */
  readonly pod: NetworkPod | undefined;
  readonly dnsPods: readonly NetworkPod[];
  /** The DNS pods, and one address on each of the next nodes. */
  readonly targets: readonly Target[];
}

// A constant number of tests per node keeps the total linear. Four peers cover every pair of up to nine nodes.
const maxPeers = 4;
const maxDnsPods = 3;

/** Returns up to `count` items from `start`, wrapping around. */
const takeWrapping = <T>(items: readonly T[], start: number, count: number): readonly T[] =>
  Array.from({ length: Math.min(count, items.length) }, (_, i) => items[(start + i) % items.length]).filter(
    (item) => item !== undefined,
  );

const toTarget = (pod: NetworkPod): Target => ({ node: pod.node, address: pod.address, pod });

/**
 * Returns tests between the nodes' own addresses in the pod network, to which no policy for pods applies. They cover the
 * pairs of `plan`, and the next nodes.
 */
export function planPathTests({ node, targets }: NodePlan, nodes: readonly NetworkNode[]): NodePlan {
  const index = nodes.findIndex(({ name }) => name === node.name);
  const peers = new Set([
    ...targets.map((target) => target.node),
    ...takeWrapping(nodes, index + 1, maxPeers).map(({ name }) => name),
  ]);
  const tunnels = nodes.flatMap(({ name, tunnelAddress: address }) =>
    name === node.name || !peers.has(name) || address === undefined || targets.some((to) => to.address === address)
      ? []
      : [{ node: name, address, pod: undefined }],
  );
  return { node: nodes[index] ?? node, pod: undefined, dnsPods: [], targets: tunnels };
}

/** Returns one plan for each Ready Node in `names`. */
export function planTests({ nodes: all, pods, policies }: Topology, names: readonly string[]): readonly NodePlan[] {
  const known = new Set(names);
  const nodes = all.filter(({ name }) => known.has(name));
  const dns = pods.filter(({ isDns, node }) => isDns && known.has(node));
  // A DNS pod comes last: it is a target already, and does not use its own Service.
  const rank = ({ isDns, namespace }: NetworkPod): number => (isDns ? 2 : namespace === 'kube-system' ? 0 : 1);
  const candidates = pods
    .filter((pod) => findPolicy(policies, pod) === undefined)
    .toSorted((a, b) => rank(a) - rank(b));
  const podOn = new Map(candidates.toReversed().map((pod) => [pod.node, pod]));
  const addresses = nodes.flatMap(({ name, tunnelAddress }): readonly Target[] => {
    const pod = podOn.get(name);
    if (pod !== undefined) return [toTarget(pod)];
    return tunnelAddress === undefined ? [] : [{ node: name, address: tunnelAddress, pod: undefined }];
  });
  // The index of the first address that belongs to a later node.
  let following = 0;
  return nodes.map((node, i) => {
    const dnsPods = takeWrapping(dns, i, maxDnsPods);
    if (addresses[following]?.node === node.name) following += 1;
    const next = takeWrapping(addresses, following, maxPeers).filter((target) => target.node !== node.name);
    const peers = next.filter(({ address }) => !dnsPods.some((pod) => pod.address === address));
    return { node, pod: podOn.get(node.name), dnsPods, targets: [...dnsPods.map(toTarget), ...peers] };
  });
}
