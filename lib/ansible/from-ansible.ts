import { basename, dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { badInput } from '../core/errors.ts';
import { memoize } from '../core/memoize.ts';
import { type PlaintextLookup, withDecryption } from '../inventory/decryption.ts';
import { schemaOfAnyHost } from '../inventory/group-schemas.ts';
import { inventoryError, type LocatedProblem } from '../inventory/problems.ts';
import { formatOrigin, mapLeaves, type VarTree } from '../inventory/tree.ts';
import type { AnsibleRepository, InventoryDefinition, InventorySource, VarsSource } from '../inventory/types.ts';
import { getKind } from '../inventory/vars-names.ts';
import { describeRuleDifferences } from './compare-rules.ts';
import { type AnsibleContext, createContext } from './context.ts';
import { type InventoryConventions, noConventions } from './conventions.ts';
import type { GroupMapping, GroupRequirements } from './groups.ts';
import { describeIgnoredVars, ignoreHint, selectByName, selectKonvergeVars } from './ignored-vars.ts';
import { maskVaultString } from './jinja-vars.ts';
import {
  type AnsibleInventory,
  getInventoryFolder,
  readAnsibleInventory,
  readRepositoryInventory,
} from './read-inventory.ts';
import { selectRules } from './version.ts';
import { asAnsibleValue } from './yaml-scalars.ts';

interface FromAnsibleOptions<V, Group extends string, M> {
  readonly groups: { readonly [G in Group]: string | readonly string[] };
  readonly vars: VarsSource<V, M>;
  readonly repository?: string | undefined;
  readonly ansibleVersion?: string | undefined;
}

/** Reads Ansible inventories. Its public form in commands/with-hooks.ts describes the options. @throws BadInput */
export function fromAnsible<V, const Group extends string, M = unknown>(
  file: string | URL | readonly (string | URL)[],
  { groups, vars, repository, ansibleVersion }: FromAnsibleOptions<V, Group, M>,
  conventions: InventoryConventions = noConventions,
): InventoryDefinition<Group, V, M> {
  const entries = Object.entries<string | readonly string[]>(groups);
  const mapping = new Map(entries.map(([name, sources]) => [name, [sources].flat()]));
  const folder = resolve(repository ?? process.cwd());
  const paths = [file].flat().map((path) => (path instanceof URL ? fileURLToPath(path) : resolve(folder, path)));
  if (repository === undefined) return { vars, ...readMapped(paths, mapping, vars, ansibleVersion, conventions) };
  if (getKind(folder) !== 'directory')
    throw badInput(`fromAnsible: the repository ${folder} is not a directory`, { fix: 'pass import.meta.dirname' });
  if (basename(vars.folder) !== 'group_vars') {
    const fix =
      "pass the group_vars next to Ansible's playbooks, even if it does not exist: groupVars('group_vars', …)";
    throw badInput(`fromAnsible: Ansible does not read vars from ${vars.folder}`, { fix });
  }
  const playbookFolder = dirname(resolve(folder, vars.folder));
  return { vars, ...readRepository(paths, { folder, playbookFolder, mapping }, vars, ansibleVersion) };
}

/**
 * Like `fromAnsible`, but detects groups by their names and aliases. Groups in `optional` may be missing,
 * and so may a group of groups, which keeps its child groups. A project in an Ansible repository keeps its mapping.
 */
export function detectAnsibleInventory<Group extends string, V>(
  file: string,
  { groups, vars, source }: Omit<InventoryDefinition<Group, V>, 'hosts'>,
  optional: readonly string[] = [],
  conventions: InventoryConventions = noConventions,
): InventoryDefinition<Group, V> {
  const version = source?.ansibleVersion;
  if (source?.repository !== undefined) return { vars, ...readRepository([file], source.repository, vars, version) };
  const names = Object.keys(groups);
  const parents = Object.entries<readonly string[]>(groups)
    .map(([name, members]) => [name, members.filter((member) => names.includes(member))] as const)
    .filter(([, children]) => children.length > 0);
  const parentNames = parents.map(([name]) => name);
  const required = names.filter((name) => !parentNames.includes(name));
  const inventory = readMapped(
    [file],
    { required, optional: [...optional, ...parentNames] },
    vars,
    version,
    conventions,
  );
  const nested = parents.map(([name, children]) => [name, [...children, ...(inventory.groups[name] ?? [])]] as const);
  const allGroups: Contents['groups'] = { ...inventory.groups, ...Object.fromEntries(nested) };
  return { vars, ...inventory, groups: allGroups };
}

type Contents = Required<Omit<InventoryDefinition, 'vars'>>;

interface Reading extends Contents {
  readonly problems: readonly LocatedProblem[];
}

function requireValid({ problems, ...contents }: Reading): Contents {
  if (problems.length > 0) throw inventoryError(problems, Object.keys(contents.hosts).length);
  return contents;
}

type Reader = (decrypt: PlaintextLookup, context: AnsibleContext) => Reading;

function readWithComparison(decrypt: PlaintextLookup, context: AnsibleContext, read: Reader): Reading {
  const reading = read(decrypt, context);
  const compareWithAnsible: InventorySource['compareWithAnsible'] = (version, overrides) => {
    const rules = selectRules(version);
    if (rules === context.rules) return [];
    return describeRuleDifferences(
      read(decrypt, context),
      () => read(decrypt, { ...context, rules }),
      version,
      overrides,
    );
  };
  return { ...reading, source: { ...reading.source, compareWithAnsible } };
}

/** Decryption with age is asynchronous, so `loadInventory` reads an inventory with such vars again. */
function readBeforeDecryption(context: AnsibleContext, reader: Reader): Reading {
  const read = (decrypt: PlaintextLookup): Reading => readWithComparison(decrypt, context, reader);
  const ciphertexts: Buffer[] = [];
  const first = read((age) => void ciphertexts.push(age));
  const isComplete = ciphertexts.length === 0;
  const decrypted: InventorySource['decrypted'] = async (decryptor) => {
    const { hosts, source } = requireValid(isComplete ? first : await withDecryption(decryptor, read));
    return { hosts, source };
  };
  // An expression may refer to a var that is still encrypted.
  if (!isComplete) return { ...first, problems: [], source: { ...first.source, decrypted } };
  return first.problems.length === 0 ? first : { ...first, source: { ...first.source, decrypted } };
}

function readMapped(
  paths: readonly string[],
  selection: GroupMapping | GroupRequirements,
  vars: VarsSource<unknown>,
  ansibleVersion: string | undefined,
  conventions: InventoryConventions,
): Contents {
  const schema = schemaOfAnyHost(vars);
  const reading = readBeforeDecryption(createContext(process.cwd(), ansibleVersion), (decrypt, context) => {
    const inventory = readAnsibleInventory(paths, selection, conventions, decrypt, context);
    const select: Selector = (host, skipFolder) => [
      ...selectKonvergeVars(inventory.vars.forHost(host, skipFolder), schema),
    ];
    return toReading(inventory, paths, select, {
      ansibleVersion,
      notes: (loaded) => [
        ...inventory.notes,
        ...inventory.vars.findUnmatchedFiles(loaded.folder),
        ...describeIgnoredVars(inventory, schema, loaded, conventions),
      ],
    });
  });
  return requireValid(reading);
}

/** Problems with vars are left to `loadInventory`, so that `--inventory` does not need the vault password of hosts.ts. */
function readRepository(
  paths: readonly string[],
  repository: AnsibleRepository,
  vars: VarsSource<unknown>,
  ansibleVersion: string | undefined,
): Contents {
  const ownContext = createContext(repository.folder, ansibleVersion);
  const schema = schemaOfAnyHost(vars);
  const { hosts, groups, source } = readBeforeDecryption(ownContext, (decrypt, context) => {
    const inventory = readRepositoryInventory(paths, repository, decrypt, context);
    const select: Selector = (host) =>
      selectByName(inventory.vars.forHost(host), schema, () => false).map(([name, tree]) => [
        name,
        asAnsibleValue(tree, [name], { schema, notes: inventory.notes }),
      ]);
    return toReading(inventory, paths, select, { repository, ansibleVersion, notes: () => inventory.notes });
  });
  return { hosts, groups, source };
}

/** Returns the vars of a host that are meant for konverge. */
type Selector = (host: string, skipFolder?: string) => readonly (readonly [string, VarTree])[];

function toReading(
  {
    file,
    hosts,
    groups,
    problems,
    locate,
    vars,
    createEvaluator,
    createHostVars,
    connectionProblems,
  }: AnsibleInventory,
  paths: readonly string[],
  select: Selector,
  fields: Pick<InventorySource, 'notes' | 'repository' | 'ansibleVersion'>,
): Reading {
  const getEvaluator = memoize(createEvaluator);
  const getHostVars = memoize(createHostVars);
  const source: InventorySource = {
    ...fields,
    locations: { file: { file }, find: locate },
    folder: getInventoryFolder(paths[0] ?? '.'),
    paths,
    ignoreHint,
    openHostVars: (overrides, onSecret) => getHostVars(overrides)(onSecret),
    findConnectionProblem(host) {
      const problem = connectionProblems?.get(host);
      return (
        problem && {
          message: `${formatOrigin(problem.origin)}: ${problem.path.join('.')}: ${problem.message}`,
          fix: problem.fix,
        }
      );
    },
    maskVaults() {
      const evaluate = getEvaluator(undefined);
      for (const host of Object.keys(hosts))
        for (const tree of vars.forHost(host).values())
          mapLeaves(tree, (leaf) => (leaf.vault === true ? mapLeaves(evaluate(leaf, host), maskVaultString) : leaf));
    },
    hostVars(host, skipFolder, overrides) {
      const evaluate = getEvaluator(overrides);
      const entries = select(host, skipFolder).map(
        ([name, tree]) => [name, mapLeaves(evaluate(tree, host), maskVaultString)] as const,
      );
      return { kind: 'map', origin: locate(host), entries: new Map(entries) };
    },
  };
  return { hosts, groups, problems, source };
}
