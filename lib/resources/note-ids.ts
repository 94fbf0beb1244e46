import type { Probe } from './contract.ts';

/** A remark for the operator, which a project or a resource can accept by its id. The default id is the resource's kind. */
export interface Note {
  readonly id: string | undefined;
  readonly text: string;
}

/** docs/reference/note-ids.md lists the ids. */
export const withId = (id: string, texts: readonly string[]): readonly Note[] => texts.map((text) => ({ id, text }));

/** Returns the fields of a probe that gives these notes. */
export const notesFrom = <State>(list: (state: State) => readonly Note[]): Pick<Probe<State>, 'notes' | 'noteId'> => ({
  notes: (state) => list(state).map(({ text }) => text),
  noteId: (text, state) => list(state).find((note) => note.text === text)?.id,
});

export const notesOf = <State>(probe: Probe<State>, state: State): readonly Note[] =>
  (probe.notes?.(state) ?? []).map((text) => ({ id: probe.noteId?.(text, state), text }));
