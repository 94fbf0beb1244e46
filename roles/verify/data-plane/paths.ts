// Tests the paths between nodes without any pod, so that a network policy cannot hide a fault of the network.

import type { Probe } from '../../../lib/index.ts';
import type { TestedNode } from './diagnose.ts';
import { type NodePlan, planPathTests } from './plan.ts';
import { dataPlaneProbe, type NodeResults } from './probe.ts';
import { type Topology, tunnelAddressProbe } from './topology.ts';

/** Returns undefined if the node is unreachable. */
export type ReadNode = <T>(node: string, probe: Probe<T>) => Promise<T | undefined>;

/** Returns `tested` with further tests, between the nodes' own addresses in the pod network. */
export async function addPathTests(
  topology: Topology,
  tested: readonly TestedNode[],
  readNode: ReadNode,
): Promise<readonly TestedNode[]> {
  const nodes = await Promise.all(
    tested.map(async ({ plan: { node } }) => ({
      ...node,
      tunnelAddress: node.tunnelAddress ?? (await readNode(node.name, tunnelAddressProbe(topology.family))),
    })),
  );
  return Promise.all(
    tested.map(async (earlier) => {
      const plan = planPathTests(earlier.plan, nodes);
      const probe = dataPlaneProbe(plan, { ...topology, dnsService: undefined });
      const results = plan.targets.length === 0 ? undefined : await readNode(plan.node.name, probe);
      return results === undefined ? earlier : merge(earlier, plan, results);
    }),
  );
}

function merge({ plan, results }: TestedNode, { node, targets }: NodePlan, added: NodeResults): TestedNode {
  const connections = new Map([...added.fromNode.connections, ...results.fromNode.connections]);
  return {
    plan: { ...plan, node, targets: [...plan.targets, ...targets] },
    results: {
      ...results,
      fromNode: { ...results.fromNode, connections },
      routes: new Map([...added.routes, ...results.routes]),
    },
  };
}
