import * as fc from 'fast-check';
import type { HostName } from '../lab/layout.ts';
import { type Damage, damages } from './damages.ts';

/** A damage assigned to a host. */
export interface AppliedDamage extends Omit<Damage, 'hosts'> {
  readonly host: HostName;
}

/** Shuffles all damages into rounds of `size`, deterministically for a seed. Each round keeps the order of `damages`. */
export async function planRounds(seed: number, size = 7): Promise<readonly (readonly AppliedDamage[])[]> {
  const placements = damages.map(({ hosts }, index) => fc.constantFrom(...hosts).map((host) => ({ index, host })));
  const all = fc
    .tuple(...placements)
    .chain((placed) => fc.shuffledSubarray(placed, { minLength: placed.length, maxLength: placed.length }));
  const [shuffled = []] = await fc.sample(all, { seed, numRuns: 1 });

  const alone = shuffled.filter(({ index }) => damages[index]?.isAlone === true);
  const mixed = shuffled.filter((placed) => !alone.includes(placed));
  const rounds = Array.from({ length: Math.ceil(mixed.length / size) }, (_, i) =>
    mixed.slice(i * size, (i + 1) * size),
  );
  return [...alone.map((placed) => [placed]), ...rounds].map((round) =>
    round
      .toSorted((a, b) => a.index - b.index)
      .flatMap(({ index, host }) => (damages[index] === undefined ? [] : [applyTo(host, damages[index])])),
  );
}

/** Returns the first damage of each role that can share a round, assigned to the last of these hosts to which it applies. */
export function oneOfEachRole(names: readonly HostName[]): readonly AppliedDamage[] {
  const roles = damages.map(({ resource }) => resource.split(' ')[0]);
  return damages
    .filter(({ isAlone }, index) => isAlone !== true && roles.indexOf(roles[index]) === index)
    .flatMap((damage) =>
      names
        .filter((name) => damage.hosts.includes(name))
        .slice(-1)
        .map((name) => applyTo(name, damage)),
    );
}

function applyTo(host: HostName, { resource, command }: Damage): AppliedDamage {
  const named = (text: string): string => text.replaceAll('HOST', host);
  return { host, resource: `${host} ${named(resource)}`, command: named(command) };
}

export interface Prediction {
  /** Changes that `--check` predicts unconditionally. */
  readonly certain: readonly string[];
  /** Changes that depend on an earlier change. */
  readonly dependent: readonly string[];
}

/** Returns the changes that were made but not predicted, and those predicted as certain but not made. */
export const mispredictions = ({ certain, dependent }: Prediction, applied: readonly string[]): readonly string[] => [
  ...applied
    .filter((change) => !certain.includes(change) && !dependent.includes(change))
    .map((change) => `not predicted: ${change}`),
  ...certain.filter((change) => !applied.includes(change)).map((change) => `not made: ${change}`),
];
