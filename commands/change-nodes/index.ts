// The playbook `change-nodes`. See docs/operations/change-nodes.md.

import type { ClusterHost } from '../../cluster/core/topology.ts';
import { isClusterHost, isControlPlane, isNode, isWorker } from '../../cluster/core/topology.ts';
import { haproxyPlay, hostnameStep, keepalivedStep } from '../../cluster/features/endpoint/plays.ts';
import { firewallSteps } from '../../cluster/features/firewall/index.ts';
import { changeGuard, observationProbe } from '../../cluster/features/guard.ts';
import { roleVars } from '../../cluster/role-vars.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { waitForApiServer } from '../../kube/api/waits.ts';
import { hostApiServer } from '../../kube/control-plane/nodes.ts';
import type { Cluster, Context, GuardContext, GuardProblem, InventoryDefinition, Play, Step } from '../../lib/index.ts';
import { badInput, hostSet, play, playbook, refused } from '../../lib/index.ts';
import { kubeadmJoin } from '../../roles/kubeadm-join/index.ts';
import { preflight } from '../../roles/preflight/index.ts';
import type { ClusterPlaybook, Groups, NodeTask } from '../node-task.ts';
import { nodeTasks, playIf } from '../node-task.ts';
import { drainNode, redirectPeers, resumeNode, rewriteAddress, updatePeerUrl } from './address.ts';
import { assertCanDrain, assertCanLeave } from './checks.ts';
import type { NodeChange, NodeChanges } from './plan.ts';
import { changesRole, checkChanges, findChange } from './plan.ts';
import { joinWithNewRole, leaveAs } from './role.ts';

export interface ChangeNodesOptions {
  /** Only takes the nodes with these names out of service. */
  readonly drain?: readonly string[];
}

type Nodes = Cluster<Groups, ClusterVars>;
const fatal = { anyErrorsFatal: true } as const;
const oneAtATime = { ...fatal, serial: 1 } as const;

/** Returns a function that creates a step for the hosts that have a change. */
function changeTasks(cluster: Nodes, changes: NodeChanges) {
  const task = nodeTasks('change-nodes', cluster);
  return (run: (task: NodeTask, change: NodeChange) => Promise<unknown> | false): Step<ClusterVars> =>
    task(async (each) => {
      const change = changes.get(each.host.name);
      if (change !== undefined) await run(each, change);
    });
}

function addressPlays(cluster: Nodes, changes: NodeChanges): readonly Play<ClusterVars>[] {
  const { group, folder, leaving } = cluster;
  const [controlPlanes, nodes] = [group('controlPlane'), group('controlPlane', 'workers')];
  const vars = roleVars(group, folder, leaving);
  const task = changeTasks(cluster, changes);
  const ifMoved = (run: (task: NodeTask, from: string) => Promise<unknown>): Step<ClusterVars> =>
    task((each, change) => change.kind === 'address' && run(each, change.from));
  const resume = task((each, change) => !changesRole(change) && resumeNode(each, change.kind === 'address'));
  // Under --check, the plays of site list these changes.
  const isMoving = ({ check }: Context): boolean =>
    !check && [...changes.values()].some(({ kind }) => kind === 'address');
  const hostSteps = [hostnameStep(vars), ...firewallSteps(vars, controlPlanes.hosts)];
  return [
    // A node that will be demoted still has the ports of the control plane.
    playIf(
      play('Check the nodes', nodes, [preflight.for(vars.preflight)], fatal),
      (_, host) => changes.size > 0 && !(isWorker(host) && changesRole(changes.get(host.name))),
    ),
    playIf(
      play('Update /etc/hosts and the firewall', group('controlPlane', 'workers', 'etcd'), hostSteps, fatal),
      isMoving,
    ),
    playIf(
      play('Update the peers of keepalived', controlPlanes, [keepalivedStep(group)], fatal),
      (context, { name }) => isMoving(context) && !changes.has(name),
    ),
    play(
      'Change node addresses',
      nodes,
      [ifMoved(rewriteAddress), ifMoved((each) => redirectPeers(each, changes))],
      fatal,
    ),
    play('Change the peer URLs of etcd', controlPlanes, [ifMoved(updatePeerUrl)], oneAtATime),
    play(
      'Wait for the API servers',
      controlPlanes,
      [
        ifMoved(({ context, host, settings }) =>
          context.ensure(waitForApiServer(host.name, hostApiServer(host, settings))),
        ),
      ],
      fatal,
    ),
    // After a reload, haproxy sends clients to every backend until its first health check has failed.
    playIf(haproxyPlay('Update haproxy configuration', group), ({ check }) => !check && changes.size > 0),
    play('Return control-plane nodes to service', controlPlanes, [resume], fatal),
    play('Return workers to service', hostSet(nodes.hosts.filter(isWorker)), [resume], fatal),
  ];
}

