// The layout of sshd_config(5): global settings, and then `Match` blocks. All strings are byte strings.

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
