/**
 * Returns the candidate most similar to `word`, or undefined if none is close. Ignores case and tolerates a missing
 * prefix or suffix: `WN2` finds `wn2`, and `wn02` finds `k8s-wn02`.
 */
export function closest(word: string, candidates: Iterable<string>): string | undefined {
  const query = word.toLowerCase();
  if (query === '' || query.length > maxNameLength) return undefined;
  const limit = Math.max(1, Math.floor(query.length / 3));
  let best: { name: string; distance: number } | undefined;
  for (const name of candidates) {
    const distance = distanceTo(query, name.toLowerCase(), limit);
    if (distance <= limit && (best === undefined || distance < best.distance)) best = { name, distance };
  }
  return best?.name;
}

/** Returns `did you mean 'x'?`, or undefined if no candidate is close. */
export function didYouMean(word: string, candidates: Iterable<string>): string | undefined {
  const name = closest(word, candidates);
  return name === undefined ? undefined : `did you mean '${name}'?`;
}

/** The maximum length of a DNS name (RFC 1035). Longer input is not a typo and would take minutes to compare. */
const maxNameLength = 255;

function distanceTo(query: string, name: string, limit: number): number {
  if (name.length > maxNameLength) return Infinity;
  // A substring counts as a match, but ranks below a name with one typo.
  if (query.length >= 3 && name.includes(query)) return Math.min(limit, name.length - query.length);
  return editDistance(query, name);
}

/** Counts the insertions, deletions, substitutions and swaps that turn `a` into `b` (optimal string alignment). */
export function editDistance(a: string, b: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const replace = at(last, j - 1) + (a[i - 1] === b[j - 1] ? 0 : 1);
      let least = Math.min(replace, at(last, j) + 1, at(row, j - 1) + 1);
      const swapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      if (swapped) least = Math.min(least, at(beforeLast, j - 2) + 1);
      row.push(least);
    }
    beforeLast = last;
    last = row;
  }
  return at(last, b.length);
}

// Indexing yields `number | undefined` even for typed arrays. A wrong index gives NaN, which the tests would catch.
const at = (row: readonly number[], index: number): number => Number(row[index]);
