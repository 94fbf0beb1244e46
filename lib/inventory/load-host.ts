import { timeoutFields } from '../compat/inventory.ts';
import { getAtPath, getOwn, isSameData } from '../core/objects.ts';
import { isSecret } from '../core/secret.ts';
import type { InventoryLocations } from './locations.ts';
import { preserveNumberLiterals } from './number-literals.ts';
import type { LocatedProblem } from './problems.ts';
import { encryptedNonSecret, schemaProblems } from './schema-problems.ts';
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
  /** The merged vars before parsing, with their origins. */
  readonly tree: MapTree;
}

export interface LoadContext<G extends string> {
  /** The folder that `groupVars` was read from. */
  readonly folder: string;
  readonly groups: ReadonlyMap<G, readonly string[]>;
  readonly groupVars: ReadonlyMap<string, MapTree>;
  readonly locations: InventoryLocations;
  readonly overrides: MapTree | undefined;
}

/** The most recently parsed vars, keyed by a host's groups and the names of its host vars. */
export type VarsCache<V> = Map<string, { readonly hostVars: unknown; readonly vars: V }>;

type Failure = { readonly problems: readonly LocatedProblem[] };

/** Merges and parses one host's vars. Hosts with the same groups and host vars share the result. */
export function loadHost<G extends string, V>(
  { hosts, vars, source }: InventoryDefinition<G, V>,
  name: string,
  { groups, folder, groupVars, locations, overrides }: LoadContext<G>,
  cache: VarsCache<V>,
): LoadedHost<V> | Failure {
  const entry = getOwn(hosts, name) ?? { address: '' };
  const hostVars = entry.vars ?? {};
  const hostGroups = [...groups].filter(([, members]) => members.includes(name)).map(([group]) => group);
  const sourceVars = source?.hostVars(name, folder);
  const groupLayers = ['all', ...hostGroups].map((group) => groupVars.get(group));
  const layers = [...groupLayers, sourceVars, toMapTree(hostVars, locations.find(name)), overrides];
  const base = groupVars.get('all') ?? toMapTree({}, locations.file);
  const tree = layers.filter((layer) => layer !== undefined).reduce(mergeMaps, base);
  const key = (sourceVars?.entries.size ?? 0) === 0 ? JSON.stringify([hostGroups, Object.keys(hostVars)]) : undefined;
  const previous = key === undefined ? undefined : cache.get(key);
  const cached = isSameData(previous?.hostVars, hostVars) ? previous : undefined;
  const parsed = cached ?? parseVars(tree, vars, name, (problem) => withIgnoreHint(problem, source, sourceVars));
  if ('problems' in parsed) return parsed;
  if (key !== undefined) cache.set(key, { hostVars, vars: parsed.vars });
  const { address, ssh = {}, become = { method: 'auto' }, local = false, state } = entry;
  const host = { name, address, groups: hostGroups, vars: parsed.vars, ssh, become, local };
  return { host: { ...host, ...(state === undefined ? {} : { state }), ...timeoutFields(entry) }, tree };
}

function parseVars<V>(
  tree: MapTree,
  { schema }: InventoryDefinition<string, V>['vars'],
  host: string,
  addHint: (problem: LocatedProblem) => LocatedProblem,
): { readonly vars: V } | Failure {
  const exact = preserveNumberLiterals(tree, schema);
  if (exact.problems.length > 0) return { problems: exact.problems.map((problem) => ({ ...problem, host })) };
  const parsed = schema.safeParse(toPlainValue(exact.tree));
  if (!parsed.success) return { problems: schemaProblems(parsed.error.issues, tree, schema, host).map(addHint) };
  const exposed = findExposedSecrets(parsed.data, tree, []);
  return exposed.length > 0 ? { problems: exposed.map((problem) => ({ ...problem, host })) } : { vars: parsed.data };
}

/**
 * Finds secrets that other users could read: those given on the command line, and encrypted values that a lenient
 * schema (`z.coerce`, a transform) converted to plain values.
 */
function findExposedSecrets(vars: unknown, tree: VarTree, path: VarPath): readonly LocatedProblem[] {
  if (vars === undefined) return [];
  if (isSecret(vars)) {
    if (tree.kind !== 'leaf' || !isCommandLineLiteral(tree)) return [];
    const message = 'is a secret, and every user of this machine can read the command line';
    const fix = `pass it in a file with -e @FILE, or in the environment with -e '${path.join('.')}=!env NAME' (node_modules/konverge/docs/operations/secrets.md)`;
    return [{ origin: tree.origin, path, message, fix }];
  }
  if (tree.kind === 'leaf') return tree.age === 'value' ? [{ origin: tree.origin, path, ...encryptedNonSecret }] : [];
  const children = tree.kind === 'list' ? [...tree.items.entries()] : [...tree.entries];
  return children.flatMap(([key, child]) => findExposedSecrets(getAtPath(vars, [key]), child, [...path, key]));
}

/** An invalid var from an Ansible inventory may be meant for another tool, so the fix explains how to ignore it. */
function withIgnoreHint(
  problem: LocatedProblem,
  source: InventorySource | undefined,
  sourceVars: MapTree | undefined,
): LocatedProblem {
  const name = String(problem.path[0]);
  const tree = sourceVars?.entries.get(name);
  if (source === undefined || tree === undefined || originAt(tree, problem.path.slice(1)) !== problem.origin)
    return problem;
  return { ...problem, fix: [problem.fix, source.ignoreHint(name)].filter(Boolean).join('; ') };
}
