import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { errorMessage } from '../core/errors.ts';
import { getAtPath, omitUndefined } from '../core/objects.ts';
import type { Pins } from '../core/pins.ts';
import { attachProject } from '../core/project.ts';
import { createDecryptor } from '../secrets/decryptor.ts';
import type { Environment } from '../secrets/identity.ts';
import { checkDefinition } from './check-definition.ts';
import { withDecryption } from './decryption.ts';
import { schemaOfAnyHost, schemaOfHost } from './group-schemas.ts';
import { resolveGroups } from './groups.ts';
import { attachInventory } from './host-inventory.ts';
import { findForeignVars, type LoadContext, type LoadedHost, loadHost, type VarsCache } from './load-host.ts';
import { findLocations, type InventoryLocations, pathFormatter } from './locations.ts';
import { createPins, lockPathOf, readLockFile } from './lock-file.ts';
import { formatProblems, inventoryError, type LocatedNote, type LocatedProblem, reportFaults } from './problems.ts';
import { type Lookup, type Resolution, resolveNames, systemLookup, withPlaceholders } from './resolve-names.ts';
import { keysAt } from './schema-paths.ts';
import { listVars, type ShownVar } from './show-vars.ts';
import { type MapTree, type Origin, originAt, toPlainValue, treeAt, type VarPath } from './tree.ts';
import type { FactsGatherer, Host, Inventory, InventoryDefinition, InventorySource, Problem } from './types.ts';
import { findUnknownState, listUnknownNames, omitUnknownVars, unlessUndecrypted } from './unknown-vars.ts';
import { findSuspiciousValues } from './value-notes.ts';
import { type FolderOptions, readVarsFolder } from './vars-folder.ts';

export interface LoadOptions {
  /** The absolute path of the inventory file. */
  readonly file: string;
  /** Vars from the command line (see `parseOverrides`). They have the highest precedence. */
  readonly overrides?: MapTree;
  /** The environment for `!env NAME` and the age identity. Default: `process.env`. */
  readonly env?: Environment;
  /** Paths under this directory are printed relative to it. Default: `process.cwd()`. */
  readonly cwd?: string;
  /** The checksums that complete the var `checksums`. Default: those in the inventory's lock file. */
  readonly pins?: Pins;
  /** No host will be contacted, so a host whose DNS name does not resolve gets a note and a placeholder address. */
  readonly offline?: boolean;
  /** Ansible runs lookups, which may have side effects, only for these hosts. Default: for all. */
  readonly lookupHosts?: readonly string[] | undefined;
  /** Resolves the DNS names of hosts. Default: the resolver of the system. */
  readonly lookup?: Lookup;
}

export interface RunLoadOptions extends LoadOptions {
  /** No var will be sent to a host or stored, so what is encrypted for others may stay so. See undecrypted.ts. */
  readonly isIdentityOptional?: boolean;
}

export interface LoadedInventory<G extends string = string, V = unknown> extends Inventory<G, V> {
  /** Present if the hosts come from an Ansible inventory. */
  readonly source?: InventorySource | undefined;
  /** The vars from the command line. */
  readonly overrides?: MapTree | undefined;
  /** Formatted warnings that do not stop a run. */
  readonly notes: readonly string[];
  /** Lists a host's vars with their origins and with secrets masked. Returns undefined for an unknown host. */
  readonly showVars: (host: string) => readonly ShownVar[] | undefined;
  /** Returns the vars that the user has set for a host, without defaults. Plans record their fingerprint. */
  readonly givenVars?: (host: string) => unknown;
  /** Present if vars need Ansible's facts. Reading such a var throws until it is resolved. */
  readonly facts?: PendingFacts<G, V> | undefined;
}

interface PendingFacts<G extends string, V> {
  /** The names of the vars that wait for facts, for each host that has some. */
  readonly pending: ReadonlyMap<string, readonly string[]>;
  /** Loads the inventory again, with those vars of `hosts` evaluated. @throws BadInput */
  readonly resolve: (hosts: readonly string[], gather: FactsGatherer) => Promise<LoadedInventory<G, V>>;
}

