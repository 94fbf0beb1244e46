// Records: the files in a host's state directory that list what konverge has set there.

import { z } from 'zod';
import { konvergeVersion } from '../../core/package-version.ts';
import { checkFormatVersion, formatVersions } from '../../core/stored-format.ts';
import { named } from '../../script/sections.ts';
import { type Script, sh } from '../../script/sh.ts';
import { createUserStateDir, rootStateDir, statePath } from '../../script/state-dir.ts';
import type { Probe, Writer } from '../contract.ts';
import { withQuery } from '../query.ts';

/** Type and name identify an entry. No field may hold a secret or a file's content. */
export interface RecordEntry {
  readonly type: string;
  readonly name: string;
  /** The value from before konverge first set it. */
  readonly earlier?: string | undefined;
}

export interface StoredRecord {
  /** A record that is `damaged` or `newer` has no entries. The first may be replaced, the second must be kept. */
  readonly status: 'absent' | 'valid' | 'damaged' | 'newer';
  readonly entries: readonly RecordEntry[];
  /** Set if it is `damaged` or `newer`. */
  readonly note?: string;
}

/** Holds a record for each built-in role, or for each playbook. */
export type RecordFolder = 'roles' | 'playbooks';

export const noRecord: StoredRecord = { status: 'absent', entries: [] };
export const unreadableNoteId = 'record-unreadable';

export const recordsDir = (folder: RecordFolder): string => `${rootStateDir}/records/${folder}`;
export const entryKey = ({ type, name }: RecordEntry): string => `${type} ${name}`;

// Fields that a later release adds to an entry are kept.
const recordSchema = z.object({
  version: z.literal(formatVersions.record),
  entries: z.array(z.looseObject({ type: z.string(), name: z.string(), earlier: z.string().optional() })),
});

export function parseRecord(path: string, json: string): StoredRecord {
  try {
    return { status: 'valid', entries: recordSchema.parse(JSON.parse(json)).entries };
  } catch {
    const newer = checkFormatVersion('record', path, json);
    if (newer !== undefined) return { status: 'newer', entries: [], note: `${newer.message}; ${newer.fix}` };
    const note = `the record ${path} is damaged, so konverge cannot tell what earlier runs have left on this host`;
    return { status: 'damaged', entries: [], note };
  }
}

export const formatRecord = (entries: readonly RecordEntry[]): string =>
  `${JSON.stringify({ version: formatVersions.record, konverge: konvergeVersion, entries })}\n`;

/** Reads all records of a folder, by name. Its users send the same script, so a prefetch runs it once. */
export const recordsProbe = (folder: RecordFolder): Probe<ReadonlyMap<string, StoredRecord>> =>
  withQuery(
    { kind: 'fixed', output: '' },
    {
      script: named(
        'records',
        sh`for record in ${statePath(recordsDir(folder))}/*.json; do
  [ ! -f "$record" ] || { printf '\036record %s\n' "$record"; cat "$record" 2>/dev/null || :; }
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
      return [path.slice(path.lastIndexOf('/') + 1, -'.json'.length), parseRecord(path, text.slice(path.length))];
    }),
  );
}

/** Replaces the record atomically, or removes it if there are no entries. @throws CommandFailed */
export async function writeRecord(
  host: Pick<Writer, 'run'>,
  folder: RecordFolder,
  name: string,
  entries: readonly RecordEntry[],
): Promise<void> {
  const path = statePath(`${recordsDir(folder)}/${name}.json`);
  const what = `write the record ${name}`;
  const stdin = Buffer.from(formatRecord(entries));
  if (entries.length === 0) await host.run(sh`rm -f ${path}`, { what });
  else await host.run(replaceScript(folder, path, stdin.length), { what, stdin });
}

/** The size is compared because the input of a killed run ends early. Other users need access to root's state directory. */
const replaceScript = (folder: RecordFolder, path: Script, size: number): Script => sh`record=${path}
${createUserStateDir} && (umask 022; mkdir -p ${statePath(rootStateDir)}) || exit
umask 077
mkdir -p ${statePath(recordsDir(folder))} && { [ ! -d "$record" ] || rmdir "$record"; } || exit
cat >"$record.new" && [ "$(wc -c <"$record.new")" -eq ${size} ] && sync -d "$record.new" && mv -f "$record.new" "$record" && exit
rm -f "$record.new"
exit 1`;
