import { getOwn as ownOf, isSameData } from '../core/objects.ts';
import { isSecret } from '../core/secret.ts';
import type { InventoryLocations } from './locations.ts';
import { preserveNumberLiterals } from './number-literals.ts';
import type { LocatedProblem } from './problems.ts';
import { noSecret, schemaProblems, typedSecret } from './schema-problems.ts';
import {
  isCommandLineLiteral,
  type MapTree,
  mergeMaps,
  originAt,
  toMapTree,
  toPlainValue,
  type VarPath,
  type VarTree,
} from './tree.ts';
import type { Host, InventoryDefinition, InventorySource } from './types.ts';

export interface LoadedHost<V> {
  readonly host: Host<V>;
  /** its vars as written, merged */
  readonly tree: MapTree;
}

export interface Layers<G extends string> {
  /** the folder that the layers were read from */
  readonly folder: string;
  readonly groups: ReadonlyMap<G, readonly string[]>;
  readonly layers: ReadonlyMap<string, MapTree>;
  readonly places: InventoryLocations;
  readonly overrides: MapTree | undefined;
}

/** By the groups of a host and the names of its own vars: what the last such host had of its own in hosts.ts, and all its vars. */
export type ByGroups<V> = Map<string, { readonly given: unknown; readonly vars: V }>;

/** One host with its vars merged and parsed. Hosts of the same groups that have none of their own, or the same, share theirs. */
export function loadHost<G extends string, V>(
  { hosts, vars, source }: InventoryDefinition<G, V>,
  name: string,
  { groups, folder, layers, places, overrides }: Layers<G>,
  byGroups: ByGroups<V>,
): LoadedHost<V> | { readonly problems: readonly LocatedProblem[] } {
  const entry = ownOf(hosts, name) ?? { address: '' };
  const own = [...groups].filter(([, members]) => members.includes(name)).map(([group]) => group);
  const files = ['all', ...own].map((group) => layers.get(group));
  const read = source?.varsOf(name, folder);
  const stack = [...files, read, toMapTree(entry.vars ?? {}, places.of(name)), overrides];
  const base: MapTree = layers.get('all') ?? { kind: 'map', origin: places.file, entries: new Map() };
  const tree = stack.reduce<MapTree>((under, over) => (over === undefined ? under : mergeMaps(under, over)), base);
  const given = entry.vars ?? {};
  const key = (read?.entries.size ?? 0) === 0 ? JSON.stringify([own, Object.keys(given)]) : undefined;
  const last = key === undefined ? undefined : byGroups.get(key);
  const known = isSameData(last?.given, given) ? last : undefined;
  const parsed = known ?? parseVars(tree, vars, name, (problem) => withWayOut(problem, source, read));
  if ('problems' in parsed) return parsed;
  if (key !== undefined) byGroups.set(key, { given, vars: parsed.vars });
  const { address, ssh = {}, become = { method: 'auto' }, local = false, state, timeoutMultiplier: patience } = entry;
  const host = { name, address, groups: own, vars: parsed.vars, ssh, become, local };
  const more = {
    ...(state === undefined ? {} : { state }),
    ...(patience === undefined ? {} : { timeoutMultiplier: patience, patience }),
  };
  return { host: { ...host, ...more }, tree };
}

function parseVars<V>(
  tree: MapTree,
  { schema }: InventoryDefinition<string, V>['vars'],
  host: string,
  explained: (problem: LocatedProblem) => LocatedProblem,
): { readonly vars: V } | { readonly problems: readonly LocatedProblem[] } {
  const written = preserveNumberLiterals(tree, schema);
  if (written.problems.length > 0) return { problems: written.problems.map((problem) => ({ ...problem, host })) };
  const parsed = schema.safeParse(toPlainValue(written.tree));
  if (!parsed.success) return { problems: schemaProblems(parsed.error.issues, tree, schema, host).map(explained) };
  const exposed = exposedSecrets(parsed.data, tree, []);
  return exposed.length > 0 ? { problems: exposed.map((problem) => ({ ...problem, host })) } : { vars: parsed.data };
}

/**
 * Secrets where others can read them: those that were typed on the command line, and encrypted values that a lenient schema
 * has let through as something else (`z.coerce`, a transform).
 */
function exposedSecrets(vars: unknown, tree: VarTree, path: VarPath): readonly LocatedProblem[] {
  if (vars === undefined) return [];
  if (isSecret(vars)) {
    return tree.kind === 'leaf' && isCommandLineLiteral(tree)
      ? [{ origin: tree.origin, path, ...typedSecret(path) }]
      : [];
  }
  if (tree.kind === 'leaf') return tree.age === 'value' ? [{ origin: tree.origin, path, ...noSecret }] : [];
  const children = tree.kind === 'list' ? [...tree.items.entries()] : [...tree.entries];
  return children.flatMap(([key, child]) => exposedSecrets(partOf(vars, key), child, [...path, key]));
}

/** A var of another tool's inventory may only have the name of one of ours. */
function withWayOut(
  problem: LocatedProblem,
  source: InventorySource | undefined,
  read: MapTree | undefined,
): LocatedProblem {
  const name = String(problem.path[0]);
  const theirs = read?.entries.get(name);
  if (source === undefined || theirs === undefined || originAt(theirs, problem.path.slice(1)) !== problem.origin)
    return problem;
  return { ...problem, fix: [problem.fix, source.outOfTheWay(name)].filter(Boolean).join('; ') };
}

/** undefined when there is nothing at `path`. */
export const partAt = (vars: unknown, path: VarPath): unknown =>
  path.reduce<unknown>((at, key) => partOf(at, key), vars);

function partOf(vars: unknown, key: string | number): unknown {
  return typeof vars === 'object' && vars !== null && Object.hasOwn(vars, key) ? Reflect.get(vars, key) : undefined;
}
