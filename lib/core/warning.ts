// Notes about the project as a whole, from code that has no role's context. A run emits each as an event.

import { AsyncLocalStorage } from 'node:async_hooks';
import { currentRun, ownsProcess, wholeRunState } from './run.ts';

type Listener = (text: string, id: string) => void;

interface ProjectNotes {
  readonly idsByText: Map<string, string>;
  readonly listeners: Set<Listener>;
  print: Listener;
}

const getNotes = wholeRunState(
  (): ProjectNotes => ({
    idsByText: new Map(),
    listeners: new Set(),
    print: (text) => process.emitWarning(text, 'KonvergeWarning'),
  }),
);

const isSilent = new AsyncLocalStorage<boolean>({ defaultValue: false });

/** Calls `work`, and drops the notes that it gives, also asynchronously. */
export const withoutProjectNotes = <T>(work: () => T): T => isSilent.run(true, work);

/** Whether the project accepts the id, for all hosts or for this one. */
export function isAccepted(id: string, host?: string): boolean {
  const { accepted = [] } = currentRun().settings ?? {};
  return accepted.includes(id) || (host !== undefined && accepted.includes(`${host}: ${id}`));
}

/** Records a note for the result of the run. Returns false if it was recorded before, or if the project accepts it. */
export function addProjectNote(text: string, id: string): boolean {
  const { idsByText, listeners } = getNotes();
  if (isSilent.getStore() === true || idsByText.has(text) || isAccepted(id)) return false;
  idsByText.set(text, id);
  for (const listener of listeners) listener(text, id);
  return true;
}

/** Calls `listener` with the notes so far, and with each new one until the returned function is called. */
export function onProjectNote(listener: Listener): () => void {
  const { idsByText, listeners } = getNotes();
  for (const [text, id] of idsByText) listener(text, id);
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Records a note and prints it, once per run. */
export function warn(text: string, id: string): void {
  if (addProjectNote(text, id) && ownsProcess()) getNotes().print(text, id);
}

/** Until the CLI calls this, `warn` prints Node warnings. */
export function printNotesWith(print: Listener): void {
  getNotes().print = print;
}

export const clearWarnings = (): void => getNotes().idsByText.clear();

/** Appends the id of a note or a fault to the first line of its text. */
export const withNoteId = (text: string, id: string | undefined): string =>
  id === undefined ? text : text.replace(/$/m, () => ` [${id}]`);
