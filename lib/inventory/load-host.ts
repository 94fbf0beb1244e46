import { canonicalAddress } from '../core/ip.ts';
import { getAtPath, getOwn, isObject, isSameData, omitUndefined } from '../core/objects.ts';
import { isSecret } from '../core/secret.ts';
import { parseUrlCredentials } from '../core/url-credentials.ts';
import { findAmbiguousValues, wrapFreeFormSecrets } from './free-form.ts';
import { type HostSchema, omitVars, schemaOfHost } from './group-schemas.ts';
import type { InventoryLocations } from './locations.ts';
import { type LocatedNote, type LocatedProblem, listValueProblems } from './problems.ts';
import { acceptsStringOrNumber, keysAt } from './schema-paths.ts';
import { encryptedNonSecret, schemaProblems } from './schema-problems.ts';
import {
  isCommandLineLiteral,
  type LeafTree,
  listChildren,
  type MapTree,
  mapChildren,
  mergeMaps,
  originAt,
  toMapTree,
  toPlainValue,
  type VarPath,
  type VarTree,
} from './tree.ts';
import type { Host, InventoryDefinition, InventorySource, VarsSource } from './types.ts';
import { hideUndecryptedVars } from './undecrypted.ts';
import { addUnknownVars, getUndecrypted, listUnknownNames, unlessUndecrypted } from './unknown-vars.ts';
import type { VarsFolder } from './vars-folder.ts';

export interface LoadedHost<V> {
  readonly host: Host<V>;
  /** The merged vars before parsing, with their origins. */
  readonly tree: MapTree;
  readonly notes: readonly LocatedNote[];
}

export interface LoadContext {
  /** The folder that `groupVars` was read from. */
  readonly folder: string;
  /** The groups of each host, in rising order of precedence. */
  readonly groupsByHost: ReadonlyMap<string, readonly string[]>;
  readonly groupVars: VarsFolder;
  readonly hostVars: VarsFolder | undefined;
  readonly locations: InventoryLocations;
  readonly overrides: MapTree | undefined;
  /** The overrides without those that only Ansible's expressions and steps read. */
  readonly ownOverrides: MapTree | undefined;
}

/** The most recently parsed vars, keyed by a host's groups and the names of its host vars. */
export type VarsCache<V> = Map<string, ParsedVars<V> & { readonly hostVars: unknown }>;

type ParsedVars<V> = { readonly vars: V; readonly notes: readonly LocatedNote[] };

type Failure = { readonly problems: readonly LocatedProblem[] };

/** Merges and parses one host's vars. Hosts with the same groups and host vars share the result. */
export function loadHost<G extends string, V>(
  { hosts, vars, source }: InventoryDefinition<G, V>,
  name: string,
  { groupsByHost, folder, groupVars, hostVars: hostFiles, locations, overrides, ownOverrides }: LoadContext,
  cache: VarsCache<V>,
): LoadedHost<V> | Failure {
  const groups = groupsByHost.get(name) ?? [];
  // The file's own problem has been reported. Validating the remaining vars would add false ones.
  if (['all', ...groups].some((group) => groupVars.incomplete.has(group)) || hostFiles?.incomplete.has(name) === true)
    return { problems: [] };
  const entry = getOwn(hosts, name) ?? { address: '' };
  const hostVars = entry.vars ?? {};
  const sourceVars = source?.hostVars(name, folder, overrides);
  const fileVars = hostFiles?.vars.get(name);
  const ownLayers = [toMapTree(hostVars, locations.find(name)), fileVars];
  const given = ownOverrides && (source?.commandLine?.evaluate(ownOverrides, name, overrides) ?? ownOverrides);
  const layers = [...groups.map((group) => groupVars.vars.get(group)), sourceVars, ...ownLayers, given];
  const base = groupVars.vars.get('all');
  const merged = layers.filter((layer) => layer !== undefined).reduce(mergeMaps, base ?? toMapTree({}, locations.file));
  const parse = (input: MapTree): ParsedVars<V> | Failure => parseKnownVars(input, vars, { name, groups }, ownLayers);
  const isParsable = (): boolean => unlessUndecrypted(() => parse(merged)) !== undefined;
  const tree = getUndecrypted().isPresent
    ? hideUndecryptedVars(merged, keysAt(schemaOfHost(vars, groups).combined, []) ?? [], isParsable)
    : merged;

  const roleVars = source?.listRoleVars?.(name, overrides) ?? new Map<string, VarTree>();
  const isShareable =
    (sourceVars?.entries.size ?? 0) + roleVars.size === 0 && fileVars === undefined && given === ownOverrides;
  const key = isShareable ? JSON.stringify([groups, Object.keys(hostVars)]) : undefined;
  const previous = key === undefined ? undefined : cache.get(key);
  const cached = isSameData(previous?.hostVars, hostVars) ? previous : undefined;
  const parsed = cached ?? parse(tree);
  if ('problems' in parsed) {
    const problems = parsed.problems.map((problem) => withIgnoreHint({ ...problem, host: name }, source, sourceVars));
    return { problems: base?.entries.size === 0 ? blameEmptyFile(problems, base) : problems };
  }
  if (key !== undefined) cache.set(key, { ...parsed, hostVars });
  const {
    address,
    ipv6Address,
    ssh = {},
    become = { method: 'auto' },
    local = false,
    state,
    timeoutMultiplier,
  } = entry;
  const ipv6 = ipv6Address === undefined ? {} : { ipv6Address: canonicalAddress(ipv6Address) };
  const container = entry.container && { container: { ...entry.container, name: entry.container.name ?? address } };
  const host = { name, address, ...ipv6, groups, vars: parsed.vars, ssh, become, local, ...container };
  const { notes } = parsed;
  return addRoleVars({ host: { ...host, ...omitUndefined({ state, timeoutMultiplier }) }, tree, notes }, roleVars);
}