/**
 * Reads, decrypts and validates the vars of every host, without contacting any. In rising precedence: `all.yaml`, the
 * host's groups (see `resolveGroups`), the host's vars in the definition, `host_vars`, the command line.
 * @throws BadInput listing every problem with its file and line
 */
export const loadInventory = <G extends string, V>(
  inventory: InventoryDefinition<G, V>,
  options: LoadOptions,
): Promise<LoadedInventory<G, V>> => load(inventory, options, (notes) => notes);

/** Like `loadInventory`, but reports the faults, and leaves them out of `notes`. */
export const loadInventoryOfRun = <G extends string, V>(
  inventory: InventoryDefinition<G, V>,
  options: RunLoadOptions,
): Promise<LoadedInventory<G, V>> => load(inventory, options, reportFaults);

async function load<G extends string, V>(
  inventory: InventoryDefinition<G, V>,
  options: RunLoadOptions,
  selectNotes: typeof reportFaults,
): Promise<LoadedInventory<G, V>> {
  const { file, overrides, env = process.env, cwd = process.cwd(), offline = false, lookup = systemLookup } = options;
  const { pins = createPins(readLockFile(lockPathOf(file))), isIdentityOptional = false } = options;
  const formatPath = pathFormatter(cwd);
  const decryptor = createDecryptor(env);

  const completed = await inventory.source?.complete?.(inventory, decryptor, overrides, options.lookupHosts);
  const definition: InventoryDefinition<G, V> = Object.assign({}, inventory, completed);
  const locations = definition.source?.locations ?? findLocations(file, formatPath);
  const { groups, problems: groupProblems } = resolveGroups(definition, locations);

  const files = await withDecryption(decryptor, (decrypt) =>
    readVarsFolders(definition, dirname(file), { env, decrypt, formatPath, isIdentityOptional }),
  );

  const ownOverrides = overrides && selectOwnOverrides(definition, overrides);
  const context = { ...files, groupsByHost: invertGroups(groups), locations, overrides, ownOverrides };
  const { loaded, problems: hostProblems } = loadHosts(definition, context);
  const project = { folder: dirname(file), pins, varsSchema: definition.vars.schema };
  for (const { host } of loaded) attachProject(omitUnknownVars(host.vars), project);

  const hostCount = Object.keys(definition.hosts).length;
  // Cross-host checks would report false problems if a host were missing.
  const hosts = loaded.map(({ host }) => host);
  const checked =
    loaded.length === hostCount ? await crossCheck(definition, hosts, { lookup, offline }) : { hosts, problems: [] };
  const cross = locateProblems(checked.problems, loaded, locations);

  const problems = [
    checkDefinition(definition, locations),
    groupProblems,
    files.groupVars.problems,
    files.hostVars?.problems ?? [],
    findUnusedGroupVars(definition, groups, context),
    hostProblems,
    cross.problems,
  ].flat();
  // Hosts with the same vars share their notes.
  const fileNotes = [...listFileNotes(definition, context), ...new Set(loaded.flatMap(({ notes }) => notes))];
  // A file that was not read may be the cause of the problems.
  if (problems.length > 0) throw inventoryError(problems, hostCount, fileNotes);

  const byName = new Map(loaded.map((entry) => [entry.host.name, entry]));
  const valueAt = (host: string, path: VarPath): unknown => getAtPath(byName.get(host)?.host.vars, path);
  const sourceNotes = definition.source?.notes({ folder: files.folder, valueAt }) ?? [];
  const contents = { hosts: checked.hosts, source: definition.source, overrides, groups };
  attachInventory(contents);
  return {
    ...contents,
    folder: dirname(file),
    notes: formatProblems(selectNotes([...sourceNotes, ...fileNotes, ...cross.notes], hostCount), hostCount),
    ...createVarReaders(byName),
    ...findPendingFacts(definition, loaded, (source) => load({ ...definition, source }, options, selectNotes)),
  };
}

