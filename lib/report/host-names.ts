/** Shorter sequences are easier to read as individual names. */
const minRangeLength = 4;

/** Collapses consecutively numbered names into ranges and keeps their order: `mn01`, `wn001–wn497`. */
export function collapseHostRanges(names: readonly string[]): readonly string[] {
  const collapsed: string[] = [];
  for (let i = 0; i < names.length; ) {
    let end = i + 1;
    while (end < names.length && isSuccessor(names[end - 1] ?? '', names[end] ?? '')) end += 1;
    const sequence = names.slice(i, end);
    collapsed.push(...(sequence.length < minRangeLength ? sequence : [`${sequence[0]}–${sequence.at(-1)}`]));
    i = end;
  }
  return collapsed;
}

/** Returns a comparison that sorts `wn2` before `wn10`. Call it on demand: the first Collator of a process is slow. */
export const createHostComparator = (): ((a: string, b: string) => number) =>
  new Intl.Collator('en', { numeric: true }).compare;

function isSuccessor(previous: string, name: string): boolean {
  const [, prefix, digits] = /^(.*?)(\d{1,9})$/.exec(previous) ?? [];
  return digits !== undefined && name === `${prefix}${String(Number(digits) + 1).padStart(digits.length, '0')}`;
}