function leaveCheckPlay(cluster: Nodes, changes: NodeChanges): Play<ClusterVars> {
  const nodes = cluster.group('controlPlane', 'workers');
  const isDemoted = (host: ClusterHost): boolean => isWorker(host) && changes.get(host.name)?.kind === 'leave';
  const check = changeTasks(
    cluster,
    changes,
  )((each, { kind }) => kind === 'leave' && assertCanLeave(each, nodes.hosts.find(isDemoted)?.name === each.host.name));
  return play('Check the changes of roles', nodes, [check], fatal);
}

/** The roles of `site` that cannot predict their changes on a node that still has its previous address or role. */
const clusterRoles =
  /^(?!hostname|proxy-and-ca|package-repos|firewalld|selinux|swap|sysctl|chrony|(?:local-)?haproxy|keepalived|kube-images|kubeconfig|.*-schedule)/;

function changePlays(
  site: ClusterPlaybook,
  cluster: Nodes,
  changes: NodeChanges,
  isResumed: () => boolean,
): readonly Play<ClusterVars>[] {
  const nodes = cluster.group('controlPlane', 'workers').hosts;
  if (nodes.some(({ name }) => cluster.isSelected?.(name) === false))
    throw badInput('change-nodes needs every node of the cluster', { fix: 'run it without --limit' });
  const task = changeTasks(cluster, changes);
  const roleSteps = [
    task((each, change) => change.kind === 'leave' && leaveAs(each, change.from)),
    task((each, change) => changesRole(change) && joinWithNewRole(each, change.from)),
  ];
  async function maySiteRun(context: Context, host: ClusterHost, name: string): Promise<boolean> {
    const change = changes.get(host.name);
    if (context.check) return name !== 'verify' && (change === undefined || !clusterRoles.test(name));
    if (change === undefined || (changesRole(change) && isControlPlane(host))) return true;
    if (findChange(host, await context.read(observationProbe(host.vars.etcd.dataDir))) === undefined) return true;
    throw refused('the node has not been changed', {
      fix: 'run npx konverge change-nodes with no flag that selects tasks',
    });
  }
  const plays = site.build(cluster).map((each) => playIf(each, maySiteRun));
  const join = plays.findIndex(({ steps }) => steps.some((step) => step.role === kubeadmJoin.role));
  return [
    // A refusal must not keep a node out of the cluster that an interrupted run has taken out.
    playIf(leaveCheckPlay(cluster, changes), () => !isResumed()),
    ...addressPlays(cluster, changes),
    // site closes etcd's ports on a worker, and opens them on a control-plane node.
    play('Demote control-plane nodes', hostSet(nodes.filter(isWorker)), roleSteps, oneAtATime),
    ...plays.toSpliced(join, 0, play('Promote workers', cluster.group('controlPlane'), roleSteps, oneAtATime)),
  ];
}

function drainPlays(cluster: Nodes, names: readonly string[]): readonly Play<ClusterVars>[] {
  const hosts = cluster.group('controlPlane', 'workers').hosts.filter(({ name }) => names.includes(name));
  const unknown = names.find((name) => !hosts.some((host) => host.name === name));
  if (unknown !== undefined)
    throw badInput(`--drain: '${unknown}' is not a node`, { fix: 'give names from hosts.ts, separated by commas' });
  if (hosts.filter(isControlPlane).length > 1)
    throw badInput('--drain: etcd may lose its quorum without two control-plane nodes', { fix: 'move one at a time' });
  const task = nodeTasks('change-nodes', cluster);
  return [
    play('Check the drains', hostSet(hosts), [task(assertCanDrain)], fatal),
    play('Take nodes out of service', hostSet(hosts), [task(drainNode)], oneAtATime),
  ];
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
  const build = (cluster: Nodes) =>
    drain.length > 0 ? drainPlays(cluster, drain) : changePlays(site, cluster, changes, () => isResumed);
  return playbook<InventoryDefinition<Groups, ClusterVars>, Groups>('change-nodes', build, {
    scope: isClusterHost,
    optional: ['etcd', 'workers'],
    guard: { check },
    epilogue: () =>
      drain.length > 0
        ? 'Next, change the addresses on the machines and in hosts.ts. Then run: npx konverge change-nodes'
        : '',
  });
}
