// The plays of `change-nodes`.

import type { ClusterHost } from '../../cluster/core/topology.ts';
import { isControlPlane, isWorker } from '../../cluster/core/topology.ts';
import { haproxyPlay, hostnameStep, keepalivedStep } from '../../cluster/features/endpoint/plays.ts';
import { firewallSteps } from '../../cluster/features/firewall/index.ts';
import { roleVars } from '../../cluster/role-vars.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { waitForApiServer } from '../../kube/api/waits.ts';
import { hostApiServer } from '../../kube/control-plane/nodes.ts';
import type { Cluster, Context, Play, Step } from '../../lib/index.ts';
import { badInput, hostSet, play } from '../../lib/index.ts';
import { kubeadmJoin } from '../../roles/kubeadm-join/index.ts';
import { preflight } from '../../roles/preflight/index.ts';
import type { ClusterPlaybook, Groups, NodeTask } from '../node-task.ts';
import { fatal, listFollowingChanges, nodeTasks, oneAtATime, playIf, summarizedAs } from '../node-task.ts';
import { drainBeforeMove, redirectPeers, resumeNode, rewriteAddress, updatePeerUrl } from './address.ts';
import { assertCanDrain, assertCanLeave } from './checks.ts';
import type { NodeChange, NodeChanges } from './plan.ts';
import { changesRole } from './plan.ts';
import { joinWithNewRole, leaveAs } from './role.ts';
import { isAfterChange } from './site-steps.ts';

type Nodes = Cluster<Groups, ClusterVars>;
type Plays = readonly Play<ClusterVars>[];

const followingChanges = { kind: 'change-nodes', id: 'site' };

/** The guard fills `changes` after the plays are built, so only steps and their conditions may read it. */
export function changePlays(
  site: ClusterPlaybook,
  cluster: Nodes,
  changes: NodeChanges,
  isResumed: () => boolean,
): Plays {
  const { group, folder, leaving } = cluster;
  const all = group('controlPlane', 'workers', 'etcd');
  const nodes = group('controlPlane', 'workers');
  const controlPlanes = group('controlPlane');
  const workers = hostSet(nodes.hosts.filter(isWorker));
  if (nodes.hosts.some(({ name }) => cluster.isSelected?.(name) === false))
    throw badInput('change-nodes needs every node of the cluster', { fix: 'run it without --limit' });

  const vars = roleVars(group, folder, leaving);
  const steps = changeSteps(cluster, changes);
  const hostSteps = [hostnameStep(vars), ...firewallSteps(vars, controlPlanes.hosts)];
  const { needsPreflight, isMoving, staysWhileOthersMove, isChanging } = changeConditions(changes);
  const sitePlays = site.build(cluster).map((each) => playIf(each, isAfterChange(changes)));
  const join = sitePlays.findIndex((each) => each.steps.some((step) => step.role === kubeadmJoin.role));

  return [
    // A refusal must not keep a node out of the cluster that an interrupted run has taken out.
    playIf(play('Check the changes of roles', nodes, steps.checkLeave, fatal), () => !isResumed()),
    playIf(play('Check the nodes', nodes, [preflight.for(vars.preflight)], fatal), needsPreflight),

    playIf(play('Update /etc/hosts and the firewall', all, hostSteps, fatal), isMoving),
    playIf(play('Update the peers of keepalived', controlPlanes, [keepalivedStep(group)], fatal), staysWhileOthersMove),
    play('Change node addresses', nodes, steps.changeAddress, fatal),
    play('Change the peer URLs of etcd', controlPlanes, steps.changePeerUrl, oneAtATime),
    play('Wait for the API servers', controlPlanes, steps.waitForApi, fatal),
    // After a reload, haproxy sends clients to every backend until its first health check has failed.
    playIf(haproxyPlay('Update haproxy configuration', group), isChanging),
    play('Return control-plane nodes to service', controlPlanes, steps.resume, fatal),
    play('Return workers to service', workers, steps.resume, fatal),

    // site closes etcd's ports on a worker, and opens them on a control-plane node.
    play('Demote control-plane nodes', workers, steps.changeRole, oneAtATime),
    ...sitePlays.slice(0, join),
    play('Promote workers', controlPlanes, steps.changeRole, oneAtATime),
    ...sitePlays.slice(join),
  ].map(summarizedAs(followingChanges));
}

