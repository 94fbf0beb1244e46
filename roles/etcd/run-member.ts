import { initialEnvironment } from '../../kube/etcd/external/initial-environment.ts';
import { initialEnv, memberMarker } from '../../kube/etcd/external/paths.ts';
import { localEtcdctl, type Peer } from '../../kube/etcd/external/peers.ts';
import type { EtcdVars } from '../../kube/etcd/external/vars.ts';
import { learnerAdded, memberPromoted, removeEtcdMember, transferLeadership } from '../../kube/etcd/member-changes.ts';
import { checkMemberRemoval, formatInitialCluster } from '../../kube/etcd/members.ts';
import { findEtcdMember } from '../../kube/kubeadm/decide-join.ts';
import {
  type AnyResource,
  absent,
  type Context,
  file,
  type HostView,
  type Resource,
  refused,
  service,
  sh,
  waitFor,
} from '../../lib/index.ts';
import { planned, rootFile } from '../../lib/internal.ts';
import {
  canReachQuorum,
  decideMember,
  type MemberDecision,
  type MemberState,
  type MemberStep,
} from './decide-member.ts';

interface MemberInputs {
  readonly local: MemberState;
  readonly peers: readonly Peer<MemberState>[];
  /** etcd is restarted if one of these changed since it started. */
  readonly restartOn: readonly AnyResource[];
  /** In a dry run: the earlier host that would have bootstrapped the cluster. */
  readonly bootstrapHost: string | undefined;
}

/** Starts the host's member and makes it a healthy voting member. @throws Refused if proceeding would be unsafe */
export async function runMember(context: Context, vars: EtcdVars, inputs: MemberInputs): Promise<void> {
  const { host, ensure, note } = context;
  const situation = { ...host, local: inputs.local, others: inputs.peers, assumeNoCluster: vars.assumeNoCluster };
  const decision = adjustForDryRun(decideMember(situation), inputs.bootstrapHost);
  if (decision.refuse !== undefined) throw refused(decision.refuse, { fix: decision.fix });
  const { steps } = decision;
  if (steps.length > 0) note(decision.reason);
  const via = inputs.peers.find(({ name }) => name === decision.via);
  await registerMember(context, steps, via);
  const isFirstStart = steps.includes('start') && !inputs.local.hasData;
  if (isFirstStart) await ensure(initialEnvFile(context, vars, steps, via));
  await startMember(context, inputs);
  if (steps.includes('promote')) await via?.reach?.ensure(memberPromoted(host, localEtcdctl(via.reach.host.address)));
  if (canReachQuorum(situation, decision)) await ensure(memberReady(host), initialEnvRemoved(context, isFirstStart));
  else note('etcd is running, but has no quorum until more members start');
}

/** Starts or restarts etcd. A leader transfers leadership before it restarts, so that client requests do not fail. */
export async function startMember(
  { host, ensure, read }: Context,
  { local, restartOn }: Pick<MemberInputs, 'local' | 'restartOn'>,
): Promise<void> {
  const etcdService = service('etcd.service', { enabled: true, running: true, restartOn });
  if (local.healthy && etcdService.diff(await read(etcdService.probe), { changed: () => false }).length > 0) {
    await ensure(transferLeadership(host.name, localEtcdctl(host.address)));
  }
  await ensure(
    file(memberMarker, { ...rootFile, content: 'The data of etcd.service on this host is of konverge’s making.\n' }),
    etcdService,
  );
}

/** A dry run changes nothing, so every host would otherwise decide to bootstrap the cluster. */
function adjustForDryRun(decision: MemberDecision, bootstrapHost: string | undefined): MemberDecision {
  if (bootstrapHost === undefined || decision.refuse !== undefined || !decision.steps.includes('bootstrap'))
    return decision;
  return {
    steps: ['add', 'start', 'promote'],
    reason: `${bootstrapHost} will bootstrap the etcd cluster first`,
    via: bootstrapHost,
  };
}

/** Removes a stale member and adds the host as a learner, as `steps` requires. Refuses to break quorum. */
async function registerMember(
  { host, note }: Context,
  steps: readonly MemberStep[],
  via: Peer<MemberState> | undefined,
): Promise<void> {
  if (via?.reach === undefined) return;
  const etcdctl = localEtcdctl(via.reach.host.address);
  const members = via.state?.members ?? [];
  const stale = steps.includes('remove') ? findEtcdMember({ ...host, members }) : undefined;
  if (stale !== undefined) {
    const { allowed, sum } = checkMemberRemoval(members, stale);
    if (!allowed) {
      throw refused(`etcd would lose its quorum: ${sum}`, {
        fix: 'recover the other members first: see `systemctl status etcd` and `journalctl -u etcd` on their hosts',
      });
    }
    note(`etcd: ${sum}`);
    await via.reach.ensure(removeEtcdMember(stale, etcdctl));
  }
  if (steps.includes('add')) await via.reach.ensure(learnerAdded(host, etcdctl));
}

function initialEnvFile(
  { host }: Context,
  { token }: EtcdVars,
  steps: readonly MemberStep[],
  via: Peer<MemberState> | undefined,
) {
  const members = formatInitialCluster(via?.state?.members ?? [], host);
  const state = steps.includes('bootstrap') ? 'new' : 'existing';
  return file(initialEnv, {
    ...rootFile,
    content: initialEnvironment({ state, token, address: host.address, members }),
  });
}

/** Removes the initial cluster settings; the unit template explains why. In a dry run, the file was never written. */
const initialEnvRemoved = ({ check }: Context, wasFirstStart: boolean): AnyResource =>
  check && wasFirstStart ? planned('absent', initialEnv, [{ path: 'delete the file' }]) : absent(initialEnv);

/** Waits until the local member is a healthy voting member of a cluster with quorum. */
function memberReady({ name, address }: HostView): Resource<unknown> {
  return waitFor(`etcd member ${name} is healthy`, {
    until: sh`${localEtcdctl(address)}
e endpoint health`,
    seconds: 120,
    fix: `see \`journalctl -u etcd\` on ${name} and check that all members can reach each other on port 2380, then run again to resume`,
  });
}
