import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { type Resource, refused, removal, sh, type Writer } from '../../lib/index.ts';
import { writeEncrypted } from '../../lib/internal.ts';
import type { ApiServer } from '../../lib/kubernetes/internal.ts';
import { archiveFile, archiveScript, workFolder } from './archive-script.ts';
import { backupName, makeFolder, pruneBackups } from './files.ts';
import type { BackupVars } from './vars.ts';

export interface BackupResult {
  readonly file: string;
  readonly bytes: number;
  readonly sha256: string;
  /** of etcd; undefined = its programs do not say */
  readonly revision: number | undefined;
  readonly pruned: readonly string[];
}

const pieceMiB = 8;

/** A new backup lies on this machine. It is always made anew: nothing that is there already is as good. */
export function newBackup(vars: BackupVars, api: ApiServer): Resource<undefined, BackupResult> {
  const self: Resource<undefined, BackupResult> = {
    kind: 'backup',
    id: vars.cluster,
    probe: { script: sh`:`, parse: () => undefined },
    diff: (_, seen) => (seen.changed(self) ? [] : [{ path: 'backup', to: `a new one in ${vars.directory}` }]),
    async apply(host) {
      makeFolder(vars.directory);
      const { stdout } = await host.run(archiveScript(vars, api, workFolder), {
        what: 'snapshot of etcd, and what belongs to it',
        timeout: 1800,
      });
      const [status = '{}', size = '', sum = ''] = stdout.toString('utf8').trim().split('\n').slice(-3);
      const bytes = Number(size);
      const sha256 = sum.slice(0, 64);
      const file = join(vars.directory, backupName(vars.cluster, new Date(), vars.recipients.length > 0));
      await writeEncrypted(file, fetched(host, bytes, sha256), vars.recipients);
      await host.run(
        sh`${removal}
remove_tree ${workFolder}`,
        { what: 'nothing of it stays on the host' },
      );
      const revision = /"revision":(\d+)/.exec(status)?.[1];
      return {
        file,
        bytes,
        sha256,
        revision: revision === undefined ? undefined : Number(revision),
        pruned: pruneBackups(vars.directory, vars.cluster, vars.keep),
      };
    },
  };
  return self;
}

/** The archive, piece by piece. @throws Refused at its end when it is not what the host has */
async function* fetched(host: Writer, size: number, sha256: string): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  for (let at = 0; at * 1_048_576 < size; at += pieceMiB) {
    const { stdout } = await host.run(sh`dd if=${archiveFile} bs=1M skip=${at} count=${pieceMiB} 2>/dev/null`, {
      what: `backup: ${Math.min(100, Math.round((at * 104_857_600) / size))} % fetched`,
      secret: true,
    });
    hash.update(stdout);
    yield stdout;
  }
  if (hash.digest('hex') === sha256) return;
  throw refused('the backup arrived with another sha256 than it has on the host', { fix: 'run again' });
}
