// The record of what one playbook has declared on one host, among the records of other playbooks and projects.

import { z } from 'zod';
import type { Subject } from '../../resources/contract.ts';
import { shortHash } from '../../resources/handlers/watch.ts';
import { noRecord, type StoredRecord } from '../../resources/records/store.ts';

const ownerSchema = z.object({
  project: z.string(),
  playbook: z.string(),
  // Both paths are relative to the project, and empty for a file outside of it.
  file: z.string(),
  inventory: z.string(),
  // One machine may have several names in an inventory.
  host: z.string(),
});

export type Owner = z.output<typeof ownerSchema>;

export interface Entry extends Subject {
  /** The role that declared it last. It is no part of the entry's identity. */
  readonly role: string;
  /** Set once a complete run has not declared it. */
  readonly undeclared?: true;
}

const entrySchema = z.object({
  type: z.string(),
  name: z.string(),
  details: z.record(z.string(), z.string()).exactOptional(),
  path: z.string().exactOptional(),
  removal: z.string().exactOptional(),
  role: z.string(),
  undeclared: z.literal(true).exactOptional(),
});

export const recordName = ({ project, playbook, file, inventory, host }: Owner): string =>
  `${playbook.replaceAll(/[^\w-]/g, '_').slice(0, 60)}-${shortHash(project, playbook, file, inventory, host).slice(0, 16)}`;

export interface PlaybookRecord extends Pick<StoredRecord, 'status'> {
  readonly entries: readonly Entry[];
  readonly notes: readonly string[];
  /** The names of the records that this one continues, after a file was moved or the host was renamed. */
  readonly predecessors: readonly string[];
  /** Returns what the other records declare, and the notes of those that cannot be read. */
  readOthers(): Pick<PlaybookRecord, 'entries' | 'notes'>;
}

/** `isGone` tells whether an owner of the same project no longer exists. Its record then declares nothing. */
export function selectRecord(
  records: ReadonlyMap<string, StoredRecord>,
  owner: Owner,
  isGone: (other: Owner) => boolean,
): PlaybookRecord {
  const ownName = recordName(owner);
  const own = records.get(ownName) ?? noRecord;
  const others = [...records].flatMap(([name, record]) => {
    if (name === ownName) return [];
    const other = ownerSchema.safeParse(record.owner).data;
    return [{ ...record, name, playbook: other?.playbook, isGone: other?.project === owner.project && isGone(other) }];
  });
  const predecessors = others.filter(
    (other) => own.status === 'absent' && other.isGone && other.playbook === owner.playbook,
  );
  const stored = [own, ...predecessors];
  const entries = stored.flatMap(parseEntries);
  const isDamaged = entries.length < stored.flatMap((record) => record.entries).length;
  return {
    status: isDamaged ? 'damaged' : own.status,
    entries,
    notes: isDamaged ? [`the record ${ownName}.json has damaged entries, which are ignored`] : listNotes([own]),
    predecessors: predecessors.map(({ name }) => name),
    readOthers: () => ({
      entries: others
        .flatMap((other) => (other.isGone ? [] : parseEntries(other)))
        .filter((entry) => !entry.undeclared),
      notes: listNotes(others),
    }),
  };
}

const parseEntries = ({ entries }: StoredRecord): readonly Entry[] =>
  entries.flatMap((entry) => entrySchema.safeParse(entry).data ?? []);

const listNotes = (records: readonly StoredRecord[]): readonly string[] => records.flatMap(({ note }) => note ?? []);
