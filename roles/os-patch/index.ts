import { shareReads } from '../../kube/api/shared-reads.ts';
import { hostApiServer, listControlPlanes, requireControlPlane } from '../../kube/control-plane/nodes.ts';
import { drainNode, drainPrecondition } from '../../kube/drain/drain.ts';
import { checkDrain } from '../../kube/drain/obstacles.ts';
import { isOnlyNode } from '../../kube/drain/only-node.ts';
import { etcdHosts } from '../../kube/etcd/external/peers.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import {
  asKonvergeError,
  type Context,
  defineRole,
  type HostHandle,
  type RoleContext,
  refused,
} from '../../lib/index.ts';
import {
  assertNoProblems,
  formatCount,
  listUpdateChanges,
  type PendingUpdates,
  pendingUpdatesProbe,
  planned,
  updatesDownloaded,
  updatesInstalled,
} from '../../lib/internal.ts';
import { checkAvailability } from './availability.ts';
import { assertBootSpace, bootSpaceProbe, installsKernel } from './boot-space.ts';
import { kubeletRunning, leaveService, prepareReboot, resumeService } from './control-plane.ts';
import {
  cordonReason,
  type HostState,
  hostStateProbe,
  localHaproxyReloaded,
  patchFinished,
  patchStarted,
  uncordonedAfterPatch,
  waitForNode,
} from './node.ts';
import { describeRebootReason, predictReboot, rebooted } from './reboot.ts';
import { listExcluded, type OsPatchVars, osPatchVars } from './vars.ts';

/**
 * Installs the operating system's updates and reboots if needed, while the host is out of service. Run it on one
 * control-plane node or etcd host at a time (`serial: 1`).
 */
export const osPatch = defineRole({ name: 'os-patch', vars: osPatchVars, run });

type Observer = Pick<Context, 'read' | 'note'>;

interface Work {
  readonly updates: PendingUpdates;
  readonly hasUpdates: boolean;
  /** Whether the host needs a reboot even before the updates, and gets it. */
  readonly reboots: boolean;
}

async function run(context: RoleContext, vars: OsPatchVars): Promise<void> {
  const state = await context.read(hostStateProbe);
  if (vars.step === 'resume' && !state.isPatchUnfinished) return;
  // In a dry run, the step `resume` has listed this host's changes.
  if (vars.step !== 'resume' && state.isPatchUnfinished && context.check) return;
  const work = await findWork(context, vars);
  if (vars.step === 'check') return checkPatch(context, vars, state, work);
  if (vars.step === 'prepare') return prepare(context, vars, state, work);
  if (hasWork(work)) await patch(context, vars, state, work);
  else if (!state.isPatchUnfinished) return;
  await finish(context, vars, state);
}

async function findWork(context: Observer, vars: OsPatchVars): Promise<Work> {
  const updates = await readUpdates(context, vars);
  const hasUpdates = listUpdateChanges(updates).length > 0;
  return { updates, hasUpdates, reboots: await decideReboot(context, vars, !hasUpdates && vars.step === 'patch') };
}

const hasWork = ({ hasUpdates, reboots }: Work): boolean => hasUpdates || reboots;

/** An unreachable repository must not keep a host out of service, so `resume` leaves that error to the later steps. */
async function readUpdates({ read }: Observer, vars: OsPatchVars): Promise<PendingUpdates> {
  const { plan, ...rest } = await read(pendingUpdatesProbe(listExcluded(vars)));
  return plan === undefined || (plan.failed && vars.step === 'resume') ? rest : { ...rest, plan };
}

/** Returns whether to reboot now. With `explain`, notes a reboot that is left to the operator. */
async function decideReboot(context: Observer, vars: OsPatchVars, explain: boolean): Promise<boolean> {
  const state = await context.read(rebooted(vars).probe);
  const reason = describeRebootReason(state, vars.rebootOnce);
  if (reason === undefined) return false;
  if (vars.reboot && !state.isController) return true;
  const obstacle = vars.reboot ? 'konverge runs on this host' : 'patch.reboot is false';
  if (explain) context.note(`needs a reboot for ${reason}, but ${obstacle}`);
  return false;
}

/** @throws Refused if the host itself is not ready for its updates */
async function checkHost({ host, read }: Context, state: HostState, work: Work): Promise<void> {
  if (state.isUpgradeUnfinished) {
    throw refused(`the upgrade of ${host.name} is unfinished`, { fix: 'run `npx konverge upgrade` first' });
  }
  if (hasWork(work) && installsKernel(work.updates)) assertBootSpace(await read(bootSpaceProbe));
}

