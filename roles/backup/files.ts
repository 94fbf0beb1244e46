import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

/** `lab-2026-12-19T183012Z.tgz`, with `.age` when it is encrypted: names sort by age. */
export const backupName = (cluster: string, at: Date, isEncrypted: boolean): string =>
  `${cluster}-${at.toISOString().replaceAll(':', '').replace(/\.\d+/, '')}.tgz${isEncrypted ? '.age' : ''}`;

/** Whether a file is a backup of this cluster, by its name. */
export const isBackupOf = (cluster: string, name: string): boolean =>
  name.startsWith(`${cluster}-`) && /^\d{4}-\d\d-\d\dT\d{6}Z\.tgz(\.age)?$/.test(name.slice(cluster.length + 1));

/** When a backup of that name was made; undefined = the name is none of a backup. */
export function parseBackupTime(name: string): Date | undefined {
  const [, day, hour, minute, second] = /-(\d{4}-\d\d-\d\d)T(\d\d)(\d\d)(\d\d)Z\.tgz(?:\.age)?$/.exec(name) ?? [];
  return day === undefined ? undefined : new Date(`${day}T${hour}:${minute}:${second}Z`);
}

/** Afterwards there is the folder, for our user alone if we made it. */
export const makeFolder = (folder: string): void => void mkdirSync(folder, { recursive: true, mode: 0o700 });

/** Afterwards no more than `keep` backups of the cluster are there: the newest. What it returns are those that went. */
export function pruneBackups(folder: string, cluster: string, keep: number): readonly string[] {
  const old = readdirSync(folder)
    .filter((name) => isBackupOf(cluster, name))
    .toSorted()
    .toReversed()
    .slice(keep);
  for (const name of old) rmSync(join(folder, name));
  return old;
}
