// The file names of backups: CLUSTER-TIME[-ID][.unverified].tgz[.age]. Those of one cluster sort by age.

export interface BackupName {
  readonly cluster: string;
  readonly at: Date;
  /** See cluster-id.ts. The backups of the nodes' timers have none, nor do those of 0.22 and earlier. */
  readonly id: string | undefined;
  /** Whether etcdutl has failed on the snapshot. Such a file does not count as a backup. */
  readonly isUnverified: boolean;
  readonly isEncrypted: boolean;
}

export const unverifiedSuffix = '.unverified';

/** Returns a name such as `lab-2026-12-19T183012Z-3f2a9c1e.tgz.age`. */
export function formatBackupName({ cluster, at, id, isUnverified, isEncrypted }: BackupName): string {
  const time = at.toISOString().replaceAll(':', '').replace(/\.\d+/, '');
  const stem = [cluster, time, id].filter((part) => part !== undefined).join('-');
  return `${stem}${isUnverified ? unverifiedSuffix : ''}.tgz${isEncrypted ? '.age' : ''}`;
}

const namePattern = /^(.+)-(\d{4}-\d\d-\d\d)T(\d\d)(\d\d)(\d\d)Z(?:-([\da-f]{8}))?(\.unverified)?\.tgz(\.age)?$/;

/** Returns undefined for the name of any other file. */
export function parseBackupName(name: string): BackupName | undefined {
  const [, cluster, day, hour, minute, second, id, unverified, age] = namePattern.exec(name) ?? [];
  if (cluster === undefined) return undefined;
  const at = new Date(`${day}T${hour}:${minute}:${second}Z`);
  return { cluster, at, id, isUnverified: unverified !== undefined, isEncrypted: age !== undefined };
}
