// Records: the files in a host's state directory that list what konverge has set there.

import { z } from 'zod';
import { konvergeVersion } from '../../core/package-version.ts';
import { checkFormatVersion, formatVersions } from '../../core/stored-format.ts';
import { named } from '../../script/sections.ts';
import { type Script, sh } from '../../script/sh.ts';
import { createUserStateDir, rootStateDir, statePath } from '../../script/state-dir.ts';
import type { Probe, Writer } from '../contract.ts';
import { withQuery } from '../query.ts';
import { appendStarted, omitWaiting, printWaitingList, replaceWaitingList, waitingListHeader } from './waiting-list.ts';

/** Type and name identify an entry. No field may hold a secret or a file's content. */
export interface RecordEntry {
  readonly type: string;
  readonly name: string;
  /** The value from before konverge first set it. */
  readonly earlier?: string | undefined;
}

export interface StoredRecord {
  /** A `damaged` record has the entries that can still be read, and may be replaced. A `newer` one has none, and must be kept. */
  readonly status: 'absent' | 'valid' | 'damaged' | 'newer';
  readonly entries: readonly RecordEntry[];
  /** Says whose record it is, if its name does not. */
  readonly owner?: unknown;
  /** Set if it is `damaged` or `newer`. */
  readonly note?: string;
  /** Where the host has it. */
  readonly path?: string;
}

/** Holds a record for each built-in role, or for each playbook. */
export type RecordFolder = 'roles' | 'playbooks';

export const noRecord: StoredRecord = { status: 'absent', entries: [] };
export const unreadableNoteId = 'record-unreadable';

/** A larger record counts as damaged. Otherwise it could exceed the limit of a command's output, and fail its host. */
const maxRecordBytes = 8 * 1024 * 1024;
const maxIntactEntries = 100_000;

export const recordsDir = (folder: RecordFolder): string => `${rootStateDir}/records/${folder}`;
const pathOf = (folder: RecordFolder, file: string): Script => statePath(`${recordsDir(folder)}/${file}`);
export const entryKey = ({ type, name }: RecordEntry): string => `${type} ${name}`;

// Fields that a later release adds to an entry are kept.
const entrySchema = z.looseObject({ type: z.string(), name: z.string(), earlier: z.string().optional() });
const recordSchema = z.object({
  version: z.literal(formatVersions.record),
  owner: z.unknown().optional(),
  entries: z.array(entrySchema),
});

export function parseRecord(path: string, json: string): StoredRecord {
  try {
    const { owner, entries } = recordSchema.parse(JSON.parse(json));
    return { status: 'valid', owner, entries };
  } catch {
    const newer = checkFormatVersion('record', path, json);
    if (newer !== undefined) return { status: 'newer', entries: [], note: `${newer.message}; ${newer.fix}` };
    return { status: 'damaged', entries: findIntactEntries(json), note: describeDamage(path) };
  }
}

export const describeDamage = (path: string): string =>
  `the record ${path} is damaged, so konverge cannot tell all that earlier runs have left on this host; the run that replaces it keeps a copy with the ending .damaged`;

/** Finds entries in the form in which `formatRecord` writes them. Inside a JSON string, these quotes would be escaped. */
const findIntactEntries = (json: string): readonly RecordEntry[] =>
  json.split(/(?=\{"type":)/, maxIntactEntries).flatMap((text) => {
    try {
      return entrySchema.parse(JSON.parse(text.trimEnd().replace(/(,|\]\}?)$/, '')));
    } catch {
      return [];
    }
  });

export const formatRecord = (entries: readonly RecordEntry[], owner?: object): string =>
  `${JSON.stringify({ version: formatVersions.record, konverge: konvergeVersion, owner, entries })}\n`;

/** Reads all records of a folder, by name. Its users send the same script, so a prefetch runs it once. */
export const recordsProbe = (folder: RecordFolder): Probe<ReadonlyMap<string, StoredRecord>> =>
  withQuery(
    { kind: 'fixed', output: '' },
    {
      script: named(
        'records',
        sh`for record in ${statePath(recordsDir(folder))}/*.json; do
  [ -f "$record" ] || continue
  printf '\036record %s\n' "$record"; head -c ${maxRecordBytes} "$record" 2>/dev/null || :
  ${printWaitingList(maxRecordBytes)}
done`,
      ),
      parse: parseRecords,
    },
  );

function parseRecords(out: Buffer): ReadonlyMap<string, StoredRecord> {
  const [, ...files] = out.toString('utf8').split('\x1erecord ');
  return new Map(
    files.map((text) => {
      const [path = ''] = text.split('\n', 1);
      const name = path.slice(path.lastIndexOf('/') + 1, -'.json'.length);
      const [json = '', waitingList = ''] = text.slice(path.length).split(waitingListHeader);
      const record = parseRecord(path, json);
      return [name, { ...record, entries: omitWaiting(record.entries, waitingList), path }];
    }),
  );
}

/** Gives a damaged record the second name NAME.damaged, before it is replaced. An earlier copy stays. @throws CommandFailed */
export async function keepDamagedRecord(host: Pick<Writer, 'run'>, folder: RecordFolder, name: string): Promise<void> {
  const script = sh`record=${pathOf(folder, `${name}.json`)}
[ -f "$record" ] || exit 0
copy=\${record%.json}.damaged
while [ -e "$copy" ] || [ -h "$copy" ]; do copy=$copy~; done
ln "$record" "$copy" 2>/dev/null || cp -p "$record" "$copy"`;
  await host.run(script, { what: `keep the damaged record ${name}` });
}

/**
 * Replaces the record atomically, or removes it if there are no entries.
 * @param waiting - those of the entries that count only after `markStarted`
 * @throws CommandFailed
 */
export async function writeRecord(
  host: Pick<Writer, 'run'>,
  folder: RecordFolder,
  name: string,
  entries: readonly RecordEntry[],
  owner?: object,
  waiting: readonly RecordEntry[] = [],
): Promise<void> {
  const path = pathOf(folder, `${name}.json`);
  const what = `write the record ${name}`;
  const stdin = Buffer.from(formatRecord(entries, owner));
  if (entries.length === 0)
    await host.run(sh`record=${path}; rm -f "$record" || exit; ${replaceWaitingList([])}`, { what });
  else await host.run(replaceScript(folder, path, stdin.length, waiting), { what, stdin });
}

/** Returns the script that precedes the apply of waiting entries. */
export const markStarted = (folder: RecordFolder, name: string, entries: readonly RecordEntry[]): Script =>
  appendStarted(pathOf(folder, `${name}.waiting`), entries);

/** The size is compared because the input of a killed run ends early. Other users need access to root's state directory. */
const replaceScript = (
  folder: RecordFolder,
  path: Script,
  size: number,
  waiting: readonly RecordEntry[],
): Script => sh`record=${path}
${createUserStateDir} && (umask 022; mkdir -p ${statePath(rootStateDir)}) || exit
umask 077
mkdir -p ${statePath(recordsDir(folder))} && { [ ! -d "$record" ] || rmdir "$record"; } || exit
cat >"$record.new" && [ "$(wc -c <"$record.new")" -eq ${size} ] && sync -d "$record.new" && mv -f "$record.new" "$record" && {
  ${replaceWaitingList(waiting)}
  exit 0
}
rm -f "$record.new"
exit 1`;
