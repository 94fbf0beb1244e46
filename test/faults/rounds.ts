import * as fc from 'fast-check';
import type { HostName } from '../lab/layout.ts';
import { type Damage, damages } from './damages.ts';

/** A damage, and the host that has it. */
export interface Done extends Omit<Damage, 'hosts'> {
  readonly host: HostName;
}

/** Every damage once, in rounds of `size`, each on one of its hosts. The same seed gives the same; in a round they stand as in the table. */
export function roundsOf(seed: number, size = 7): readonly (readonly Done[])[] {
  const each = damages.map(({ hosts }, at) => fc.constantFrom(...hosts).map((host) => ({ at, host })));
  const all = fc
    .tuple(...each)
    .chain((dealt) => fc.shuffledSubarray(dealt, { minLength: dealt.length, maxLength: dealt.length }));
  const [shuffled = []] = fc.sample(all, { seed, numRuns: 1 });
  return Array.from({ length: Math.ceil(shuffled.length / size) }, (_, round) =>
    shuffled
      .slice(round * size, (round + 1) * size)
      .toSorted((one, other) => one.at - other.at)
      .flatMap(({ at, host }) => (damages[at] === undefined ? [] : [doneTo(host, damages[at])])),
  );
}

/** The first damage of each role, to the last of these hosts that can have it. */
export function oneOfEachRole(names: readonly HostName[]): readonly Done[] {
  const roles = damages.map(({ found }) => found.split(' ')[0]);
  return damages
    .filter((_, at) => roles.indexOf(roles[at]) === at)
    .flatMap((each) =>
      names
        .filter((name) => each.hosts.includes(name))
        .slice(-1)
        .map((name) => doneTo(name, each)),
    );
}

function doneTo(host: HostName, { found, by }: Damage): Done {
  const named = (text: string): string => text.replaceAll('HOST', host);
  return { host, found: `${host} ${named(found)}`, by: named(by) };
}

export interface Told {
  /** what `--check` says for sure */
  readonly certain: readonly string[];
  /** what it says to depend on something that comes before */
  readonly dependent: readonly string[];
}

/** What the run did that was not told, and did not do that was; [] = the dry run was true. */
export const untruths = ({ certain, dependent }: Told, made: readonly string[]): readonly string[] => [
  ...made.filter((each) => !certain.includes(each) && !dependent.includes(each)).map((each) => `not told: ${each}`),
  ...certain.filter((each) => !made.includes(each)).map((each) => `not made: ${each}`),
];
