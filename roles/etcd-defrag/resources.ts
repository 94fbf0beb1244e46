import { type Change, type Resource, type Script, sh } from '../../lib/index.ts';
import { type EtcdState, etcdStateProbe, type MemberStatus } from '../../lib/kubernetes/internal.ts';
import { formatUsage, hasNoSpaceAlarm, needsDefrag } from './space.ts';

/** A large file takes minutes, in which the member answers nobody. */
const longest = 900;

/** The file of the member `name` is hardly larger than its data. `etcdctl` defines the shell function `e`, which asks this member. */
export function defragmentedMember(name: string, etcdctl: Script): Resource<EtcdState> {
  const own = ({ members, statuses }: EtcdState): MemberStatus | undefined => {
    const id = members.find((member) => member.name === name)?.id;
    return statuses.find((status) => status.id === id);
  };
  return {
    kind: 'etcd-file',
    id: name,
    probe: etcdStateProbe(etcdctl),
    diff(view): readonly Change[] {
      const status = own(view);
      return status === undefined || !needsDefrag(status)
        ? []
        : [{ path: 'size', from: formatUsage(status), to: 'its data' }];
    },
    async apply(host) {
      await host.run(
        sh`${etcdctl}
seconds=${longest}
e defrag --command-timeout=${longest}s`,
        { what: `defragment the etcd of ${name}`, timeout: longest + 60 },
      );
    },
  };
}

/**
 * etcd takes writes again: the history of its keys is dropped, every member gives back what that had taken, and the alarm is off. Where the
 * data themselves fill the quota, the next write raises it again.
 */
export function noSpaceAlarmCleared(etcdctl: Script): Resource<EtcdState> {
  return {
    kind: 'etcd',
    id: 'takes writes',
    probe: etcdStateProbe(etcdctl),
    diff: (view) => (hasNoSpaceAlarm(view) ? [{ path: 'alarm', from: 'NOSPACE', to: 'off' }] : []),
    async apply(host, { statuses }) {
      const revision = Math.max(...statuses.map((status) => status.revision));
      await host.run(
        sh`${etcdctl}
seconds=${longest}
e compact ${revision} --physical --command-timeout=${longest}s || exit 1
e defrag --cluster --command-timeout=${longest}s || exit 1
e alarm disarm`,
        { what: 'make room in etcd', timeout: 4 * longest },
      );
    },
  };
}
