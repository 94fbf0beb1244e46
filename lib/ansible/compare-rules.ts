// Finds what an inventory means under one set of Ansible's rules and not under the other.

import { isDeepStrictEqual } from 'node:util';
import { KonvergeError } from '../core/errors.ts';
import { getOwn, revealAll } from '../core/objects.ts';
import { abbreviateNames, formatProblems, type LocatedNote } from '../inventory/problems.ts';
import type { MapTree } from '../inventory/tree.ts';
import type { InventoryDefinition } from '../inventory/types.ts';
import { hasSameValue } from './evaluate-vars.ts';

type Contents = Required<Omit<InventoryDefinition, 'vars'>>;

const isSame = (a: unknown, b: unknown): boolean => isDeepStrictEqual(revealAll(a), revealAll(b));

/** `readOther` reads the inventory by the rules of `version`. The notes contain no value, which may be a secret. */
export function describeRuleDifferences(
  own: Contents,
  readOther: () => Contents,
  version: string,
  overrides: MapTree | undefined,
): readonly string[] {
  const ansible = `ansible-core ${version}, which runs the Ansible steps,`;
  const fix = `pass ansibleVersion: '${version.split('.', 2).join('.')}' to fromAnsible, or install the version that it names`;
  const notes = listDifferences(own, readOther, overrides).map((note) => ({
    ...note,
    message: `${ansible} ${note.message}`,
    fix,
  }));
  return formatProblems(notes, Object.keys(own.hosts).length);
}

function listDifferences(own: Contents, readOther: () => Contents, overrides?: MapTree): readonly LocatedNote[] {
  const { locations } = own.source;
  let other: Contents;
  try {
    other = readOther();
  } catch (error) {
    if (!(error instanceof KonvergeError)) throw error;
    return [{ origin: locations.file, path: [], message: 'reads other files of this inventory' }];
  }
  const changed = [...new Set([...Object.keys(own.hosts), ...Object.keys(other.hosts)])].filter(
    (host) => !isSame(describeHost(own, host), describeHost(other, host)),
  );
  const message = `has other hosts, groups or connection settings: ${abbreviateNames(changed)}`;
  return [
    ...(changed.length === 0 ? [] : [{ origin: locations.file, path: [], message }]),
    ...Object.keys(own.hosts)
      .filter((host) => Object.hasOwn(other.hosts, host))
      .flatMap((host) => compareVars(host, own, other, overrides)),
  ];
}

const describeHost = ({ hosts, groups }: Contents, host: string): unknown => [
  getOwn(hosts, host),
  Object.keys(groups).filter((group) => groups[group]?.includes(host)),
];

function compareVars(host: string, own: Contents, other: Contents, overrides?: MapTree): readonly LocatedNote[] {
  const before = own.source.hostVars(host, undefined, overrides).entries;
  const after = other.source.hostVars(host, undefined, overrides).entries;
  return [...new Map([...after, ...before])]
    .filter(([name]) => overrides?.entries.has(name) !== true)
    .filter(([name]) => !hasSameValue(before.get(name), after.get(name)))
    .map(([name, { origin }]) => ({ origin, path: [name], host, message: 'gives it another value' }));
}