/** The plays of `change-nodes --drain`. */
export function drainPlays(cluster: Nodes, names: readonly string[]): Plays {
  const hosts = cluster.group('controlPlane', 'workers').hosts.filter(({ name }) => names.includes(name));
  const unknown = names.find((name) => !hosts.some((host) => host.name === name));
  if (unknown !== undefined)
    throw badInput(`--drain: '${unknown}' is not a node`, { fix: 'give names from hosts.ts, separated by commas' });
  if (hosts.filter(isControlPlane).length > 1)
    throw badInput('--drain: etcd may lose its quorum without two control-plane nodes', { fix: 'move one at a time' });
  const task = nodeTasks('change-nodes', cluster);
  return [
    play('Check the drains', hostSet(hosts), [task(assertCanDrain)], fatal),
    play('Take nodes out of service', hostSet(hosts), [task(drainBeforeMove)], oneAtATime),
  ];
}

/** The steps of those plays. Each runs only on the hosts that have its kind of change. */
function changeSteps(cluster: Nodes, changes: NodeChanges) {
  const task = nodeTasks('change-nodes', cluster);
  const ifChanged = (run: (task: NodeTask, change: NodeChange) => Promise<unknown> | false): Step<ClusterVars> =>
    task(async (each) => {
      const change = changes.get(each.host.name);
      if (change !== undefined) await run(each, change);
    });
  const ifMoved = (run: (task: NodeTask, from: string) => Promise<unknown>): Step<ClusterVars> =>
    ifChanged((each, change) => change.kind === 'address' && run(each, change.from));
  const isDemoted = (host: ClusterHost): boolean => isWorker(host) && changes.get(host.name)?.kind === 'leave';
  const isFirstDemoted = ({ host }: NodeTask): boolean =>
    cluster.group('controlPlane', 'workers').hosts.find(isDemoted)?.name === host.name;
  return {
    checkLeave: [ifChanged((each, { kind }) => kind === 'leave' && assertCanLeave(each, isFirstDemoted(each)))],
    changeAddress: [
      task(async (each) => {
        const change = changes.get(each.host.name);
        if (change?.kind === 'address') await rewriteAddress(each, change.from);
        if (changes.size > 0) await listFollowingChanges(each.context, followingChanges, 'the new addresses and roles');
      }),
      ifMoved((each) => redirectPeers(each, changes)),
    ],
    changePeerUrl: [ifMoved(updatePeerUrl)],
    waitForApi: [
      ifMoved(({ context, host, settings }) =>
        context.ensure(waitForApiServer(host.name, hostApiServer(host, settings))),
      ),
    ],
    resume: [ifChanged((each, change) => !changesRole(change) && resumeNode(each, change.kind === 'address'))],
    changeRole: [
      ifChanged((each, change) => change.kind === 'leave' && leaveAs(each, change.from)),
      ifChanged((each, change) => changesRole(change) && joinWithNewRole(each, change.from)),
    ],
  };
}

/** When the plays with ordinary roles run. Under `--check`, the plays of `site` list their changes. */
function changeConditions(changes: NodeChanges) {
  const isMoving = ({ check }: Context): boolean =>
    !check && [...changes.values()].some(({ kind }) => kind === 'address');
  return {
    // A node that will be demoted still has the ports of the control plane.
    needsPreflight: (_: Context, host: ClusterHost): boolean =>
      changes.size > 0 && !(isWorker(host) && changesRole(changes.get(host.name))),
    isMoving,
    staysWhileOthersMove: (context: Context, { name }: ClusterHost): boolean => isMoving(context) && !changes.has(name),
    isChanging: ({ check }: Context): boolean => !check && changes.size > 0,
  };
}
