import { localEtcdctl } from '../../kube/etcd/external/member-state.ts';
import { etcdPeerUrl } from '../../kube/etcd/members.ts';
import { command, type HostView, type Resource, type Script, scaledTimeout, sh, waitFor } from '../../lib/index.ts';

/**
 * Adds the host as a learner, which cannot cost the cluster its quorum if it never starts. `etcdctl` defines the shell
 * function `e`. Retries, because etcd accepts a new member only after all members have been connected for a few
 * seconds.
 */
export function learnerAdded({ name, address }: HostView, etcdctl: Script): Resource<unknown> {
  const url = etcdPeerUrl(address);
  const isListed = sh`list=$(e member list) || exit 1
case $list in *${`, ${url}, `}*) ;; *) exit 1 ;; esac`;
  return command(`etcd member ${name}`, {
    changes: [{ path: 'add as a learner' }],
    what: `add etcd member ${name} as a learner`,
    unless: sh`${etcdctl}
${isListed}`,
    run: sh`${etcdctl}
n=0
until output=$(e member add ${name} --learner --peer-urls=${url} 2>&1); do
  ( ${isListed} ) && exit 0
  n=$((n + 1)); [ $n -lt ${scaledTimeout(20)} ] || { echo "$output" >&2; exit 1; }
  sleep 3
done`,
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
n=0
until output=$(e member promote "\${member%%,*}" 2>&1); do
  n=$((n + 1)); [ $n -lt ${scaledTimeout(60)} ] || { echo "$output" >&2; exit 1; }
  sleep 2
done`,
    timeout: 400,
  });
}

/** Waits until the local member is a healthy voting member of a cluster with quorum. */
export function memberReady({ name, address }: HostView): Resource<unknown> {
  return waitFor(`etcd member ${name} is healthy`, {
    until: sh`${localEtcdctl(address)}
e endpoint health`,
    seconds: 120,
    fix: `see \`journalctl -u etcd\` on ${name} and check that all members can reach each other on port 2380, then run again to resume`,
  });
}
