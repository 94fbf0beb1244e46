import { command, type Resource, type Script, scaledTimeout, sh } from '../../index.ts';
import { describeMember, type EtcdMember } from './members.ts';

/**
 * etcd no longer lists the member. The caller has made sure that the others are a quorum without it. `etcdctl` defines the
 * shell function `e`.
 */
export function removeEtcdMember(member: EtcdMember, etcdctl: Script): Resource<unknown> {
  return command(`etcd member ${describeMember(member)} (${member.id}) removed`, {
    unless: sh`${etcdctl}
list=$(e member list) || exit 1
case $list in *${member.id},*) exit 1 ;; esac`,
    run: sh`${etcdctl}
e member remove ${member.id}`,
  });
}

/** The member votes. etcd agrees to that once it has caught up. */
export function promoteEtcdMember(member: EtcdMember, etcdctl: Script): Resource<unknown> {
  return command(`etcd member ${describeMember(member)} (${member.id}) votes`, {
    unless: sh`${etcdctl}
list=$(e member list) || exit 1
printf '%s\n' "$list" | grep -q '^${member.id}, .*, false$'`,
    run: sh`${etcdctl}
n=0
until said=$(e member promote ${member.id} 2>&1); do
  n=$((n + 1)); [ $n -lt ${scaledTimeout(40)} ] || { echo "$said" >&2; exit 1; }
  sleep 3
done`,
    timeout: 240,
  });
}
