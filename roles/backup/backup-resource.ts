import { createHash } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { archiveFile, archiveScript, workFolder } from '../../kube/backup/archive-script.ts';
import type { BackupVars } from '../../kube/backup/vars.ts';
import { lines, type Resource, refused, removal, sh, type Writer } from '../../lib/index.ts';
import { writeEncrypted } from '../../lib/internal.ts';
import { backupName, pruneBackups } from './files.ts';

interface BackupResult {
  readonly file: string;
  readonly bytes: number;
  readonly sha256: string;
  /** The etcd revision, or undefined if the etcd tools do not report it. */
  readonly revision: string | undefined;
  readonly pruned: readonly string[];
}

const chunkMiB = 8;

/** Takes a backup and downloads it to the controller. An existing backup never satisfies this resource. */
export function newBackup(vars: BackupVars, api: ApiServer): Resource<undefined, BackupResult> {
  const self: Resource<undefined, BackupResult> = {
    kind: 'backup',
    id: vars.cluster,
    probe: { script: sh`:`, parse: () => undefined },
    diff: (_, prior) => (prior.changed(self) ? [] : [{ path: `create a backup in ${vars.directory}` }]),
    async apply(host) {
      mkdirSync(vars.directory, { recursive: true, mode: 0o700 });
      const { stdout } = await host.run(archiveScript(vars, api, workFolder), {
        what: 'archive the etcd snapshot, PKI and configuration',
        timeout: 1800,
      });
      const [status = '{}', size = '', checksum = ''] = stdout.toString('utf8').trim().split('\n').slice(-3);
      const bytes = Number(size);
      const sha256 = checksum.slice(0, 64);
      const file = join(vars.directory, backupName(vars.cluster, new Date(), vars.recipients.length > 0));
      await writeEncrypted(file, downloadArchive(host, bytes, sha256), vars.recipients);
      await host.run(lines(removal, sh`remove_tree ${workFolder}`), {
        what: 'delete the temporary archive on the host',
      });
      const revision = /"revision":(\d+)/.exec(status)?.[1];
      return { file, bytes, sha256, revision, pruned: pruneBackups(vars.directory, vars.cluster, vars.keep) };
    },
  };
  return self;
}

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