/** Only their roles validate these vars. `--show-vars`, plans and `--resume` find them among those of the host. */
function addRoleVars<V>(loaded: LoadedHost<V>, roleVars: MapTree['entries']): LoadedHost<V> {
  const {
    host: { vars },
    tree,
  } = loaded;
  if (roleVars.size === 0 || !isObject(vars)) return loaded;
  const added = [...roleVars].filter(([name]) => !Object.hasOwn(vars, name));
  const known = added.filter(([, value]) => listValueProblems(value).length === 0);
  Object.assign(vars, Object.fromEntries(known.map(([name, value]) => [name, toPlainValue(value)])));
  return { ...loaded, tree: { ...tree, entries: new Map([...tree.entries, ...added]) } };
}

/** The vars that need facts are validated when the inventory is loaded again with them. */
function parseKnownVars<V>(
  tree: MapTree,
  schemas: VarsSource<V>,
  { name: host, groups }: Pick<Host, 'name' | 'groups'>,
  ownLayers: readonly (MapTree | undefined)[],
): ParsedVars<V> | Failure {
  const schema = schemaOfHost(schemas, groups);
  const unknown = listUnknownNames(tree);
  if (unknown.length === 0) return parseVars(tree, schema, ownLayers, host);

  const select = (isKept: (name: string) => boolean): MapTree => ({
    ...tree,
    entries: new Map([...tree.entries].filter(([name]) => isKept(name))),
  });
  const partial = omitVars(schemas, unknown);
  if (partial === undefined) {
    const cause = listUnknownNames(tree, 'encrypted').length > 0 ? 'was not decrypted' : 'needs facts';
    const message = `${cause}, so the other vars must be parsed without it`;
    const fix = 'pass groupVars a plain object schema, and transform its vars one by one';
    return { problems: unknown.map((name) => ({ origin: originAt(tree, [name]), path: [name], message, fix })) };
  }

  const known = select((name) => !unknown.includes(name));
  const parsed = parseVars(known, schemaOfHost(partial, groups), ownLayers, host);
  const own = select((name) => !schema.foreign.has(name));
  return 'problems' in parsed ? parsed : { ...parsed, vars: addUnknownVars(parsed.vars, own, host) };
}

/** The vars of other groups are skipped, so that all.yaml and `-e` can set them. The host itself must not. */
function parseVars<V>(
  merged: MapTree,
  schema: HostSchema<V>,
  ownLayers: readonly (MapTree | undefined)[],
  host: string,
): ParsedVars<V> | Failure {
  const { combined, foreign, conflicts } = schema;
  const tree = { ...merged, entries: new Map([...merged.entries].filter(([name]) => !foreign.has(name))) };
  const exact = preserveNumberLiterals(tree, combined);
  const problems = [
    ...conflicts.map(({ name, ...diagnostic }) => ({ origin: originAt(tree, [name]), path: [name], ...diagnostic })),
    ...ownLayers.flatMap((layer) => findForeignVars(layer, (name) => foreign.get(name), 'this host is not')),
    ...listValueProblems(tree),
    ...exact.problems,
  ];
  if (problems.length > 0) return { problems };
  const parsed = schema.parse(toPlainValue(wrapFreeFormSecrets(exact.tree, combined)));
  if ('issues' in parsed) return { problems: schemaProblems(parsed.issues, tree, combined, host) };
  const exposed = findExposedSecrets(parsed.vars, tree, []);
  return exposed.length > 0 ? { problems: exposed } : { ...parsed, notes: findAmbiguousValues(tree, combined) };
}

