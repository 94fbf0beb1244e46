import { dirname } from 'node:path';
import { memoize } from '../core/memoize.ts';
import { didYouMean } from '../core/suggest.ts';
import type { PlaintextLookup } from '../inventory/decryption.ts';
import { pathFormatter } from '../inventory/locations.ts';
import { inventoryError, type LocatedNote, type LocatedProblem } from '../inventory/problems.ts';
import type { MapTree, Origin } from '../inventory/tree.ts';
import type { AnsibleRepository, HostEntry, HostVarsReader } from '../inventory/types.ts';
import { getKind, type SkippedPath } from '../inventory/vars-names.ts';
import { buildHostEntry, connectionVarNames, hasOtherConnection, withBastion } from './connection-vars.ts';
import type { AnsibleContext } from './context.ts';
import type { DeclaredVars } from './declared-vars.ts';
import { createEvaluator, type Evaluator } from './evaluate-vars.ts';
import {
  addHostsNote,
  assignAllHosts,
  assignHosts,
  checkGroupMapping,
  detectGroups,
  type GroupConventions,
  type GroupMapping,
  type GroupRequirements,
  listGroupsOf,
} from './groups.ts';
import { listInventoryFiles } from './inventory-directory.ts';
import { parseInventoryFile } from './inventory-file.ts';
import { createJinjaVars, type EvaluationSources, mergesMaps, withAnswers } from './jinja-vars.ts';
import { type Membership, resolveMembership } from './membership.ts';
import { emptyInventory, type ParsedInventory, type Vars } from './parsed-inventory.ts';
import { combinePlays } from './play-vars.ts';
import { readPlays } from './playbook.ts';
import { readListing } from './resolver/listing.ts';
import { hasSopsPlugin } from './resolver/vars-plugins.ts';
import { listSharedDefaults, openRoleSchemas } from './role-schemas.ts';
import { createVarsResolver, toNote, type VarsContext, type VarsResolver } from './vars-files.ts';

/** An Ansible inventory, reduced to the hosts that konverge manages. */
export interface AnsibleInventory {
  /** The file name to use in messages. */
  readonly file: string;
  readonly hosts: Readonly<Record<string, HostEntry>>;
  readonly groups: Readonly<Record<string, readonly string[]>>;
  readonly vars: VarsResolver;
  readonly sources: EvaluationSources;
  /** How vars files are read. */
  readonly files: VarsContext;
  /** The directories of the inventory's own group_vars and host_vars. */
  readonly folders: readonly string[];
  readonly connectionVars: (host: string) => { readonly stored: Vars; readonly evaluated: Vars };
  /** Creates an evaluator in which the vars of `-e` take precedence. */
  readonly createEvaluator: (overrides?: MapTree) => Evaluator;
  /** Like `createEvaluator`, for the `hostvars` of templates. */
  readonly createHostVars: (overrides?: MapTree) => (onSecret: () => void) => HostVarsReader;
  /** Returns where a host or group is defined. */
  readonly locate: (name: string) => Origin;
  readonly notes: LocatedNote[];
  /** Problems with connection vars and vars files. */
  readonly problems: readonly LocatedProblem[];
  /** The hosts that konverge cannot connect to, while it can connect to others. */
  readonly connectionProblems?: ReadonlyMap<string, LocatedProblem>;
}

export const refuseDecryption: PlaintextLookup = () => ({
  problem: 'is encrypted, and this command does not read secrets',
  fix: 'run it on a copy of the inventory without the encrypted vars',
});

/**
 * Reads an Ansible inventory. Aliases, overlaps and the bastion count only if groups are detected by name.
 * @throws BadInput if the file is not a valid inventory or its groups cannot be matched
 */
