// The numbers that `ufw insert` takes. An application with several protocols has one tuple for each, and ufw counts it as
// one rule when it checks a number, but as several when it inserts. Pure.

/** The words of a tuple, as ufw.ts describes them. */
type Tuple = readonly string[];

const isIpv6 = (tuple: Tuple): boolean => tuple[3]?.includes(':') === true;
const hasApplication = (tuple: Tuple): boolean => tuple.length > 7;

function countRules(tuples: readonly Tuple[]): number {
  const keys = tuples.map((tuple, i) => {
    const [ports, to, sourcePorts, from, toApp, fromApp, direction] = tuple.slice(2);
    const ends = [toApp === '-' ? ports : toApp, to, fromApp === '-' ? sourcePorts : fromApp, from];
    return hasApplication(tuple) ? [...ends, direction].join(' ') : i;
  });
  return new Set(keys).size;
}

/** ufw inserts nothing between two tuples that have the same addresses and applications. */
const isSameApplication = (first: Tuple, second: Tuple): boolean =>
  hasApplication(second) && [3, 5, 6, 7].every((field) => first[field] === second[field]);

/**
 * Returns for each tuple the number that inserts a rule directly above it, once that rule was deleted below it, or
 * undefined if no number does. The tuples of IPv4 come first.
 */
export function listPositions(tuples: readonly Tuple[]): readonly (number | undefined)[] {
  const inFamily = (family: readonly Tuple[], offset: number): readonly (number | undefined)[] => {
    const highest = countRules(family) - 1;
    return family.map((tuple, i) =>
      i >= highest || isSameApplication(family[i - 1] ?? [], tuple) ? undefined : offset + i + 1,
    );
  };
  const ipv4 = tuples.filter((tuple) => !isIpv6(tuple));
  return [...inFamily(ipv4, 0), ...inFamily(tuples.filter(isIpv6), countRules(ipv4))];
}
