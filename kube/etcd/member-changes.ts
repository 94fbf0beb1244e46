import { type Change, command, type HostView, lines, type Resource, type Script, sh } from '../../lib/index.ts';
import { poll } from '../../lib/internal.ts';
import { describeMember, type EtcdMember, etcdPeerUrl } from './members.ts';
import { type EtcdState, findLeader, optionalEtcdStateProbe } from './state.ts';

/** Repeats a change that etcd may reject at first. After the time limit, it exits 1 with the last error. */
const retryMemberChange = (change: Script, limits: Parameters<typeof poll>[1]): Script =>
  sh`${poll(sh`output=$(${change} 2>&1)`, limits)} || { echo "$output" >&2; exit 1; }`;

/** Removes an etcd member. The caller must check the quorum first. `etcdctl` defines the shell function `e`. */
export function removeEtcdMember(member: EtcdMember, etcdctl: Script): Resource<unknown> {
  return command(`remove etcd member ${describeMember(member)} (${member.id})`, {
    unless: sh`${etcdctl}
list=$(e member list) || exit 1
case $list in *${member.id},*) exit 1 ;; esac`,
    run: sh`${etcdctl}
e member remove ${member.id} || exit`,
  });
}

/** Changes the peer URL of a member. It waits for the quorum that this needs. */
export function movedEtcdMember(from: string, to: string, etcdctl: Script): Resource<unknown> {
  const update = sh` ${etcdctl}
list=$(e member list) || exit 1
id=$(printf '%s\n' "$list" | grep -F ${`, ${from},`} | cut -d, -f1)
[ -z "$id" ] || e member update "$id" --peer-urls=${to}`;
  return command('etcd member', {
    changes: [{ path: 'peer URL', from, to }],
    unless: lines(etcdctl, sh`e member list | grep -qF ${`, ${to},`}`),
    run: retryMemberChange(update, { seconds: 240, every: 3 }),
  });
}

/**
 * Adds the host as a learner, which cannot cost the cluster its quorum if it never starts. `etcdctl` defines the shell
 * function `e`. Retries, because etcd accepts a new member only after all members have been connected for a few
 * seconds.
 */
export function learnerAdded({ name, address }: HostView, etcdctl: Script): Resource<unknown> {
  const url = etcdPeerUrl(address);
  const isListed = sh`list=$(e member list) || exit 1
case $list in *${`, ${url}, `}*) ;; *) exit 1 ;; esac`;
  // A request that timed out may have added the member.
  const add = sh`output=$(e member add ${name} --learner --peer-urls=${url} 2>&1) || ( ${isListed} )`;
  return command(`etcd member ${name}`, {
    changes: [{ path: 'add as a learner' }],
    what: `add etcd member ${name} as a learner`,
    unless: sh`${etcdctl}
${isListed}`,
    run: sh`${etcdctl}
${poll(add, { seconds: 300, every: 3 })} || { echo "$output" >&2; exit 1; }`,
    timeout: 400,
  });
}

/** Promotes the host's learner to a voting member. etcd allows this once the learner has caught up. */
export function memberPromoted({ name, address }: HostView, etcdctl: Script): Resource<unknown> {
  const url = etcdPeerUrl(address);
  const findMember = sh`member=$(e member list | grep -F ${`, ${url}, `})`;
  return command(`voting etcd member ${name}`, {
    changes: [{ path: 'promote the learner' }],
    what: `promote etcd member ${name}`,
    unless: sh`${etcdctl}
${findMember} || exit 1
case $member in *', started, '*', false') ;; *) exit 1 ;; esac`,
    run: sh`${etcdctl}
${findMember} || { echo ${`no member at ${url}`} >&2; exit 1; }
${retryMemberChange(sh`e member promote "\${member%%,*}"`, { seconds: 400, every: 2 })}`,
    timeout: 460,
  });
}

/** Promotes a learner to a voting member. etcd accepts this once the learner has caught up. */
export function promoteEtcdMember(member: EtcdMember, etcdctl: Script): Resource<unknown> {
  return command(`promote etcd member ${describeMember(member)} (${member.id})`, {
    unless: sh`${etcdctl}
list=$(e member list) || exit 1
printf '%s\n' "$list" | grep -q '^${member.id}, .*, false$'`,
    run: sh`${etcdctl}
${retryMemberChange(sh`e member promote ${member.id}`, { seconds: 240, every: 3 })}`,
    timeout: 300,
  });
}

/**
 * Moves etcd leadership away from a member that is about to restart. Otherwise requests stall, and some fail, until the
 * next election. Does nothing if etcd does not respond or no other member can lead. `etcdctl` must define the shell
 * function `e` for this member, because only the leader can transfer leadership.
 */
export function transferLeadership(name: string, etcdctl: Script): Resource<EtcdState | undefined> {
  return {
    kind: 'etcd',
    id: `move leadership away from ${name}`,
    effect: 'temporary',
    probe: optionalEtcdStateProbe(etcdctl),
    diff(state): readonly Change[] {
      const successor = state && findSuccessor(state, name);
      return successor === undefined ? [] : [{ path: 'leader', from: name, to: successor.name }];
    },
    async apply(host, state) {
      const successor = state && findSuccessor(state, name);
      if (successor === undefined) return;
      await host.run(
        sh`${etcdctl}
e move-leader ${successor.id}`,
        { what: `transfer etcd leadership to ${successor.name}` },
      );
    },
  };
}

/** Returns the member that can take over, or undefined if there is none or `name` is not the leader. */
const findSuccessor = (state: EtcdState, name: string): EtcdMember | undefined =>
  findLeader(state) === name
    ? state.members.find((member) => member.name !== name && !member.learner && member.healthy)
    : undefined;
