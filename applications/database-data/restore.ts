// The resource that fills an empty database from a dump.

import { hash } from 'node:crypto';
import { basename, posix } from 'node:path';
import { badInput, fault, localFile, type Resource, refused, sh } from '../../lib/index.ts';
import {
  type Assessment,
  attempt,
  type Contents,
  type Database,
  type DataState,
  dataResource,
  longRunning,
  type RestoreRecord,
  type Work,
} from './database.ts';

/** Set one of the two. */
export interface RestoreOptions {
  /** A dump on the controller. A relative path starts in the role's `files/` directory. */
  readonly from?: string | URL | undefined;
  /** A dump on the host. */
  readonly path?: string | undefined;
}

/** A dump on the host. */
export interface Dump extends RestoreRecord {
  readonly path: string;
}

/** Waits for the lock, fails unless the database is still empty, and then loads the dump and records that. */
export type Restorer = (work: Work, dump: Dump) => Promise<void>;

interface Source {
  readonly name: string;
  /** Where the dump is on the host during the restore. */
  readonly path: string;
  readonly local?: ReturnType<typeof localFile>;
}

const uploadDir = '/var/lib/konverge/restore';

export function restoreResource(database: Database, restorer: Restorer, options: RestoreOptions): Resource<DataState> {
  const kind = `${database.prefix}Restore`;
  const source = toSource(`${kind} ${database.name}`, options);
  const { path, local } = source;
  const printSize = sh`if [ -f ${path} ]; then echo "finding $(stat -Lc %s ${path})"; else echo 'finding missing'; fi`;

  return dataResource(database, {
    kind,
    ...(local === undefined && { findings: printSize }),
    noteId: 'restore-done',
    assess: (contents, [found = '']) => assessRestore(database, source, contents, String(local?.size ?? found)),

    dependsOn(earlier) {
      if (!earlier.some((resource) => resource.kind === `${database.prefix}Migrations`)) return undefined;
      throw refused('the migrations would fill the database first', { fix: 'declare the restore before them' });
    },

    apply: (work) =>
      attempt(
        work,
        () => withDump(work, source, (dump) => restorer(work, dump)),
        (contents) => (isRestored(contents, source) ? 'done' : 'correct the cause, and run again'),
      ),
  });
}

function toSource(title: string, { from, path }: RestoreOptions): Source {
  if ((typeof from === 'string' || from instanceof URL) && path === undefined) {
    const local = localFile(title, from);
    return { name: basename(local.path), path: `${uploadDir}/${hash('sha256', title).slice(0, 16)}`, local };
  }
  if (from === undefined && typeof path === 'string' && /^\/\P{Cc}*[^/]$/u.test(path))
    return { name: posix.basename(path), path };

  throw badInput(`${title}: set either from or path`, {
    fix: 'write from for a dump on the controller, or path for the absolute path of one on the host',
  });
}

const isRestored = ({ restore, hasTables }: Contents, { name }: Source): boolean =>
  hasTables && typeof restore === 'object' && restore.name === name;

function assessRestore({ prefix }: Database, source: Source, contents: Contents, size: string): Assessment {
  const { restore, hasTables } = contents;
  const { name, path } = source;
  const replace = `restore into a database with another name, or drop this one first with ${prefix}DatabaseAbsent`;

  if (typeof restore === 'object' && isRestored(contents, source)) {
    const hasChanged = /^\d+$/.test(size) && Number(size) !== restore.size;
    const note = `${name} has changed since it was restored, and is not restored again; remove the restore, or ${replace}`;
    return { changes: [], notes: hasChanged ? [note] : [] };
  }
  if (hasTables && restore !== 'unfinished') {
    const message = `the database has tables, and was not restored from ${name}`;
    const fix = `${replace}; declare a restore before the migrations`;
    return { changes: [], faults: [fault('restore-not-empty', { message, fix })] };
  }

  const noFile = {
    message: `the host has no file ${path}`,
    fix: 'correct path, or use from for one on the controller',
  };
  return {
    changes: [
      ...(hasTables ? [{ path: 'move the tables of an unfinished restore to another database' }] : []),
      { path: `restore ${name}` },
    ],
    obstacle: size === 'missing' ? noFile : undefined,
  };
}

/** The next upload replaces one that a killed run has left. */
async function withDump({ host }: Work, source: Source, use: (dump: Dump) => Promise<void>): Promise<void> {
  const { name, path, local } = source;
  if (local === undefined) {
    const { stdout } = await host.run(sh`stat -Lc %s ${path}`, { what: `read ${path}`, reprobe: false });
    return use({ name, path, size: Number(stdout.toString()) });
  }

  try {
    const upload = sh`umask 077 && mkdir -p ${uploadDir} && rm -f ${path} && cat >${path}`;
    await host.run(upload, { ...longRunning, runsOnce: false, stdin: local, what: `upload ${name}` });
    await use({ name, path, size: local.size });
  } finally {
    await host.run(sh`rm -f ${path}`, { what: `remove the copy of ${name}` });
  }
}