export function readAnsibleInventory(
  path: string | readonly string[],
  selection: GroupMapping | GroupRequirements,
  { listGroupAliases, addDynamicGroups, separateGroups }: GroupConventions,
  decrypt: PlaintextLookup = refuseDecryption,
  context: AnsibleContext = {},
): AnsibleInventory {
  const parsed = parseSources([path].flat(), decrypt, context);
  const { file, inventory, membership: staticMembership } = parsed;
  if (inventory.foreignSources.length > 0) throw inventoryError(inventory.foreignSources, 0);
  const available = [...new Set(['all', ...inventory.groups.keys()])];
  const isDetected = 'required' in selection;
  const mapping = isDetected
    ? detectGroups(selection, available, file, listGroupAliases)
    : checkGroupMapping(selection, available, file);
  const membership = addDynamicGroups(inventory, staticMembership) ? resolveMembership(inventory) : staticMembership;
  const { hosts, groups } = assignHosts(inventory, membership, mapping, isDetected ? separateGroups : undefined);
  const common = openVars({ ...parsed, membership }, decrypt, context);
  const buildEntry = (host: string): HostEntry =>
    buildHostEntry(host, common.connectionVars(host).evaluated, inventory);
  // Kubespray reaches all hosts through the first host in the group `bastion` (role bastion-ssh-config).
  const bastionName = isDetected ? membership.hostsOf('bastion')?.[0] : undefined;
  const bastion = bastionName === undefined ? undefined : buildEntry(bastionName);
  const entries = hosts.map((host) => {
    const entry = buildEntry(host);
    return [host, bastion === undefined || host === bastionName ? entry : withBastion(entry, bastion)] as const;
  });
  const forwarding = entries.flatMap(([host, { ssh }]) => (ssh?.forwardAgent === true ? host : []));
  addHostsNote(inventory, 'the SSH arguments forward your agent, so root can use your keys on these hosts', forwarding);
  return { ...common, hosts: Object.fromEntries(entries), groups, problems: [...inventory.problems] };
}

/** Reads an inventory as `ansible-playbook` does in the repository, with all hosts. @throws BadInput if it is not valid */
export function readRepositoryInventory(
  paths: readonly string[],
  repository: AnsibleRepository,
  schemas: DeclaredVars,
  decrypt: PlaintextLookup,
  context: AnsibleContext,
): AnsibleInventory {
  const { mapping } = repository;
  const parsed = parseSources(paths, decrypt, context);
  const { file, inventory, membership } = parsed;
  for (const name of [...mapping.values()].flat().filter((group) => membership.hostsOf(group) === undefined)) {
    const fix = didYouMean(name, [...inventory.groups.keys()]) ?? 'add the group, or remove it from hosts.ts';
    inventory.notes.push({ origin: { file }, path: [], message: `has no group '${name}', so it counts as empty`, fix });
  }
  const roleSchemas = openRoleSchemas(repository.roleVars ?? [], parsed);
  const common = openVars(parsed, decrypt, context, {
    ...repository,
    roleSchemas,
    schemaDefaults: memoize(
      (host: string) =>
        new Map([
          ...listSharedDefaults(roleSchemas(host)),
          ...schemas.listDefaults(listGroupsOf(host, membership, mapping)),
        ]),
    ),
  });
  const { hosts, connectionProblems } = buildAllHosts(parsed, common.connectionVars, context);
  const groups = assignAllHosts(inventory, membership, mapping, new Set(hosts.keys()));
  return { ...common, hosts: Object.fromEntries(hosts), groups, problems: [...inventory.problems], connectionProblems };
}

/** As in Ansible, a host with unusable connection vars does not stop a run on the others. */
function buildAllHosts(
  { inventory, membership }: ParsedSources,
  connectionVars: AnsibleInventory['connectionVars'],
  context: AnsibleContext,
): {
  readonly hosts: ReadonlyMap<string, HostEntry>;
  readonly connectionProblems: ReadonlyMap<string, LocatedProblem>;
} {
  const hosts = new Map<string, HostEntry>();
  const ignored: string[] = [];
  const problems: LocatedProblem[] = [];
  const connectionProblems = new Map<string, LocatedProblem>();
  for (const host of membership.hostsOf('all') ?? []) {
    const found: LocatedProblem[] = [];
    const vars = new Map(connectionVars(host).evaluated);
    // Outside Kubespray, these names may mean anything.
    for (const name of ['ip', 'ip6']) vars.delete(name);
    // A project that names no version keeps its hosts, which did not include containers.
    if (hasOtherConnection(vars, context.ansibleVersion !== undefined)) ignored.push(host);
    else hosts.set(host, buildHostEntry(host, vars, { problems: found, notes: inventory.notes }, context));
    if (found[0] !== undefined) connectionProblems.set(host, found[0]);
    problems.push(...found.map((problem) => ({ ...problem, host })));
  }
  if (connectionProblems.size === hosts.size) for (const problem of problems) inventory.problems.push(problem);
  else
    for (const problem of problems)
      inventory.notes.push({ ...problem, message: `${problem.message}, so konverge will not connect` });
  addHostsNote(inventory, 'ignored hosts whose ansible_connection is neither ssh nor local', ignored);
  return { hosts, connectionProblems };
}