function findPendingFacts<G extends string, V>(
  { source, vars }: InventoryDefinition<G, V>,
  loaded: readonly LoadedHost<V>[],
  reload: (source: InventorySource) => Promise<LoadedInventory<G, V>>,
): Pick<LoadedInventory<G, V>, 'facts'> {
  const withFacts = source?.withFacts;
  if (withFacts === undefined) return {};
  const entries = loaded.map(({ host, tree }) => {
    const { foreign } = schemaOfHost(vars, host.groups);
    const isDeclared = (name: string): boolean =>
      !foreign.has(name) || source?.listRoleVarNames?.(host.name).includes(name) === true;
    return [host.name, listUnknownNames(tree, 'pending').filter(isDeclared)] as const;
  });
  const pending = new Map(entries.filter(([, names]) => names.length > 0));
  return { facts: { pending, resolve: async (hosts, gather) => reload(await withFacts(hosts, gather)) } };
}

const createVarReaders = <V>(
  byName: ReadonlyMap<string, LoadedHost<V>>,
): Pick<LoadedInventory, 'showVars' | 'givenVars'> => ({
  showVars: (name) => {
    const entry = byName.get(name);
    return entry === undefined ? undefined : listVars(entry.host.vars, entry.tree);
  },
  givenVars: (name) => {
    const entry = byName.get(name);
    return entry && toPlainValue(entry.tree);
  },
});

/**
 * An Ansible inventory in the same directory reads host_vars itself, because it also holds connection vars. That of a
 * shared repository reads both folders.
 */
function readVarsFolders(
  { vars, hosts, groups, source }: InventoryDefinition,
  directory: string,
  options: FolderOptions,
): Pick<LoadContext, 'folder' | 'groupVars' | 'hostVars'> {
  const folder = resolve(directory, vars.folder);
  if (source?.repository !== undefined)
    return {
      folder,
      groupVars: { vars: new Map(), incomplete: new Set(), problems: [], notes: [] },
      hostVars: undefined,
    };

  const isShared = source?.folder !== undefined && join(source.folder, 'group_vars') === folder;
  const path = join(directory, 'host_vars');
  const hasHostVars = source?.folder !== directory && existsSync(path);

  return {
    folder,
    groupVars: readVarsFolder(
      {
        path: folder,
        kind: 'group',
        owners: ['all', ...Object.keys(groups)],
        isShared,
        isProject: folder === directory,
      },
      options,
    ),
    hostVars: hasHostVars ? readVarsFolder({ path, kind: 'host', owners: Object.keys(hosts) }, options) : undefined,
  };
}

/** In an Ansible repository, the schemas declare only some of the vars. */
function selectOwnOverrides({ vars, source }: InventoryDefinition, overrides: MapTree): MapTree {
  const declared = keysAt(schemaOfAnyHost(vars), []);
  const isForAnsible = (name: string): boolean =>
    declared?.includes(name) === false &&
    (source?.repository !== undefined || source?.commandLine?.isConnectionVar(name) === true);
  return { ...overrides, entries: new Map([...overrides.entries].filter(([name]) => !isForAnsible(name))) };
}

function listFileNotes(
  { vars, source }: InventoryDefinition,
  { groupVars, hostVars, overrides, ownOverrides }: LoadContext,
): readonly LocatedNote[] {
  const folders = [groupVars, hostVars].filter((folder) => folder !== undefined);
  const trees = [
    ...folders.flatMap((folder) => [...folder.vars.values()]),
    // In an Ansible repository, Jinja in `-e` is evaluated.
    ...(overrides === undefined || source?.repository !== undefined ? [] : [overrides]),
  ];

  const schema = schemaOfAnyHost(vars);
  const message = "is in no schema, so only Ansible steps and the inventory's expressions can read it";
  const roleNames = (source?.repository?.roleVars ?? []).flatMap((entry) => Object.keys(entry.schema.shape));
  const undeclared = [...(overrides?.entries ?? [])].filter(
    ([name]) =>
      ownOverrides?.entries.has(name) === false &&
      !roleNames.includes(name) &&
      source?.commandLine?.isConnectionVar(name) !== true,
  );

  return [
    ...undeclared.map(([name, { origin }]) => ({ origin, path: [name], message })),
    ...folders.flatMap(({ notes }) => notes),
    ...trees.flatMap((tree) => findSuspiciousValues(tree, schema)),
  ];
}

