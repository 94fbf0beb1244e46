import { dirname } from 'node:path';
import { didYouMean } from '../core/suggest.ts';
import type { PlaintextLookup } from '../inventory/decryption.ts';
import { pathFormatter } from '../inventory/locations.ts';
import { inventoryError, type LocatedNote, type LocatedProblem } from '../inventory/problems.ts';
import type { MapTree, Origin } from '../inventory/tree.ts';
import type { AnsibleRepository, HostEntry } from '../inventory/types.ts';
import { getKind, type SkippedPath } from '../inventory/vars-names.ts';
import { buildHostEntry, connectionVarNames, hasOtherConnection, withBastion } from './connection-vars.ts';
import type { AnsibleContext } from './context.ts';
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
} from './groups.ts';
import { listInventoryFiles } from './inventory-directory.ts';
import { parseInventoryFile } from './inventory-file.ts';
import { type Membership, resolveMembership } from './membership.ts';
import { addProblem, emptyInventory, type ParsedInventory, type Vars } from './parsed-inventory.ts';
import { createVarsResolver, toNote, type VarsResolver } from './vars-files.ts';

/** An Ansible inventory, reduced to the hosts that konverge manages. */
export interface AnsibleInventory {
  /** The file name to use in messages. */
  readonly file: string;
  readonly hosts: Readonly<Record<string, HostEntry>>;
  readonly groups: Readonly<Record<string, readonly string[]>>;
  readonly vars: VarsResolver;
  /** Creates an evaluator in which the vars of `-e` take precedence. */
  readonly createEvaluator: (overrides?: MapTree) => Evaluator;
  /** Returns where a host or group is defined. */
  readonly locate: (name: string) => Origin;
  readonly notes: readonly LocatedNote[];
  /** Problems with connection vars and vars files. */
  readonly problems: readonly LocatedProblem[];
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
  const available = [...new Set(['all', ...inventory.groups.keys()])];
  const isDetected = 'required' in selection;
  const mapping = isDetected
    ? detectGroups(selection, available, file, listGroupAliases)
    : checkGroupMapping(selection, available, file);
  const membership = addDynamicGroups(inventory, staticMembership) ? resolveMembership(inventory) : staticMembership;
  const { hosts, groups } = assignHosts(inventory, membership, mapping, isDetected ? separateGroups : undefined);
  const { connectionVars, ...common } = openVars({ ...parsed, membership, isRepository: false }, decrypt, context);
  const buildEntry = (host: string): HostEntry => buildHostEntry(host, connectionVars(host), inventory);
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
  { playbookFolder, mapping }: AnsibleRepository,
  decrypt: PlaintextLookup,
  context: AnsibleContext,
): AnsibleInventory {
  const parsed = parseSources(paths, decrypt, context);
  const { file, inventory, membership, folders } = parsed;
  const merging = context.config?.('hashBehaviour');
  if (merging?.text === 'merge')
    addProblem(inventory, merging.origin, "'merge' is not supported", 'merge maps with the filter combine', [
      merging.name,
    ]);
  for (const name of [...mapping.values()].flat().filter((group) => membership.hostsOf(group) === undefined)) {
    const fix = didYouMean(name, [...inventory.groups.keys()]) ?? 'add the group, or remove it from hosts.ts';
    inventory.notes.push({ origin: { file }, path: [], message: `has no group '${name}', so it counts as empty`, fix });
  }
  const { connectionVars, ...common } = openVars(
    { ...parsed, folders: [...folders, playbookFolder], isRepository: true },
    decrypt,
    context,
  );
  const hosts = new Map<string, HostEntry>();
  const ignored: string[] = [];
  for (const host of inventory.hosts.keys()) {
    const vars = connectionVars(host);
    // Outside Kubespray, these names may mean anything.
    for (const name of ['ip', 'ip6']) vars.delete(name);
    if (hasOtherConnection(vars)) ignored.push(host);
    else hosts.set(host, buildHostEntry(host, vars, inventory, context.config));
  }
  addHostsNote(inventory, 'ignored hosts whose ansible_connection is neither ssh nor local', ignored);
  const groups = assignAllHosts(inventory, membership, mapping, new Set(hosts.keys()));
  return { ...common, hosts: Object.fromEntries(hosts), groups, problems: [...inventory.problems] };
}

interface ParsedSources {
  readonly file: string;
  readonly inventory: ParsedInventory;
  readonly membership: Membership;
  readonly folders: readonly string[];
}

/** Returns the directory with the group_vars and host_vars of an inventory. */
export const getInventoryFolder = (path: string): string => (getKind(path) === 'directory' ? path : dirname(path));

/** Parses files, directories and scripts into one inventory. @throws BadInput */
export function parseSources(
  paths: readonly string[],
  decrypt: PlaintextLookup,
  context: AnsibleContext,
): ParsedSources {
  const formatPath = pathFormatter(process.cwd());
  const inventory = emptyInventory();
  const skipped: SkippedPath[] = [];
  const files = paths.flatMap((path) => listInventoryFiles(path, context, skipped));
  for (const entry of skipped)
    (entry.isError || files.length === 0 ? inventory.problems : inventory.notes).push(toNote(entry, formatPath));
  // A directory with an invalid file may not be an inventory at all, so its later scripts must not run.
  for (const path of files)
    if (inventory.problems.length === 0)
      parseInventoryFile(path, formatPath(path), decrypt, { ...context, inventory, mayBeEmpty: files.length > 1 });
  const membership = resolveMembership(inventory);
  if (inventory.problems.length > 0) throw inventoryError(inventory.problems, 0);
  return { file: paths.map(formatPath).join(', '), inventory, membership, folders: paths.map(getInventoryFolder) };
}

function openVars(
  { file, inventory, membership, folders, isRepository }: ParsedSources & { readonly isRepository: boolean },
  decrypt: PlaintextLookup,
  { decryptVault }: AnsibleContext,
): Omit<AnsibleInventory, 'hosts' | 'groups' | 'problems'> & { readonly connectionVars: (host: string) => Vars } {
  const formatPath = pathFormatter(process.cwd());
  const vars = createVarsResolver(folders, membership, {
    inventory,
    env: process.env,
    decrypt,
    decryptVault,
    formatPath,
  });
  const sources = { inventory, membership, vars, decryptVault, isRepository };
  const evaluate = createEvaluator(sources);
  return {
    file,
    vars,
    createEvaluator: (overrides) => createEvaluator(sources, overrides),
    locate: (name) => inventory.hosts.get(name)?.origin ?? inventory.groups.get(name)?.origin ?? { file },
    notes: inventory.notes,
    connectionVars(host) {
      const selected = [...vars.forHost(host)].filter(([name]) => connectionVarNames.has(name));
      return new Map(selected.map(([name, tree]) => [name, evaluate(tree, host)]));
    },
  };
}