/** Finds what would stop the patch of this host. It changes nothing, so all hosts can run it before the first download. */
async function checkPatch(context: Context, vars: OsPatchVars, state: HostState, work: Work): Promise<void> {
  await checkHost(context, state, work);
  if (!hasWork(work)) return;
  try {
    await checkAvailability(context, vars, state);
  } catch (error) {
    if (asKonvergeError(error).code !== 'Refused' || !(await followsPatchedMember(context, vars))) throw error;
  }
  const via = await findDrainHost(context, vars, state);
  if (via === undefined) return;
  assertNoProblems(await checkDrain(context, shareReads(context, via, { purpose: 'patch' }), vars));
}

/** Whether a host that is patched before this one has work. Its patch may repair what is unavailable now. */
async function followsPatchedMember(context: Context, vars: OsPatchVars): Promise<boolean> {
  const controlPlanes = listControlPlanes(context.inventory, vars.controlPlaneGroup);
  const etcdOnly = etcdHosts(context.inventory, vars.etcdGroup).filter((host) => !controlPlanes.includes(host));
  const order = [...etcdOnly, ...controlPlanes];
  const earlier = order.slice(
    0,
    order.findIndex(({ name }) => name === context.host.name),
  );
  const results = await queryHosts(context, earlier, (other) =>
    findWork({ read: other.read, note: context.note }, vars),
  );
  return results.some(({ answer }) => answer !== undefined && hasWork(answer));
}

async function prepare(context: Context, vars: OsPatchVars, state: HostState, work: Work): Promise<void> {
  const { host, ensure, note } = context;
  await checkHost(context, state, work);
  if (!hasWork(work)) return;
  await ensure(updatesDownloaded(work.updates, listExcluded(vars)));
  const count = work.updates.plan?.packages.length ?? 0;
  if (work.updates.plan?.failed === true) note('the pending updates cannot be listed');
  else note(`${formatCount(count, 'update')} pending${work.reboots ? '; needs a reboot' : ''}`);
  const via = await findDrainHost(context, vars, state);
  await via?.ensure(drainPrecondition(host.name, hostApiServer(via.host, vars), vars));
}

const needsApi = 'recover a control-plane node first: draining and uncordoning need the API';

/** Returns the control-plane node that drains this host, or undefined if its pods have nowhere to go. */
async function findDrainHost(context: Context, vars: OsPatchVars, state: HostState): Promise<HostHandle | undefined> {
  if (!state.isNode) return undefined;
  const via = await requireControlPlane(context, vars, needsApi, context.host.name);
  return (await isOnlyNode(context, via, vars)) ? undefined : via;
}

async function patch(context: RoleContext, vars: OsPatchVars, state: HostState, work: Work): Promise<void> {
  const { host, ensure, check, note } = context;
  await ensure(updatesDownloaded(work.updates, listExcluded(vars)));
  const only = await checkAvailability(context, vars, state);
  if (only !== undefined) note(`${host.name} is the only ${only}, so the API is down if it reboots`);
  await drain(context, vars, state);
  await leaveService(context, vars, state);
  await ensure(updatesInstalled(work.updates, listExcluded(vars)));
  const resource = rebooted(vars);
  if (await decideReboot(context, vars, work.hasUpdates)) {
    // The drain and the update can take long enough for another host to fail.
    await checkAvailability(context, vars, state);
    await prepareReboot(context, vars, state);
    await ensure(resource);
  } else if (check && vars.reboot) await ensure(planned(resource.kind, resource.id, predictReboot(work.updates)));
}

async function drain(context: RoleContext, vars: OsPatchVars, state: HostState): Promise<void> {
  const { host, ensure, note } = context;
  const via = await findDrainHost(context, vars, state);
  await ensure(patchStarted(state.isNode ? host.name : undefined));
  if (state.isNode && via === undefined) note(`${host.name} is the only Node, so it is not drained`);
  if (via === undefined) return;
  const options = { ...vars, why: cordonReason, seconds: vars.drainSeconds };
  await drainNode(context, { node: host.name, via, api: hostApiServer(via.host, vars) }, options);
}

async function finish(context: Context, vars: OsPatchVars, state: HostState): Promise<void> {
  const { host, inventory, ensure } = context;
  if (state.isNode) await ensure(kubeletRunning, vars.endpointMode === 'node-local' && localHaproxyReloaded);
  await resumeService(context, vars, state);
  if (state.isNode) {
    await ensure(waitForNode(host.name));
    // The drains of this batch keep the first control-plane node busy.
    const [first] = listControlPlanes(inventory, vars.controlPlaneGroup);
    const via = await requireControlPlane(context, vars, needsApi, first?.name);
    const isDrained = !(await isOnlyNode(context, via, vars));
    await via.ensure(isDrained && uncordonedAfterPatch(host.name, hostApiServer(via.host, vars)));
  }
  await ensure(patchFinished);
}
