// Notes about the project as a whole, from code that has no role's context. A run emits each as an event.

type Listener = (text: string) => void;

const warned = new Set<string>();
const notes = new Set<string>();
const listeners = new Set<Listener>();

/** Records a note for the result of the run. Returns false if it was recorded before. */
export function addProjectNote(text: string): boolean {
  if (notes.has(text)) return false;
  notes.add(text);
  for (const listener of listeners) listener(text);
  return true;
}

/** Calls `listener` with the notes so far, and with each new one until the returned function is called. */
export function onProjectNote(listener: Listener): () => void {
  for (const text of notes) listener(text);
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Records a note, and prints it as a Node warning, once per process. */
export function warn(text: string, type = 'KonvergeWarning'): void {
  if (warned.has(text)) return;
  warned.add(text);
  if (type !== 'DeprecationWarning' || !process.noDeprecation) addProjectNote(text);
  process.emitWarning(text, type);
}

/** Forgets all notes. For processes that perform several unrelated runs. */
export function clearWarnings(): void {
  warned.clear();
  notes.clear();
}
