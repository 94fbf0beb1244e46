// Probable mistakes: input that is wrong for most users, and intended by some. See docs/reference/strict.md.

import { badInput } from './errors.ts';
import { clearWarnings, warn } from './warning.ts';

export interface Mistake {
  readonly message: string;
  /** In the imperative mood. A compiler's message has none. */
  readonly fix?: string | undefined;
  /** The source location, as `file:line`. */
  readonly at?: string | undefined;
}

/** `collect` leaves the mistakes to the caller of `takeMistakes`, which reports them together. */
type Treatment = 'note' | 'collect' | 'refuse';

export const overrideHint = 'pass --no-strict to run anyway';

let treatment: Treatment = 'note';
const reported = new Set<string>();
const collected: Mistake[] = [];

export function treatMistakes(next: Treatment): void {
  treatment = next;
}

/** Reports a probable mistake as a note. @throws BadInput once the run of a strict project has started */
export function reportMistake(mistake: Mistake): void {
  const { message, fix = 'correct it', at } = mistake;
  if (treatment === 'refuse')
    throw badInput(message, { fix: `${fix}; or ${overrideHint}`, ...(at !== undefined && { place: { at } }) });
  const text = `${at === undefined ? '' : `${at}: `}${message}; ${fix}`;
  // A role's body runs several times.
  if (reported.has(text)) return;
  reported.add(text);
  // Also one from before `main`, while the playbook is imported, must refuse the run of a strict project.
  collected.push(mistake);
  if (treatment === 'note') warn(text);
}

/** Returns the distinct mistakes since the last call. */
export const takeMistakes = (): readonly Mistake[] => collected.splice(0);

/** Forgets all mistakes and notes. For processes that perform several unrelated runs. */
export function clearMistakes(): void {
  treatment = 'note';
  collected.length = 0;
  reported.clear();
  clearWarnings();
}
