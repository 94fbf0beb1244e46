import { type EtcdState, etcdStateProbe, type MemberStatus } from '../../kube/etcd/state.ts';
import { type Change, type Resource, type Script, sh } from '../../lib/index.ts';

const MiB = 2 ** 20;

/** Whether etcd rejects writes because a member's database has reached its quota. */
export const hasNoSpaceAlarm = ({ alarms }: Pick<EtcdState, 'alarms'>): boolean =>
  alarms.some((alarm) => alarm.startsWith('NOSPACE'));

/** Defragmentation blocks the member, so it is only worthwhile if it reclaims a lot of space. */
export const needsDefrag = ({ size, inUse }: Pick<MemberStatus, 'size' | 'inUse'>): boolean =>
  size - inUse > Math.max(100 * MiB, size / 2);

/** Formats the database size, such as `2.1 GiB (400 MiB in use)`. */
export function formatUsage({ size, inUse }: Pick<MemberStatus, 'size' | 'inUse'>): string {
  const formatSize = (bytes: number): string =>
    bytes >= 1024 * MiB ? `${(bytes / 1024 / MiB).toFixed(1)} GiB` : `${Math.ceil(bytes / MiB)} MiB`;
  return `${formatSize(size)} (${formatSize(inUse)} in use)`;
}

/** Defragmenting a large database takes minutes, during which the member serves no requests. */
const timeoutSeconds = 900;

/** Defragments the member `name` if needed. `etcdctl` defines the shell function `e` for this member. */
export function defragmentedMember(name: string, etcdctl: Script): Resource<EtcdState> {
  const findStatus = ({ members, statuses }: EtcdState): MemberStatus | undefined => {
    const id = members.find((member) => member.name === name)?.id;
    return statuses.find((status) => status.id === id);
  };
  return {
    kind: 'etcd-file',
    id: name,
    probe: etcdStateProbe(etcdctl),
    diff(state): readonly Change[] {
      const status = findStatus(state);
      return status === undefined || !needsDefrag(status)
        ? []
        : [{ path: 'database', from: formatUsage(status), to: 'defragmented', isMeasured: true }];
    },
    async apply(host) {
      await host.run(
        sh`${etcdctl}
seconds=${timeoutSeconds}
e defrag --command-timeout=${timeoutSeconds}s`,
        { what: `defragment etcd member ${name}`, timeout: timeoutSeconds + 60 },
      );
    },
  };
}

/**
 * Compacts the key history, defragments every member and disarms the NOSPACE alarm. If the live data alone exceeds the
 * quota, the next write raises the alarm again.
 */
export function noSpaceAlarmCleared(etcdctl: Script): Resource<EtcdState> {
  return {
    kind: 'etcd',
    id: 'accepts writes',
    probe: etcdStateProbe(etcdctl),
    diff: (state) => (hasNoSpaceAlarm(state) ? [{ path: 'alarm', from: 'NOSPACE', to: 'cleared' }] : []),
    async apply(host, { statuses }) {
      const revision = Math.max(...statuses.map((status) => status.revision));
      await host.run(
        sh`${etcdctl}
seconds=${timeoutSeconds}
# The alarm blocks new revisions, so an earlier run or the API server may have compacted up to this one.
output=$(e compact ${revision} --physical --command-timeout=${timeoutSeconds}s 2>&1) ||
  case $output in *'revision has been compacted'*) ;; *) printf '%s\n' "$output" >&2; exit 1 ;; esac
e defrag --cluster --command-timeout=${timeoutSeconds}s || exit 1
e alarm disarm`,
        { what: 'compact and defragment etcd', timeout: 4 * timeoutSeconds },
      );
    },
  };
}
