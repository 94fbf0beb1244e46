import type { Probe, Resource } from '../contract.ts';
import {
  entryKey,
  keepDamagedRecord,
  noRecord,
  type RecordEntry,
  recordsDir,
  recordsProbe,
  type StoredRecord,
  unreadableNoteId,
  writeRecord,
} from './store.ts';

export const roleRecordsDir: string = recordsDir('roles');

/** The parts of a role's context that `read` needs. */
interface RecordReader {
  read(probe: Probe<StoredRecord>): Promise<StoredRecord>;
  note(text: string, options: { readonly id: string }): void;
}

/** What a built-in role has set on a host. Its resources count as no change, and `--check` skips them. */
export interface RoleRecord {
  /** Gives a note if the record cannot be read in full. A second call in one role defeats its prefetch. */
  read(context: RecordReader): Promise<readonly RecordEntry[]>;
  /** Goes before the change. An entry that is already recorded keeps its `earlier` value. */
  add(entries: readonly RecordEntry[]): Resource<StoredRecord>;
  /** Goes after the change has been undone. */
  drop(entries: readonly RecordEntry[]): Resource<StoredRecord>;
}

/** `name` is the name of the record's file, and must never change. */
export function roleRecord(name: string): RoleRecord {
  const all = recordsProbe('roles');
  const probe: Probe<StoredRecord> = {
    script: all.script,
    parse: (out) => all.parse(out).get(name) ?? noRecord,
    assumed: noRecord,
  };

  const update = (
    action: string,
    edit: (entries: readonly RecordEntry[]) => readonly RecordEntry[],
  ): Resource<StoredRecord> => ({
    kind: 'record',
    id: `${name} (${action})`,
    effect: 'temporary',
    probe,
    diff({ status, entries }) {
      const isOutdated = status === 'damaged' || edit(entries).length !== entries.length;
      return isOutdated && status !== 'newer' ? [{ path: `${action} entries` }] : [];
    },
    async apply(host, { status, entries }) {
      if (status === 'damaged') await keepDamagedRecord(host, 'roles', name);
      await writeRecord(host, 'roles', name, edit(entries));
    },
  });

  return {
    async read(context) {
      const { entries, note } = await context.read(probe);
      if (note !== undefined) context.note(note, { id: unreadableNoteId });
      return entries;
    },
    add: (added) => update('add', (entries) => [...entries, ...withoutEntries(added, entries)]),
    drop: (dropped) => update('drop', (entries) => withoutEntries(entries, dropped)),
  };
}

/** Returns the entries whose type and name are not in `others`, each once. */
export function withoutEntries<Entry extends RecordEntry>(
  entries: readonly Entry[],
  others: readonly RecordEntry[],
): readonly Entry[] {
  const remaining = new Map(entries.map((entry) => [entryKey(entry), entry]));
  for (const other of others) remaining.delete(entryKey(other));
  return [...remaining.values()];
}
