import { dirname, resolve } from 'node:path';
import { missingFix } from '../compat/faults.ts';
import { readFix } from '../compat/fix-option.ts';
import { getAtPath } from '../core/objects.ts';
import { createDecryptor, type Environment } from '../secrets/index.ts';
import { checkDefinition } from './check-definition.ts';
import { type LoadContext, type LoadedHost, loadHost, type VarsCache } from './load-host.ts';
import { findLocations, type InventoryLocations, pathFormatter } from './locations.ts';
import { formatProblems, inventoryError, type LocatedNote, type LocatedProblem } from './problems.ts';
import { listVars, type ShownVar } from './show-vars.ts';
import { type MapTree, type Origin, originAt, treeAt, type VarPath } from './tree.ts';
import type { Inventory, InventoryDefinition, Problem } from './types.ts';
import { readVarsFolder } from './vars-folder.ts';

export interface LoadOptions {
  /** The absolute path of the inventory file. */
  readonly file: string;
  /** Vars from the command line (see `parseOverrides`). They have the highest precedence. */
  readonly overrides?: MapTree;
  /** The environment for `!env NAME` and the age identity. Default: `process.env`. */
  readonly env?: Environment;
  /** Paths under this directory are printed relative to it. Default: `process.cwd()`. */
  readonly cwd?: string;
}

export interface LoadedInventory<G extends string = string, V = unknown> extends Inventory<G, V> {
  /** Formatted warnings that do not stop a run. */
  readonly notes: readonly string[];
  /** Lists a host's vars with their origins and with secrets masked. Returns undefined for an unknown host. */
  readonly showVars: (host: string) => readonly ShownVar[] | undefined;
}

/**
 * Reads, decrypts and validates the vars of every host, without contacting any. In rising precedence: `all.yaml`, the
 * host's groups in the order of the definition, the host's own vars, the command line.
 * @throws BadInput listing every problem with its file and line
 */
export async function loadInventory<G extends string, V>(
  definition: InventoryDefinition<G, V>,
  options: LoadOptions,
): Promise<LoadedInventory<G, V>> {
  const formatPath = pathFormatter(options.cwd ?? process.cwd());
  const locations = definition.source?.locations ?? findLocations(options.file, formatPath);
  const groups = new Map<G, readonly string[]>();
  for (const group in definition.groups) groups.set(group, definition.groups[group]);
  const env = options.env ?? process.env;
  const folder = resolve(dirname(options.file), definition.vars.folder);
  const files = await readVarsFolder(folder, [...groups.keys()], { env, decrypt: createDecryptor(env), formatPath });
  const context = { groups, folder, groupVars: files.groupVars, locations, overrides: options.overrides };
  const { loaded, problems: hostProblems } = loadHosts(definition, context);
  const hostCount = Object.keys(definition.hosts).length;
  // Cross-host checks would report false problems if a host were missing.
  const cross = loaded.length === hostCount ? crossCheck(definition, loaded, locations) : { problems: [], notes: [] };
  const problems = [checkDefinition(definition, locations), files.problems, hostProblems, cross.problems].flat();
  if (problems.length > 0) throw inventoryError(problems, hostCount);
  const byName = new Map(loaded.map((entry) => [entry.host.name, entry]));
  const valueAt = (host: string, path: VarPath): unknown => getAtPath(byName.get(host)?.host.vars, path);
  const sourceNotes = definition.source?.notes({ folder, valueAt }) ?? [];
  return {
    hosts: loaded.map(({ host }) => host),
    groups,
    folder: dirname(options.file),
    notes: formatProblems([...sourceNotes, ...cross.notes], hostCount),
    showVars: (name) => {
      const entry = byName.get(name);
      return entry === undefined ? undefined : listVars(entry.host.vars, entry.tree);
    },
  };
}

function loadHosts<G extends string, V>(definition: InventoryDefinition<G, V>, context: LoadContext<G>) {
  const loaded: LoadedHost<V>[] = [];
  const problems: LocatedProblem[] = [];
  const cache: VarsCache<V> = new Map();
  for (const name of Object.keys(definition.hosts)) {
    const result = loadHost(definition, name, context, cache);
    if ('host' in result) loaded.push(result);
    else problems.push(...result.problems);
  }
  return { loaded, problems };
}

/** Runs the inventory's `check` over all hosts and adds an origin to each result. */
function crossCheck<V>(
  { vars }: InventoryDefinition<string, V>,
  loaded: readonly LoadedHost<V>[],
  locations: InventoryLocations,
): { readonly problems: readonly LocatedProblem[]; readonly notes: readonly LocatedNote[] } {
  const problems: LocatedProblem[] = [];
  const notes: LocatedNote[] = [];
  for (const problem of vars.check(loaded.map(({ host }) => host))) {
    const { path, message, host } = problem;
    const fix = readFix(problem);
    const origin = findOrigin(problem, loaded, locations);
    const located = { origin, path, message, ...(host === undefined ? {} : { host }) };
    if (problem.severity === undefined) problems.push({ ...located, fix: fix ?? missingFix() });
    else notes.push(fix === undefined ? located : { ...located, fix });
  }
  return { problems, notes };
}

/** Finds where the problem's var is set for its host, or else for the first host that sets it. */
function findOrigin<V>(
  { path, host }: Problem,
  loaded: readonly LoadedHost<V>[],
  locations: InventoryLocations,
): Origin {
  if (path.length === 0) return host === undefined ? locations.file : locations.find(host);
  const match =
    loaded.find((entry) => entry.host.name === host) ??
    loaded.find(({ tree }) => treeAt(tree, path) !== undefined) ??
    loaded[0];
  return match === undefined ? locations.file : originAt(match.tree, path);
}
