// The playbook `change-nodes`. See docs/operations/change-nodes.md.

import { isClusterHost, isNode } from '../../cluster/core/topology.ts';
import { changeGuard } from '../../cluster/features/guard.ts';
import { observationProbe } from '../../cluster/features/observation.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import type { Cluster, GuardContext, GuardProblem, InventoryDefinition } from '../../lib/index.ts';
import { playbook } from '../../lib/index.ts';
import type { ClusterPlaybook, Groups } from '../node-task.ts';
import type { NodeChange } from './plan.ts';
import { checkChanges, findChange } from './plan.ts';
import { changePlays, drainPlays } from './plays.ts';

export interface ChangeNodesOptions {
  /** Only takes the nodes with these names out of service. */
  readonly drain?: readonly string[];
}

/** Returns a playbook that gives joined nodes the addresses and roles of the inventory, and then runs `site`. */
export function changeNodesPlaybook(site: ClusterPlaybook, { drain = [] }: ChangeNodesOptions = {}): ClusterPlaybook {
  // The guard observes all nodes once, before the first play.
  const changes = new Map<string, NodeChange>();
  let isResumed = false;
  async function check(context: GuardContext<ClusterVars>): Promise<readonly GuardProblem[]> {
    const observed = context.hosts
      .filter((host) => isNode(host) && host.state !== 'leaving')
      .map(async (host) => {
        const observation = await context.read(host.name, observationProbe(host.vars.etcd.dataDir));
        return observation === undefined ? [] : { host, observation };
      });
    const nodes = (await Promise.all(observed)).flat();
    isResumed = nodes.some(({ observation }) => observation.change !== undefined);
    changes.clear();
    for (const { host, observation } of nodes) {
      const change = findChange(host, observation);
      if (change !== undefined) changes.set(host.name, change);
    }
    const early = [...changes].filter(([, { kind }]) => drain.length > 0 && kind !== 'drained');
    const fix = 'run --drain before you edit hosts.ts; if the machine has already moved, leave it out';
    return [
      ...(await changeGuard.check(context)),
      ...checkChanges(nodes, changes),
      ...early.map(([host]) => ({ host, message: 'the node has a pending change of its address or role', fix })),
    ];
  }
  const build = (cluster: Cluster<Groups, ClusterVars>) =>
    drain.length > 0 ? drainPlays(cluster, drain) : changePlays(site, cluster, changes, () => isResumed);
  return playbook<InventoryDefinition<Groups, ClusterVars>, Groups>('change-nodes', build, {
    scope: isClusterHost,
    optional: ['etcd', 'workers'],
    guard: { ...changeGuard, check },
    epilogue: () =>
      drain.length > 0
        ? 'Next, change the addresses on the machines and in hosts.ts. Then run: npx konverge change-nodes'
        : '',
  });
}
