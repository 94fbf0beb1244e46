import { z } from 'zod';
import { waitForApiServer } from '../../kube/api/waits.ts';
import { restoreRecordProbe } from '../../kube/backup/restore-marker.ts';
import { controlPlaneTarget, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { returnToService, takeOutOfService } from '../../kube/control-plane/out-of-service.ts';
import { controlPlaneComponents } from '../../kube/control-plane/static-pod.ts';
import { controlPlaneStopped, parkedEtcdManifest, staticPodsStarted } from '../../kube/control-plane/stop.ts';
import { compareMembers, isBehind, listDivergence } from '../../kube/etcd/comparison.ts';
import { databaseProbe } from '../../kube/etcd/database.ts';
import { defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { initialEnvironment } from '../../kube/etcd/external/initial-environment.ts';
import { etcdUnit, initialEnv } from '../../kube/etcd/external/paths.ts';
import { localEtcdctl } from '../../kube/etcd/external/peers.ts';
import { learnerAdded, memberPromoted, removeEtcdMember } from '../../kube/etcd/member-changes.ts';
import { checkMemberRemoval, type EtcdMember, formatInitialCluster, parseMembers } from '../../kube/etcd/members.ts';
import { setEtcdFlag } from '../../kube/etcd/protection.ts';
import { diagnoseFix, recoverQuorumFix, resumeRestoreFix } from '../../kube/etcd/repairs.ts';
import { parseReport } from '../../kube/host/report.ts';
import { findEtcdMember } from '../../kube/kubeadm/decide-join.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { etcdManifest, replaceMemberMarker, restoreMarker } from '../../kube/paths.ts';
import { listOtherHosts, queryHosts, readIfReachable } from '../../kube/query-hosts.ts';
import { parseUnfinished, printUnfinished } from '../../kube/unfinished.ts';
import {
  absent,
  type Context,
  command,
  defineRole,
  file,
  type HostHandle,
  lines,
  output,
  type Probe,
  type Resource,
  refused,
  type Script,
  service,
  sh,
  waitFor,
} from '../../lib/index.ts';
import {
  assertNoProblems,
  named,
  planned,
  rootFile,
  type Summary,
  sections,
  withinSummary,
} from '../../lib/internal.ts';
import { restore } from '../restore/index.ts';
import { restartApiServers } from './api-servers.ts';

const restoreMemberVars = z.strictObject({
  id: restore.schema.shape.id.describe('a new ID for each run, which names the directory of the previous data'),
  cluster: restore.schema.shape.cluster.describe('cluster name'),
  ...restore.schema.pick({ members: true, external: true, dataDir: true, controlPlaneGroup: true, apiPort: true })
    .shape,
  endpointMode: clusterShape.endpointMode,
});

type Vars = z.output<typeof restoreMemberVars>;

/**
 * Replaces this host's etcd member with one that gets its data from the others, unless it works. The previous data is
 * kept.
 */
export const restoreMember = defineRole({ name: 'restore-member', vars: restoreMemberVars, run });

async function run(context: Context, vars: Vars): Promise<void> {
  const { name, groups } = context.host;
  const { unfinished, wasDiverged } = await checkHost(context, vars);
  const comparison = await compareMembers(vars.members, vars.external, readIfReachable(context));
  if (comparison.verdict === 'split') assertNoProblems(listDivergence(comparison));
  const working = comparison.members
    .filter((member) => member.hasLeader && member.standing !== 'odd' && !isBehind(comparison, member.name))
    .map((member) => member.name);
  const isWorking = working.includes(name);
  const isUnfinished = unfinished.includes('replace-member');
  const isRestoring = unfinished.includes('restore');
  // A restore cannot finish while a member fails on the restored data, so such a member can be replaced.
  if (isRestoring && (isWorking ? !isUnfinished : working.length === 0))
    throw refused('the restore of a backup has not finished', { fix: resumeRestoreFix });
  if (isWorking && !isUnfinished) return context.note(`the etcd member on ${name} works, and is not replaced`);
  const hasDiverged = wasDiverged || comparison.verdict === 'diverged';
  if (!isWorking) await replaceMember(context, vars, await connectToPeer(context, vars, working), hasDiverged);
  const willResume = isRestoring && (await isRestoringElsewhere(context, vars));
  if (willResume) context.note(`the restore of a backup has not finished: ${resumeRestoreFix}`);
  else if (!vars.external || (isRestoring && groups.includes(vars.controlPlaneGroup)))
    await withinSummary(joinSummary(context), () => resumeControlPlane(context, vars));
  await withinSummary(joinSummary(context), () => context.ensure(vars.external && absent(initialEnv)));
  if (vars.external && hasDiverged && !isRestoring) await restartApiServers(context, vars);
  await context.ensure(isRestoring && !willResume && absent(restoreMarker), absent(replaceMemberMarker));
}

/** If it is not, the restore has finished without this host. */
async function isRestoringElsewhere(context: Context, { members }: Vars): Promise<boolean> {
  const others = listOtherHosts(context).filter((host) => members.some(({ name }) => name === host.name));
  const results = await queryHosts(context, others, ({ read }) => read(restoreRecordProbe));
  return results.some(({ answer }) => answer !== undefined);
}

/** The content of the marker after a divergence, which a resumed run can no longer observe. */
const divergedRecord = 'cause diverged\n';

interface HostState {
  readonly unfinished: readonly string[];
  readonly wasDiverged: boolean;
}

const hostProbe = (isExternal: boolean): Probe<{ readonly settings: string; readonly markers: string }> =>
  sections(
    'member-host',
    {
      settings: sh`grep -hs -e -dir= ${isExternal ? [etcdUnit] : [etcdManifest, parkedEtcdManifest]}`,
      markers: lines(printUnfinished, sh`cat ${replaceMemberMarker} 2>/dev/null || :`),
    },
    (section) => ({ settings: section('settings'), markers: section('markers') }),
  );

/** @throws Refused if the host needs another repair */
async function checkHost({ host, read }: Context, vars: Vars): Promise<HostState> {
  const { settings, markers } = await read(hostProbe(vars.external));
  if (settings === '') throw refused(`etcd is not set up on ${host.name}`, { fix: 'run npx konverge site' });
  if (settings.includes('--wal-dir=')) {
    throw refused('the member has a wal-dir, which this command cannot set aside', {
      fix: 'replace the host: see node_modules/konverge/docs/operations/add-remove-nodes.md',
    });
  }
  const report = parseReport(markers);
  return { unfinished: parseUnfinished(report), wasDiverged: report('cause').includes('diverged') };
}

/** A working member, through which the cluster is changed. */
interface Peer {
  readonly handle: HostHandle;
  /** Defines the shell function `e`. */
  readonly etcdctl: Script;
  readonly members: readonly EtcdMember[];
}

async function connectToPeer(context: Context, vars: Vars, working: readonly string[]): Promise<Peer> {
  const hosts = context.inventory.filter(({ name }) => working.includes(name));
  // A member that has started empty is a cluster of its own, and has a leader too.
  const results = await queryHosts(context, hosts, ({ read }) => read(databaseProbe(vars.external)));
  const handle = results.find(({ answer }) => answer)?.reach;
  if (handle === undefined)
    throw refused("no reachable etcd member has a quorum and the cluster's data", {
      fix: recoverQuorumFix(vars.cluster),
    });
  const etcdctl = vars.external
    ? localEtcdctl(handle.host.address)
    : defineStackedEtcdctl(controlPlaneTarget(handle, vars));
  const listed = await handle.read({
    script: named('etcd-members', lines(etcdctl, sh`e member list -w json`)),
    parse: (out) => parseMembers(out.toString('utf8'), ''),
  });
  return { handle, etcdctl, members: listed.map((member) => ({ ...member, healthy: working.includes(member.name) })) };
}

/** After an interruption, it starts again with the member that the interrupted run has added. */
async function replaceMember(context: Context, vars: Vars, peer: Peer, hasDiverged: boolean): Promise<void> {
  const { handle, etcdctl, members } = peer;
  const member = findEtcdMember({ ...context.host, members });
  const removal = member && checkMemberRemoval(members, member);
  if (removal?.allowed === false) throw refused(`etcd would lose its quorum: ${removal.sum}`, { fix: diagnoseFix });
  await context.ensure(file(replaceMemberMarker, { ...rootFile, content: hasDiverged ? divergedRecord : '' }));
  await stopMember(context, vars);
  await handle.ensure(
    waitForQuorum(etcdctl),
    member && removeEtcdMember(member, etcdctl),
    corruptAlarmCleared(etcdctl),
  );
  // The ID is the time of the run, which a saved plan must not depend on.
  const id = context.check ? 'TIME' : vars.id;
  const [current, previous] = [`${vars.dataDir}/member`, `${vars.dataDir}/member.before-${id}`];
  const [{ status }] = await context.ensure(
    command('etcd data directory', {
      changes: [{ path: `move ${current} to ${previous}` }],
      unless: sh`[ ! -e ${current} ]`,
      run: sh`mv -T ${current} ${previous}`,
    }),
  );
  if (status === 'changed' && !context.check)
    context.note(`the previous etcd data is kept in ${previous}: delete it after you have verified the cluster`);
  await withinSummary(joinSummary(context), () => joinMember(context, vars, peer));
}

/** The node's API server and controllers stop too, because they cache the member's data. */
async function stopMember(context: Context, vars: Vars): Promise<void> {
  if (vars.external) {
    await context.ensure(service('etcd.service', { running: false }));
    return;
  }
  await takeOutOfService(context, vars);
  await context.ensure(controlPlaneStopped(vars));
}

/** The stopped member may have been the leader. Unlike `endpoint health`, this request also succeeds under an alarm. */
const waitForQuorum = (etcdctl: Script): Resource<unknown> =>
  waitFor('the other etcd members have a leader', {
    until: lines(etcdctl, sh`e alarm list`),
    seconds: 60,
    fix: diagnoseFix,
  });

/** The alarm outlives its member, and etcd serves no keys while it is set. */
const corruptAlarmCleared = (etcdctl: Script): Resource<unknown> =>
  command('clear the alarm CORRUPT', {
    unless: lines(etcdctl, sh`alarms=$(e alarm list) && ! printf %s "$alarms" | grep -q CORRUPT`),
    run: lines(etcdctl, sh`e alarm disarm || exit`),
  });

/** What a dry run lists for the start of the new member, and of all that was stopped for it. */
const joinSummary = ({ host }: Context): Summary => ({ kind: 'etcd-member', id: host.name });

async function joinMember(context: Context, vars: Vars, peer: Peer): Promise<void> {
  const { host, check, ensure } = context;
  // A dry run still finds the old member, so the resources below would seem to be up to date.
  if (check) {
    const changes = [{ path: 'add as a learner' }, { path: 'start what was stopped' }, { path: 'promote the learner' }];
    const { kind, id } = joinSummary(context);
    await ensure(planned(kind, id, changes));
    return;
  }
  const members = formatInitialCluster(peer.members, host);
  await peer.handle.ensure(learnerAdded(host, peer.etcdctl));
  if (vars.external) {
    const content = initialEnvironment({ state: 'existing', token: vars.cluster, address: host.address, members });
    await ensure(file(initialEnv, { ...rootFile, content }), service('etcd.service', { running: true }));
  } else {
    const edit = { run: setEtcdFlag(parkedEtcdManifest, `--initial-cluster=${members}`), parse: () => undefined };
    await ensure(output('list the members in the manifest of etcd', edit), staticPodsStarted('etcd', ['etcd']));
  }
  await peer.handle.ensure(memberPromoted(host, peer.etcdctl));
}

async function resumeControlPlane(context: Context, vars: Vars): Promise<void> {
  const { host, ensure } = context;
  await ensure(
    staticPodsStarted('the API server and the controllers', controlPlaneComponents),
    waitForApiServer(host.name, hostApiServer(host, vars)),
  );
  await returnToService(context, vars);
}
