import type { EtcdState, MemberStatus } from '../../lib/kubernetes/internal.ts';

const MiB = 2 ** 20;

/** Whether etcd takes no writes any more, since the file of a member has reached its quota. */
export const hasNoSpaceAlarm = ({ alarms }: Pick<EtcdState, 'alarms'>): boolean =>
  alarms.some((alarm) => alarm.startsWith('NOSPACE'));

/** Whether a member is to give back what is free in its file. While it does, it answers nobody: so only for much. */
export const needsDefrag = ({ size, inUse }: Pick<MemberStatus, 'size' | 'inUse'>): boolean =>
  size - inUse > Math.max(100 * MiB, size / 2);

/** `2.1 GiB, of which 400 MiB are data` */
export function formatUsage({ size, inUse }: Pick<MemberStatus, 'size' | 'inUse'>): string {
  const said = (bytes: number): string =>
    bytes >= 1024 * MiB ? `${(bytes / 1024 / MiB).toFixed(1)} GiB` : `${Math.ceil(bytes / MiB)} MiB`;
  return `${said(size)}, of which ${said(inUse)} are data`;
}