function invertGroups(groups: ReadonlyMap<string, readonly string[]>): LoadContext['groupsByHost'] {
  const groupsByHost = new Map<string, readonly string[]>();
  for (const [group, hosts] of groups)
    for (const host of hosts) groupsByHost.set(host, [...(groupsByHost.get(host) ?? []), group]);
  return groupsByHost;
}

/** Reports a var in a group's file that is in the schema of none of the group's hosts. */
function findUnusedGroupVars(
  { vars }: InventoryDefinition,
  groups: ReadonlyMap<string, readonly string[]>,
  { groupVars, groupsByHost }: LoadContext,
): readonly LocatedProblem[] {
  return [...groups].flatMap(([group, hosts]) => {
    if (vars.groupSchemas === undefined || hosts.length === 0) return [];
    const { foreign } = schemaOfHost(vars, [...new Set(hosts.flatMap((host) => groupsByHost.get(host) ?? []))]);
    return findForeignVars(groupVars.vars.get(group), (name) => foreign.get(name), `no host of ${group} is`);
  });
}

function loadHosts<G extends string, V>(definition: InventoryDefinition<G, V>, context: LoadContext) {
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

/** Runs the inventory's `check` over all hosts, and resolves the DNS names that it needs addresses for. */
async function crossCheck<V>(
  { vars }: InventoryDefinition<string, V>,
  hosts: readonly Host<V>[],
  options: Required<Pick<LoadOptions, 'lookup' | 'offline'>>,
): Promise<Resolution<V>> {
  const first = runCheck(vars, hosts, options.offline);
  if (first.every((problem) => problem.resolve === undefined)) return { hosts, problems: first };
  const resolved = await resolveNames(hosts, first, options);
  const second = runCheck(vars, resolved.hosts, options.offline);
  return {
    hosts: withPlaceholders(resolved.hosts, second),
    problems: [...resolved.problems, ...second.filter((problem) => problem.resolve === undefined)],
  };
}

/** A run repeats a check that has read a pending var once it has the facts. */
function runCheck<V>(
  vars: InventoryDefinition<string, V>['vars'],
  hosts: readonly Host<V>[],
  offline: boolean,
): readonly Problem[] {
  try {
    const message = 'the check of groupVars was skipped, because it needs a value that was not decrypted';
    return unlessUndecrypted(() => vars.check(hosts)) ?? [{ path: [], message, severity: 'note' }];
  } catch (error) {
    const state = findUnknownState(error);
    if (state === undefined || state === 'invalid') throw error;
    const message = `the check of groupVars was skipped, because ${errorMessage(error)}`;
    return state === 'pending' && !offline ? [] : [{ path: [], message, severity: 'note' }];
  }
}

/** Adds an origin to each result of the check. */
function locateProblems<V>(
  results: readonly Problem[],
  loaded: readonly LoadedHost<V>[],
  locations: InventoryLocations,
): { readonly problems: readonly LocatedProblem[]; readonly notes: readonly LocatedNote[] } {
  const problems: LocatedProblem[] = [];
  const notes: LocatedNote[] = [];
  for (const problem of results) {
    const { path, message, host, fix } = problem;
    const origin = findOrigin(problem, loaded, locations);
    const located = { origin, path, message, ...(host === undefined ? {} : { host }) };
    if (problem.severity === undefined) problems.push({ ...located, fix: fix ?? 'correct this value' });
    else notes.push({ ...located, ...omitUndefined({ fix, faultId: problem.faultId }) });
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