/** Reports the vars in `layer` that would have no effect. `findGroups` returns the groups that such a var is meant for. */
export function findForeignVars(
  layer: MapTree | undefined,
  findGroups: (name: string) => readonly string[] | undefined,
  subject: string,
): readonly LocatedProblem[] {
  return [...(layer?.entries ?? [])].flatMap(([name, { origin }]) => {
    const groups = findGroups(name)?.join(' or ');
    if (groups === undefined) return [];
    const message = `is a var of the group ${groups}, and ${subject} in it`;
    return [{ origin, path: [name], message, fix: 'move the var to that group, or add the host to the group' }];
  });
}

/** Replaces the problems of the missing vars with one that names their likely cause. */
function blameEmptyFile(problems: readonly LocatedProblem[], { origin }: MapTree): readonly LocatedProblem[] {
  const missing = problems.filter((problem) => problem.origin === origin && problem.message === 'is missing');
  const [first] = missing;
  if (first === undefined) return problems;
  const message = `the file is empty, and these vars are missing: ${missing.map(({ path }) => path.join('.')).join(', ')}`;
  const fix = 'set them, or restore the file if it was saved empty by accident';
  return [{ ...first, path: [], message, fix }, ...problems.filter((problem) => !missing.includes(problem))];
}

/**
 * Finds secrets that other users could read: those given on the command line, and encrypted values that a lenient
 * schema (`z.coerce`, a transform) converted to plain values.
 */
export function findExposedSecrets(vars: unknown, tree: VarTree, path: VarPath): readonly LocatedProblem[] {
  if (vars === undefined) return [];
  if (isSecret(vars)) {
    if (tree.kind !== 'leaf' || !isCommandLineLiteral(tree)) return [];
    const message = 'is a secret, and every user of this machine can read the command line';
    const fix = `pass it in a file with -e @FILE, or in the environment with -e '${path.join('.')}=!env NAME' (node_modules/konverge/docs/operations/secrets.md)`;
    return [{ origin: tree.origin, path, message, fix }];
  }
  // The credentials in a URL are masked wherever it appears.
  if (typeof vars === 'string' && parseUrlCredentials(vars) !== undefined) return [];
  if (tree.kind === 'leaf')
    return tree.encrypted === 'value' ? [{ origin: tree.origin, path, ...encryptedNonSecret }] : [];
  return listChildren(tree).flatMap(([key, child]) =>
    findExposedSecrets(getAtPath(vars, [key]), child, [...path, key]),
  );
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

/**
 * Prevents YAML's number parsing from changing a value. Where the schema accepts both strings and numbers, the source
 * text is kept: `1.30` is not 1.3, and 9223372036854775807 does not fit a double. Elsewhere, lost digits are a problem.
 */
function preserveNumberLiterals(
  tree: VarTree,
  schema: unknown,
): { readonly tree: VarTree; readonly problems: readonly LocatedProblem[] } {
  const problems: LocatedProblem[] = [];
  const walk = (node: VarTree, path: VarPath): VarTree => {
    if (node.kind !== 'leaf') return mapChildren(node, (child, key) => walk(child, [...path, key]));
    if (!differsFromSource(node)) return node;
    if (node.source !== undefined && acceptsStringOrNumber(schema, path)) return { ...node, value: node.source };
    if (isExact(node)) return node;
    // The message omits the value, which may be a secret.
    const message = 'has more digits than a number can hold';
    problems.push({ origin: node.origin, path, message, fix: 'quote it if it is a string, or use a smaller number' });
    return node;
  };
  return { tree: walk(tree, []), problems };
}

const differsFromSource = ({ value, source }: LeafTree): boolean =>
  (typeof value === 'number' || typeof value === 'boolean') &&
  (source !== undefined || !Number.isSafeInteger(value)) &&
  source !== String(value);

/** Tests whether parsing kept every digit. An IEEE 754 double guarantees only 15. */
function isExact({ value, source }: LeafTree): boolean {
  if (typeof value !== 'number') return true;
  if (source === undefined) return !Number.isInteger(value) || Number.isSafeInteger(value);
  if (/^0[xo]/.test(source)) return BigInt(source) === BigInt(value);
  return !/\d/.test(source) || significantDigits(source) === significantDigits(String(value));
}

/** `-0012.50e3` → `125`. A regular expression for the trailing zeros would take quadratic time. */
function significantDigits(number: string): string {
  const digits = number.replace(/e[^]*/i, '').replaceAll(/\D/g, '').replace(/^0+/, '');
  let end = digits.length;
  while (digits[end - 1] === '0') end -= 1;
  return digits.slice(0, end);
}
