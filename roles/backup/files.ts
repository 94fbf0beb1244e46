// The directory of the backups on the controller.

import { appendFileSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type BackupName, parseBackupName } from '../../kube/backup/names.ts';
import { decodeForRewrite, readTextFile, requireText } from '../../lib/internal.ts';

export interface StoredBackup extends BackupName {
  readonly name: string;
}

/** Lists the backups of all clusters that have this name, the newest first. */
export function listBackups(folder: string, cluster: string): readonly StoredBackup[] {
  return (existsSync(folder) ? readdirSync(folder) : [])
    .toSorted()
    .toReversed()
    .flatMap((name) => {
      const parsed = parseBackupName(name);
      return parsed?.cluster === cluster && !parsed.isUnverified ? { ...parsed, name } : [];
    });
}

/** Deletes all but the newest `keep` backups with this id, and returns their names. One without an id may be another cluster's. */
export function pruneBackups(folder: string, { cluster, id }: BackupName, keep: number): readonly string[] {
  if (id === undefined) return [];
  const old = listBackups(folder, cluster)
    .filter((backup) => backup.id === id)
    .slice(keep);
  for (const { name } of old) rmSync(join(folder, name));
  return old.map(({ name }) => name);
}

/** A killed run can leave the .part file behind. Encrypted backups may be committed. */
const ignoreRules = ['/*.tgz', '/*.tgz.part', '/*.tgz.age.part'];

/** Creates the directory, with a .gitignore for plain backups. It may become part of a repository later. */
export function prepareDirectory(folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const file = join(folder, '.gitignore');
  if (!existsSync(file)) writeFileSync(file, '# Plain backups have the keys of a cluster.\n/.gitignore\n');
  const text = requireText(file, readTextFile(file, decodeForRewrite));
  const missing = ignoreRules.filter((rule) => !text.split(/\r?\n/).includes(rule));
  if (missing.length === 0) return;
  appendFileSync(file, `${text === '' || text.endsWith('\n') ? '' : '\n'}${missing.join('\n')}\n`);
}
