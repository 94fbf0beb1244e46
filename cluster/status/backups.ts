import { existsSync, readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isBackupOf } from '../../roles/backup/files.ts';

export interface Backup {
  readonly file: string;
  readonly at: Date;
  readonly bytes: number;
}

/** The newest backup of this cluster in the folder, which is relative to that of the inventory; undefined = none. */
export function newestBackup(inventory: string, folder: string, cluster: string): Backup | undefined {
  const directory = resolve(inventory, folder);
  if (!existsSync(directory)) return undefined;
  const [newest] = readdirSync(directory)
    .filter((name) => isBackupOf(cluster, name))
    .toSorted()
    .toReversed();
  if (newest === undefined) return undefined;
  const { mtime, size } = statSync(join(directory, newest));
  return { file: join(directory, newest), at: mtime, bytes: size };
}
