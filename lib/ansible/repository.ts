// Reads an inventory in a repository that konverge shares with Ansible.

import { resolve } from 'node:path';
import { memoize } from '../core/memoize.ts';
import { warn } from '../core/warning.ts';
import { omitVars } from '../inventory/group-schemas.ts';
import { formatProblems, type LocatedNote, reportFaults } from '../inventory/problems.ts';
import { keysAt } from '../inventory/schema-paths.ts';
import type { MapTree } from '../inventory/tree.ts';
import type { AnsibleRepository, InventorySource, VarsSource } from '../inventory/types.ts';
import { type Comparison, comparePlays, findMergedOverrides } from './compare-plays.ts';
import { createContext } from './context.ts';
import { type DeclaredVars, readDeclaredVars } from './declared-vars.ts';
import { listGroupsOf } from './groups.ts';
import { isReserved, selectByName } from './ignored-vars.ts';
import { misreadVarOf } from './ini.ts';
import { type EvaluationSources, listVars } from './jinja-vars.ts';
import { readRepositoryInventory } from './read-inventory.ts';
import { type Contents, type Finisher, type Reading, type Selector, startReading, toReading } from './reading.ts';
import { resolveWithAnsible } from './resolver/resolve.ts';
import { createRoleVarReaders } from './role-readers.ts';
import { asAnsibleValue } from './yaml-scalars.ts';

const schemaHint = (name: string): string => `if the value works with Ansible, change the schema of '${name}' instead`;

/** Problems with vars are left to `loadInventory`, so that `--inventory` does not need the vault password of hosts.ts. */
export function readRepository(
  paths: readonly string[],
  repository: AnsibleRepository,
  vars: VarsSource<unknown>,
  ansibleVersion: string | undefined,
): Contents {
  const declared = readDeclaredVars(vars);
  const { schema } = declared;
  const finish: Finisher = (native, { overrides, lookupHosts: requested }, readWith) => {
    // A schema with a transform cannot be parsed without some of its vars.
    const lookupHosts = omitVars(vars, []) === undefined ? undefined : requested;
    const addChecks = (reading: Reading): Reading => withPlaybookChecks(reading, repository, declared, overrides);
    return resolveWithAnsible(native, { paths, repository, declared, overrides, lookupHosts, readWith, addChecks });
  };
  const { hosts, groups, source } = startReading(
    createContext(repository.folder, ansibleVersion),
    (decrypt, context) => {
      const inventory = readRepositoryInventory(paths, repository, declared, decrypt, context);
      const { notes, sources } = inventory;
      const select: Selector = (host) =>
        selectByName(listVars(host, sources, true), schema, () => false).map(([name, tree]) => [
          name,
          asAnsibleValue(tree, [name], { schema, notes }),
        ]);
      const listedHosts = [...sources.inventory.hosts.keys()];
      const fields = {
        repository,
        ansibleVersion,
        listedHosts,
        notes: () => withoutUnreadLiterals(notes, schema, sources),
        ignoreHint: schemaHint,
        ...createRoleVarReaders(sources, inventory.file),
      };
      return withCachedVars(toReading(inventory, { paths, schema, select }, fields));
    },
    finish,
  );
  return { hosts, groups, source };
}

/** Leaves out the fault `ini-literal` of the vars that no schema declares. They belong to Ansible, which reads them itself. */
function withoutUnreadLiterals(
  notes: readonly LocatedNote[],
  schema: unknown,
  { inventory, roleSchemas = () => [] }: EvaluationSources,
): readonly LocatedNote[] {
  const isDeclared = (name: string): boolean =>
    (keysAt(schema, [])?.includes(name) ?? true) ||
    inventory.hosts.keys().some((host) => roleSchemas(host).some(({ shape }) => Object.hasOwn(shape, name)));
  return notes.filter((note) => {
    const name = misreadVarOf(note);
    return name === undefined || isReserved(name) || isDeclared(name);
  });
}

/** The vars of each host are needed twice: to find those that need Ansible, and to load them. */
function withCachedVars(reading: Reading): Reading {
  const { source } = reading;
  const getCache = memoize((_overrides: MapTree | undefined) => new Map<string, MapTree>());
  const hostVars: InventorySource['hostVars'] = (host, _skipFolder, overrides) =>
    getCache(overrides).getOrInsertComputed(host, () => source.hostVars(host, undefined, overrides));
  return { ...reading, source: { ...source, hostVars } };
}

function withPlaybookChecks(
  reading: Reading,
  repository: AnsibleRepository,
  declared: DeclaredVars,
  overrides: MapTree | undefined,
): Reading {
  const { inventory, source } = reading;
  const { playbooks = [], mapping, folder } = repository;
  const comparison: Comparison = {
    inventory,
    repository,
    overrides,
    selectDeclared(host, vars) {
      const names = declared.listNames(listGroupsOf(host, inventory.sources.membership, mapping));
      const all = names && new Set([...names, ...(source.listRoleVarNames?.(host) ?? [])]);
      return selectByName(vars, undefined, (name) => all?.has(name) === false).map(([name]) => name);
    },
  };
  const checkPlaybook = (path: string): void => {
    const playbook = resolve(folder, path);
    const notes = [
      ...findMergedOverrides(comparison),
      ...(playbooks.includes(playbook) ? [] : comparePlays(playbook, comparison)),
    ];
    const hostCount = Object.keys(reading.hosts).length;
    for (const text of formatProblems(reportFaults(notes, hostCount), hostCount)) warn(text.trim(), 'inventory');
  };
  const notes: InventorySource['notes'] = (loaded) => [
    ...source.notes(loaded),
    ...playbooks.flatMap((playbook) => comparePlays(playbook, comparison)),
  ];
  return { ...reading, source: { ...source, notes, checkPlaybook } };
}
