// Takes a backup on a node, and downloads it to the controller.

import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { archiveFile, parseArchiveReport, workFolder } from '../../kube/backup/archive-script.ts';
import { type BackupName, formatBackupName } from '../../kube/backup/names.ts';
import { type Recipients, readProjectRecipients } from '../../kube/backup/recipients.ts';
import type { BackupVars } from '../../kube/backup/vars.ts';
import { lines, type Resource, refused, removal, type Script, sh, type Writer } from '../../lib/index.ts';
import { writeEncrypted } from '../../lib/internal.ts';
import { prepareDirectory, pruneBackups } from './files.ts';

export interface BackupResult {
  readonly file: string;
  readonly bytes: number;
  readonly sha256: string;
  /** The etcd revision, or undefined if the node has no etcdutl. */
  readonly revision: number | undefined;
  readonly recipients: Recipients;
  readonly pruned: readonly string[];
}

/** An existing backup never satisfies this resource. */
export function newBackup(vars: BackupVars, createArchive: Script): Resource<undefined, BackupResult> {
  const self: Resource<undefined, BackupResult> = {
    kind: 'backup',
    id: vars.cluster,
    probe: { script: sh`:`, parse: () => undefined },
    diff: (_, prior) => (prior.changed(self) ? [] : [{ path: `create a backup in ${vars.directory}` }]),
    apply: (host) => saveBackup(host, vars, createArchive),
  };
  return self;
}

/** @throws Refused if etcdutl fails on the snapshot. The file is then kept, and no older one is deleted. */
async function saveBackup(host: Writer, vars: BackupVars, createArchive: Script): Promise<BackupResult> {
  const { cluster, directory, keep } = vars;
  const recipients =
    vars.recipients === undefined ? await readProjectRecipients() : { keys: vars.recipients, invalid: [] };
  prepareDirectory(directory);
  const { stdout } = await host.run(createArchive, {
    what: 'archive the etcd snapshot, PKI and configuration',
    timeout: 1800,
  });
  const { id, revision, failure, bytes, sha256 } = parseArchiveReport(stdout.toString('utf8'));
  const name: BackupName = {
    cluster,
    at: new Date(),
    id,
    isUnverified: failure !== undefined,
    isEncrypted: recipients.keys.length > 0,
  };
  const file = join(directory, formatBackupName(name));
  await writeEncrypted(file, downloadArchive(host, bytes, sha256), recipients.keys);
  await host.run(lines(removal, sh`remove_tree ${workFolder}`), { what: 'delete the temporary archive on the host' });
  if (failure !== undefined) {
    throw refused(`${failure}; the backup is kept as ${file}, and no older one was deleted`, {
      touched: true,
      fix: 'check etcd with npx konverge status, and run npx konverge backup again',
    });
  }
  return { file, bytes, sha256, revision, recipients, pruned: pruneBackups(directory, name, keep) };
}

const chunkMiB = 8;

/** Downloads the archive in chunks. @throws Refused after the last chunk if the checksum differs from the host's */
async function* downloadArchive(host: Writer, size: number, sha256: string): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  for (let offsetMiB = 0; offsetMiB * 1_048_576 < size; offsetMiB += chunkMiB) {
    const { stdout } = await host.run(sh`dd if=${archiveFile} bs=1M skip=${offsetMiB} count=${chunkMiB} 2>/dev/null`, {
      what: `download the backup: ${Math.min(100, Math.round((offsetMiB * 104_857_600) / size))} %`,
      secret: true,
    });
    hash.update(stdout);
    yield stdout;
  }
  if (hash.digest('hex') === sha256) return;
  throw refused('backup checksum mismatch after download', { fix: 'run npx konverge backup again' });
}
