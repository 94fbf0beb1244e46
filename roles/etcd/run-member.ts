import { type AnyResource, absent, type Context, file, refused, service } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';
import {
  checkMemberRemoval,
  type EtcdMember,
  etcdPeerUrl,
  findEtcdMember,
  removeEtcdMember,
  transferLeadership,
} from '../../lib/kubernetes/internal.ts';
import { canReachQuorum, decideMember, type MemberDecision, type MemberStep } from './decide-member.ts';
import { initialEnvironment } from './flags.ts';
import { localEtcdctl, type MemberState } from './member-state.ts';
import { learnerAdded, memberPromoted, memberReady } from './membership.ts';
import { initialEnv, memberMarker } from './paths.ts';
import type { Peer } from './peers.ts';
import type { EtcdVars } from './vars.ts';

export interface MemberInputs {
  readonly own: MemberState;
  readonly peers: readonly Peer<MemberState>[];
  /** etcd is restarted when one of these is newer than what runs */
  readonly basis: readonly AnyResource[];
  /** under `--check`: the host that will have begun the cluster by the time it is this one's turn */
  readonly founder: string | undefined;
}

/** The host's member runs, votes, and has a quorum behind it. @throws Refused with what to do, where going on would do harm */
export async function runMember(context: Context, vars: EtcdVars, turn: MemberInputs): Promise<void> {
  const { host, ensure, note } = context;
  const others = turn.peers.map(({ name, state }) => ({ name, witness: state }));
  const scene = { ...host, own: turn.own, others, assumeNoCluster: vars.assumeNoCluster };
  const decision = afterFounding(decideMember(scene), turn.founder);
  if (decision.refuse !== undefined) throw refused(decision.refuse, { fix: decision.fix });
  const { steps } = decision;
  if (steps.length > 0) note(decision.why);
  const via = turn.peers.find(({ name }) => name === decision.via);
  await announce(context, steps, via);
  const begins = steps.includes('start') && !turn.own.data;
  if (begins) await ensure(beginning(context, vars, steps, via));
  await started(context, turn);
  if (steps.includes('vote')) await via?.reach?.ensure(memberPromoted(host, localEtcdctl(via.reach.host.address)));
  if (canReachQuorum(scene, decision)) await ensure(memberReady(host), beginsNoMore(context, begins));
  else note('it runs; there is no quorum until other members do as well');
}

/** etcd runs with what lies on the host. One that has to restart, and leads, hands over first: who asks just then could get an error. */
async function started({ host, ensure, read }: Context, { own, basis }: MemberInputs): Promise<void> {
  const daemon = service('etcd.service', { enabled: true, running: true, restartOn: basis });
  if (own.healthy && daemon.diff(await read(daemon.probe), { changed: () => false }).length > 0) {
    await ensure(transferLeadership(host.name, localEtcdctl(host.address)));
  }
  await ensure(
    file(memberMarker, { content: 'The data of etcd.service on this host is of konverge’s making.\n' }),
    daemon,
  );
}

/** `--check` changes nothing, so that for each host there seems to be no cluster yet. */
function afterFounding(decision: MemberDecision, founder: string | undefined): MemberDecision {
  if (founder === undefined || decision.refuse !== undefined || !decision.steps.includes('found')) return decision;
  return { steps: ['add', 'start', 'vote'], why: `${founder} will have begun the cluster`, via: founder };
}

/** etcd knows of the member. Shows the arithmetic first, and refuses what would cost the quorum. */
async function announce(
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
        fix: 'bring the other members back first (`systemctl status etcd`, `journalctl -u etcd` on them)',
      });
    }
    note(`etcd: ${sum}`);
    await via.reach.ensure(removeEtcdMember(stale, etcdctl));
  }
  if (steps.includes('add')) await via.reach.ensure(learnerAdded(host, etcdctl));
}

function beginning(
  { host }: Context,
  { token }: EtcdVars,
  steps: readonly MemberStep[],
  via: Peer<MemberState> | undefined,
) {
  const { name, address } = host;
  const own = { name, peerUrl: etcdPeerUrl(address) };
  const members = [...(via?.state?.members ?? []).flatMap(asInitial).filter((each) => !isSame(each, own)), own];
  const state = steps.includes('found') ? 'new' : 'existing';
  return file(initialEnv, { content: initialEnvironment({ state, token, address, members }) });
}

/** What it began with is gone: the unit says why. `began`: in this run, or, under `--check`, in the one to come. */
const beginsNoMore = ({ check }: Context, began: boolean): AnyResource =>
  check && began ? planned('absent', initialEnv, [{ path: 'path', from: 'a file' }]) : absent(initialEnv);

interface Initial {
  readonly name: string;
  readonly peerUrl: string;
}

const asInitial = ({ id, name, peerUrls }: EtcdMember): readonly Initial[] =>
  peerUrls.map((peerUrl) => ({ name: name || `unnamed-${id}`, peerUrl }));

/** The same host: of the old self of a machine that was built anew nothing is left. */
const isSame = (a: Initial, b: Initial): boolean => a.name === b.name || a.peerUrl === b.peerUrl;
