import type { Fault } from '../core/faults.ts';
import type { Probe } from './contract.ts';

/** A remark for the operator, which a project or a resource can accept by its id. The default id is the resource's kind. */
export interface Note {
  readonly id: string | undefined;
  readonly text: string;
}

/** docs/reference/faults.md lists the ids. Write each as a literal or a constant, so that a test finds it. */
export const withId = (id: string, texts: readonly string[]): readonly Note[] => texts.map((text) => ({ id, text }));

/** What a probe has to say about a state. */
export type Remark = Note | Fault;

/** Returns the fields of a probe that gives these notes and faults. */
export function notesFrom<State>(
  list: (state: State) => readonly Remark[],
): Pick<Probe<State>, 'notes' | 'noteId' | 'faults'> {
  const listNotes = (state: State): readonly Note[] => list(state).filter((remark) => 'text' in remark);
  return {
    notes: (state) => listNotes(state).map(({ text }) => text),
    noteId: (text, state) => listNotes(state).find((note) => note.text === text)?.id,
    faults: (state) => list(state).filter((remark) => 'message' in remark),
  };
}

export const notesOf = <State>(probe: Probe<State>, state: State): readonly Note[] =>
  (probe.notes?.(state) ?? []).map((text) => ({ id: probe.noteId?.(text, state), text }));

/** For a probe that is made of others, and passes on what they say. */
export const remarksOf = <State>(probe: Probe<State>, state: State): readonly Remark[] => [
  ...notesOf(probe, state),
  ...(probe.faults?.(state) ?? []),
];
