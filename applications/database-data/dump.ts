// The resources for scheduled dumps: a timer, and a check that its job can run and has not failed.

import { hash } from 'node:crypto';
import { inspect } from 'node:util';
import { type AnyResource, badInput, sh, timer } from '../../lib/index.ts';
import { type Database, dataResource } from './database.ts';
import { type Dumper, type DumpFiles, dumpJob, unfinishedName } from './dump-job.ts';

export interface DumpOptions {
  /** The directory on the host for the dumps. The job creates it, and only root can read them. */
  readonly directory: string;
  /** When to dump, such as `02:30` (systemd.time(7)). Default: `daily`. */
  readonly onCalendar?: string | undefined;
  /** How many dumps stay. Default: 7. */
  readonly keep?: number | undefined;
}

/** `server` is the option that selects the server, if one is set. */
export function dumpResources(
  database: Database,
  dumper: Dumper,
  { directory, onCalendar = 'daily', keep = 7, server }: DumpOptions & { readonly server: string | number | undefined },
): readonly AnyResource[] {
  const title = `${database.prefix}Dump ${database.name}`;
  if (typeof directory !== 'string' || !/^\/\P{Cc}+$/u.test(directory))
    throw badInput(`${title}: ${inspect(directory)} is not an absolute path`, { fix: 'set directory to one' });
  if (!Number.isSafeInteger(keep) || keep < 1)
    throw badInput(`${title}: keep is ${inspect(keep)}`, { fix: 'use a whole number of at least 1' });

  const stem = [database.name, ...(server === undefined ? [] : [String(server)])].map(toWord).join('-');
  const files = { directory, stem, keep };
  const name = `dump-${database.prefix}-${stem}`;
  // The script checks each of its steps itself.
  const run = sh`sh -c ${dumpJob(dumper, files).text}`;
  return [dumpCheck(database, dumper, files, `${name}.service`), timer(name, { onCalendar, run })];
}

/** Returns a part of the name of a unit or a file. Different texts give different results. */
function toWord(text: string): string {
  if (/^\w[\w-]{0,39}$/.test(text)) return text;
  return `${text.replaceAll(/\W/g, '_').slice(-24)}-${hash('sha256', text).slice(0, 8)}`;
}

function dumpCheck(database: Database, dumper: Dumper, { directory, stem }: DumpFiles, unit: string): AnyResource {
  const failed = `the last dump of ${database.name} failed; read journalctl -u ${unit} on the host, and repeat it with systemctl start ${unit}`;
  const noProgram = { message: 'the program for dumps is not installed', fix: "install the server's client package" };

  const check = dataResource(database, {
    kind: `${database.prefix}Dump`,
    // While the unit has the state `failed`, the timer gives this note itself.
    noteId: 'timer-failed',
    findings: sh`{ ${dumper.findProgram}; } >/dev/null 2>&1 || echo 'finding no program'
if [ -e ${`${directory}/${unfinishedName(stem)}`} ]; then
  systemctl show -p ActiveState -- ${unit} 2>/dev/null | grep -qxE 'ActiveState=(activating|failed)' || echo 'finding failed'
fi`,
    assess(contents, findings) {
      const obstacle = findings.includes('no program') ? noProgram : undefined;
      return {
        changes: contents.exists && obstacle === undefined ? [] : [{ path: 'check that it can be dumped' }],
        obstacle,
        notes: findings.includes('failed') ? [failed] : [],
      };
    },
    apply: () => Promise.resolve(),
  });
  return { ...check, effect: 'wait' };
}
