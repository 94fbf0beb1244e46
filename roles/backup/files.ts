import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

/** Returns a name such as `lab-2026-12-19T183012Z.tgz`, with `.age` appended if encrypted. Names sort by age. */
export const backupName = (cluster: string, at: Date, isEncrypted: boolean): string =>
  `${cluster}-${at.toISOString().replaceAll(':', '').replace(/\.\d+/, '')}.tgz${isEncrypted ? '.age' : ''}`;

/** Whether `name` is the file name of a backup of `cluster`. */
export const isBackupOf = (cluster: string, name: string): boolean =>
  name.startsWith(`${cluster}-`) && /^\d{4}-\d\d-\d\dT\d{6}Z\.tgz(\.age)?$/.test(name.slice(cluster.length + 1));

/** Returns the time in a backup's file name, or undefined if `name` is not such a name. */
export function parseBackupTime(name: string): Date | undefined {
  const [, day, hour, minute, second] = /-(\d{4}-\d\d-\d\d)T(\d\d)(\d\d)(\d\d)Z\.tgz(?:\.age)?$/.exec(name) ?? [];
  return day === undefined ? undefined : new Date(`${day}T${hour}:${minute}:${second}Z`);
}

/** Deletes all but the newest `keep` backups of the cluster and returns the names of the deleted files. */
export function pruneBackups(folder: string, cluster: string, keep: number): readonly string[] {
  const old = readdirSync(folder)
    .filter((name) => isBackupOf(cluster, name))
    .toSorted()
    .toReversed()
    .slice(keep);
  for (const name of old) rmSync(join(folder, name));
  return old;
}