interface ParsedSources {
  readonly file: string;
  readonly inventory: ParsedInventory;
  readonly membership: Membership;
  readonly folders: readonly string[];
}

/** Returns the directory with the group_vars and host_vars of an inventory. */
export const getInventoryFolder = (path: string): string => (getKind(path) === 'directory' ? path : dirname(path));

/** Parses files, directories and scripts into one inventory. With `foreignSources`, it is incomplete. @throws BadInput */
export function parseSources(
  paths: readonly string[],
  decrypt: PlaintextLookup,
  context: AnsibleContext,
): ParsedSources {
  const formatPath = pathFormatter(process.cwd());
  const own = emptyInventory();
  const skipped: SkippedPath[] = [];
  const files = paths.flatMap((path) => listInventoryFiles(path, context, skipped));
  for (const entry of skipped)
    (entry.isError || files.length === 0 ? own.problems : own.notes).push(toNote(entry, formatPath));
  // A directory with an invalid file may not be an inventory at all, so its later scripts must not run.
  for (const path of files)
    if (own.problems.length === 0)
      parseInventoryFile(path, formatPath(path), decrypt, { ...context, inventory: own, mayBeEmpty: files.length > 1 });
  const inventory = context.listing === undefined ? own : readListing(context.listing, own, formatPath);
  const membership = resolveMembership(inventory);
  // A file may refer to a group that a plugin defines.
  if (inventory.problems.length > 0 && inventory.foreignSources.length === 0)
    throw inventoryError(inventory.problems, 0);
  return { file: paths.map(formatPath).join(', '), inventory, membership, folders: paths.map(getInventoryFolder) };
}

type OpenedVars = Omit<AnsibleInventory, 'hosts' | 'groups' | 'problems'>;

function openVars(
  { file, inventory, membership, folders }: ParsedSources,
  decrypt: PlaintextLookup,
  context: AnsibleContext,
  repository?: Pick<AnsibleRepository, 'playbookFolder' | 'playbooks'> &
    Pick<EvaluationSources, 'schemaDefaults' | 'roleSchemas'>,
): OpenedVars {
  const { playbookFolder, playbooks = [], schemaDefaults, roleSchemas } = repository ?? {};
  const files: VarsContext = {
    inventory,
    env: process.env,
    decrypt,
    decryptVault: context.decryptVault,
    formatPath: pathFormatter(process.cwd()),
    mergesMaps: mergesMaps({ context, playbookFolder }),
    hasSops: repository !== undefined && hasSopsPlugin(context),
  };
  const vars = createVarsResolver(
    playbookFolder === undefined ? folders : [...folders, playbookFolder],
    membership,
    files,
  );
  const withoutPlays = { inventory, membership, vars, context, playbookFolder, schemaDefaults, roleSchemas };
  const plays = playbooks.flatMap((path) => readPlays(path, files));
  const sources = {
    ...withoutPlays,
    playLayers: plays.length === 0 ? undefined : combinePlays(plays, withoutPlays, files),
  };
  const evaluate = createEvaluator(sources, context.overrides);
  return {
    file,
    vars,
    sources,
    files,
    folders,
    createEvaluator: (overrides) => createEvaluator(sources, overrides),
    createHostVars(overrides) {
      const open = createJinjaVars(sources, overrides);
      return (onSecret) => open(onSecret).hostVars;
    },
    locate: (name) => inventory.hosts.get(name)?.origin ?? inventory.groups.get(name)?.origin ?? { file },
    notes: inventory.notes,
    connectionVars: memoize(
      (host: string) => {
        const stored = selectConnectionVars(host, sources);
        return { stored, evaluated: new Map([...stored].map(([name, tree]) => [name, evaluate(tree, host)])) };
      },
      (host) => host,
      Infinity,
    ),
  };
}

/** Returns the connection vars of a host's tasks, in rising precedence. */
function selectConnectionVars(host: string, { vars, playLayers, context }: EvaluationSources): Vars {
  const selected: Vars = new Map();
  for (const layer of [...vars.listLayers(host), ...(playLayers?.(host) ?? []), context.overrides?.entries ?? []])
    for (const [name, tree] of layer) {
      if (!connectionVarNames.has(name)) continue;
      selected.delete(name);
      selected.set(name, tree);
    }
  return new Map([...withAnswers(selected, host, context)].filter(([name]) => connectionVarNames.has(name)));
}
