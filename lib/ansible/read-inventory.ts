import { dirname } from 'node:path';
import { groupBy } from '../core/objects.ts';
import { didYouMean } from '../core/suggest.ts';
import { identifyMachine } from '../inventory/check-definition.ts';
import type { PlaintextLookup } from '../inventory/decryption.ts';
import { pathFormatter } from '../inventory/locations.ts';
import { inventoryError, type LocatedNote, type LocatedProblem } from '../inventory/problems.ts';
import type { MapTree, Origin } from '../inventory/tree.ts';
import type { AnsibleRepository, HostEntry, HostVarsReader } from '../inventory/types.ts';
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
import { createJinjaVars } from './jinja-vars.ts';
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
  const available = [...new Set(['all', ...inventory.groups.keys()])];
  const isDetected = 'required' in selection;
  const mapping = isDetected
    ? detectGroups(selection, available, file, listGroupAliases)
    : checkGroupMapping(selection, available, file);
  const membership = addDynamicGroups(inventory, staticMembership) ? resolveMembership(inventory) : staticMembership;
  const { hosts, groups } = assignHosts(inventory, membership, mapping, isDetected ? separateGroups : undefined);
  const { connectionVars, ...common } = openVars({ ...parsed, membership }, decrypt, context);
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
    { ...parsed, folders: [...folders, playbookFolder], playbookFolder },
    decrypt,
    context,
  );
  const { hosts, connectionProblems } = buildAllHosts(parsed, connectionVars, context);
  const groups = assignAllHosts(inventory, membership, mapping, new Set(hosts.keys()));
  return { ...common, hosts: Object.fromEntries(hosts), groups, problems: [...inventory.problems], connectionProblems };
}

/** As in Ansible, a host with unusable connection vars does not stop a run on the others. */
function buildAllHosts(
  { inventory, membership }: ParsedSources,
  connectionVars: (host: string) => Vars,
  { config, ansibleVersion }: AnsibleContext,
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
    const vars = connectionVars(host);
    // Outside Kubespray, these names may mean anything.
    for (const name of ['ip', 'ip6']) vars.delete(name);
    // A project that names no version keeps its hosts, which did not include containers.
    if (hasOtherConnection(vars, ansibleVersion !== undefined)) ignored.push(host);
    else hosts.set(host, buildHostEntry(host, vars, { problems: found, notes: inventory.notes }, config));
    if (found[0] !== undefined) connectionProblems.set(host, found[0]);
    problems.push(...found.map((problem) => ({ ...problem, host })));
  }
  if (connectionProblems.size === hosts.size) for (const problem of problems) inventory.problems.push(problem);
  else
    for (const problem of problems)
      inventory.notes.push({ ...problem, message: `${problem.message}, so konverge will not connect` });
  for (const aliases of groupBy([...hosts], ([, entry]) => identifyMachine(entry)).values())
    if (aliases.length > 1)
      addHostsNote(
        inventory,
        'these hosts are one machine, so a run can change only one of them',
        aliases.map(([name]) => name),
      );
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
  { file, inventory, membership, folders, playbookFolder }: ParsedSources & { readonly playbookFolder?: string },
  decrypt: PlaintextLookup,
  context: AnsibleContext,
): Omit<AnsibleInventory, 'hosts' | 'groups' | 'problems'> & { readonly connectionVars: (host: string) => Vars } {
  const formatPath = pathFormatter(process.cwd());
  const vars = createVarsResolver(folders, membership, {
    inventory,
    env: process.env,
    decrypt,
    decryptVault: context.decryptVault,
    formatPath,
  });
  const sources = { inventory, membership, vars, context, playbookFolder };
  const evaluate = createEvaluator(sources);
  return {
    file,
    vars,
    createEvaluator: (overrides) => createEvaluator(sources, overrides),
    createHostVars(overrides) {
      const open = createJinjaVars(sources, overrides);
      return (onSecret) => open(onSecret).hostVars;
    },
    locate: (name) => inventory.hosts.get(name)?.origin ?? inventory.groups.get(name)?.origin ?? { file },
    notes: inventory.notes,
    connectionVars(host) {
      const selected = [...vars.forHost(host)].filter(([name]) => connectionVarNames.has(name));
      return new Map(selected.map(([name, tree]) => [name, evaluate(tree, host)]));
    },
  };
}
