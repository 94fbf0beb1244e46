import { clearWarnings, onProjectNote } from '../core/warning.ts';

/** Returns the project's notes since the last call, so that those of one test do not appear in the next. */
export function takeProjectNotes(): readonly string[] {
  const notes: string[] = [];
  const stop = onProjectNote((text) => notes.push(text));
  stop();
  clearWarnings();
  return notes;
}
