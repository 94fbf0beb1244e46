// The rules for files that may hold a secret: which old text a diff shows, and when a secret would be readable by all.

import { type Fault, fault } from '../../core/faults.ts';
import { mask } from '../../core/secret-conversions.ts';
import type { Change } from '../contract.ts';
import type { PathState } from './path-probe.ts';
import { joinLines, splitLines } from './text-lines.ts';

export const isPublicMode = (mode: number): boolean => (mode & 0o004) !== 0;

/** Whether other users cannot read the existing file, now or once it has `newMode`. */
export const isPrivateFile = (state: PathState, newMode = 0o004): boolean =>
  state.type === 'file' && (!isPublicMode(state.mode & newMode) || state.isInPrivateDirectory === true);

/**
 * Returns the text of a change. A private file may contain secrets that konverge does not know, such as a password in
 * fstab, so its unchanged lines are omitted and its removed lines are masked.
 */
export function shownText(before: string, after: string, isPrivate: boolean): NonNullable<Change['text']> {
  if (!isPrivate) return { before, after };
  return { before: omitCommonLines(before, after).replaceAll(/[^\n]+/g, mask), after: omitCommonLines(after, before) };
}

function omitCommonLines(text: string, other: string): string {
  const otherLines = new Set(splitLines(other).map(({ body }) => body));
  return joinLines(splitLines(text).filter(({ body }) => !otherLines.has(body)));
}

/** A secret in a public file whose mode the author has not named. A private default could lock its service out. */
export const secretInPublicFile = (path: string, fix = 'set mode, for example to 0o640'): Fault =>
  fault('secret-in-public-file', {
    message: `${path} contains a secret, and every user can read it`,
    fix,
  });
