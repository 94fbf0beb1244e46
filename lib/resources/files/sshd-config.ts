// The layout of sshd_config(5): global settings, and then `Match` blocks. All strings are byte strings.

import { type KonvergeError, refused } from '../../core/errors.ts';
import type { TextLine } from './text-lines.ts';

export const isSshdFile = (path: string): boolean => /\/sshd_config(\.d\/[^/]+)?$/.test(path);

/** Returns it in lower case, because sshd ignores the case. */
export const keywordOf = (body: string): string | undefined => /^[ \t]*(\w+)[ \t=]/.exec(body)?.[1]?.toLowerCase();

const isMatch = (body: string): boolean => keywordOf(body) === 'match';
const isMatchAll = (body: string): boolean => /^[ \t]*match[ \t=]+all[ \t]*(?:#|$)/i.test(body);

/** An indented setting is meant for a `Match` block. */
export const isGlobalSetting = (body: string): boolean => /^\w+[ \t=]/.test(body) && !isMatch(body);

/** Returns for each line the index of the `Match` that limits it, or -1. */
export function listSshdBlocks(bodies: readonly string[]): readonly number[] {
  let current = -1;
  return bodies.map((body, index) => {
    if (!isMatch(body)) return current;
    current = isMatchAll(body) ? -1 : index;
    return -1;
  });
}

/**
 * Returns the index of a `Match` for which a new setting may be meant, although that is not indented. As a global one,
 * a setting such as `ForceCommand` would lock everybody out.
 * @param replaceable - the indexes of the lines that the setting's pattern matches
 */
export function findIntendedMatch(bodies: readonly string[], replaceable: readonly number[] = []): number | undefined {
  const last = bodies.findLastIndex((body) => keywordOf(body) !== undefined);
  if (isMatch(bodies[last] ?? '') && !isMatchAll(bodies[last] ?? '')) return last;

  const blocks = listSshdBlocks(bodies);
  const unindented = replaceable.find((index) => isGlobalSetting(bodies[index] ?? ''));
  return unindented === undefined ? undefined : blocks[unindented];
}

export const unclearScopeError = (path: string, match: number, option: string): KonvergeError =>
  refused(`the new setting of ${path} may be global, or meant for the Match in line ${match + 1}`, {
    fix: `indent it if it is meant for that Match; to make it global, set ${option}`,
  });

/** Returns the index of the first global setting that is above any `Match`, or -1. */
export function findGlobalSetting(bodies: readonly string[]): number {
  const index = bodies.findIndex((body) => isGlobalSetting(body) || isMatch(body));
  return isMatch(bodies[index] ?? '') ? -1 : index;
}

/**
 * Returns where a new global setting goes, at most `limit`: above the first `Match`, its comments, and the marker of a
 * managed block that it is in.
 */
export function findEndOfGlobals(lines: readonly TextLine[], limit: number = lines.length): number {
  const match = lines.findIndex(({ body }) => isMatch(body));
  if (match === -1 || match > limit) return limit;

  const above = lines.slice(0, match);
  const marker = above.findLastIndex(({ body }) => /^\s*#.*\b(?:BEGIN|END)\b/.test(body));
  if (/\bBEGIN\b/.test(above[marker]?.body ?? '')) return marker;
  return (
    Math.max(
      marker,
      above.findLastIndex(({ body }) => !body.startsWith('#')),
    ) + 1
  );
}
