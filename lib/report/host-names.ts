/** Shorter sequences are easier to read as individual names. */
const minRangeLength = 4;

/** Collapses consecutively numbered names into ranges and keeps their order: `mn01`, `wn001–wn497`. */
export function collapseHostRanges(names: readonly string[]): readonly string[] {
  const collapsed: string[] = [];
  for (let i = 0; i < names.length;) {
    let end = i + 1;
    while (end < names.length && isSuccessor(names[end - 1] ?? '', names[end] ?? '')) end += 1;
    const sequence = names.slice(i, end);
    collapsed.push(...(sequence.length < minRangeLength ? sequence : [`${sequence[0]}–${sequence.at(-1)}`]));
    i = end;
  }
  return collapsed;
}

/** Returns, for example, `cp1, wn001–wn497`. */
export const formatHostList = (names: readonly string[]): string =>
  collapseHostRanges(names.toSorted(compareHostNames)).join(', ');

/** Sorts `wn2` before `wn10`, like `Intl.Collator` with `numeric`, which takes tens of milliseconds to load. */
export function compareHostNames(a: string, b: string): number {
  const [first, second] = [toSortKey(a), toSortKey(b)];
  return first < second ? -1 : Number(first > second);
}

/** A space sorts before the other punctuation, as an underscore does in a dictionary. */
const toSortKey = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll('_', ' ')
    .replaceAll(/\d+/g, (digits) => digits.padStart(20, '0'));

/** The number is at the end of the name, or of the first label of a DNS name. */
function isSuccessor(previous: string, name: string): boolean {
  const [, prefix, digits, domain = ''] = /^(.*?)(\d{1,9})(\.[a-z].*)?$/i.exec(previous) ?? [];
  return (
    digits !== undefined && name === `${prefix}${String(Number(digits) + 1).padStart(digits.length, '0')}${domain}`
  );
}

/** Returns a function that removes the domain which all `names` share, if one takes over a quarter of the `columns`. */
export function createNameShortener(names: readonly string[], columns: number): (name: string) => string {
  const long = names.find((name) => name.length > columns / 4) ?? '';
  // The end of an IP address is no domain.
  const domains = [...long.matchAll(/\.[a-z]/gi)].map(({ index }) => long.slice(index));
  const shared = domains.find((domain) => names.every((name) => name.endsWith(domain)));
  return (name) => (shared !== undefined && name.endsWith(shared) ? name.slice(0, -shared.length) : name);
}
