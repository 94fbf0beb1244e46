import type { EventOfType, RunEvent } from './events.ts';
import { formatHostList } from './host-names.ts';
import type { Paint } from './paint.ts';
import { oneLine, printable } from './printable.ts';

/** A note, and all hosts that have it. A note of the project has none. */
export interface SharedNote {
  readonly role: string;
  readonly id?: string | undefined;
  readonly drift?: true | undefined;
  readonly text: string;
  readonly hosts: readonly string[];
}

export interface NoteCollector {
  show(event: RunEvent): void;
  /** Returns each distinct note once, in order of first appearance. */
  notes(): readonly SharedNote[];
}

export function createNoteCollector(): NoteCollector {
  const notes = new Map<string, Omit<SharedNote, 'hosts'> & { hosts: Set<string> }>();
  return {
    show(event) {
      if (event.type !== 'note') return;
      const { host, role, id, drift, text } = event;
      const note = notes.getOrInsertComputed(JSON.stringify([role, text]), () => ({
        role,
        id,
        drift,
        text,
        hosts: new Set<string>(),
      }));
      if (!isProjectNote(event)) note.hosts.add(host);
    },
    notes: () => [...notes.values()].map((note) => ({ ...note, hosts: [...note.hosts] })),
  };
}

/** Whether a note belongs to no host. */
export const isProjectNote = ({ host }: Pick<EventOfType<'note'>, 'host'>): boolean => host === '';

/** Returns `web1, web2 · nginx`, or `project`. */
export const formatNoteOrigin = ({ hosts, role }: SharedNote): string =>
  hosts.length === 0 ? role : `${formatHostList(hosts)} · ${role}`;

/** Only a note of the project keeps its line breaks, because that of a host may contain the host's output. */
export function formatNote(note: SharedNote, paint: Paint): readonly string[] {
  const [first, ...others] = note.hosts.length === 0 ? printable(note.text).trim().split('\n') : [oneLine(note.text)];
  const lines = [`ℹ ${formatNoteOrigin(note)}: ${first}`, ...others.map((line) => `  ${line}`.trimEnd())];
  return lines.map((line) => paint('cyan', line));
}
