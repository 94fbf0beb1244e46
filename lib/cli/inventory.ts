import { readFileSync } from 'node:fs';
import { badInput } from '../core/errors.ts';
import {
  detectAnsibleInventory,
  type Inventory,
  type InventoryDefinition,
  type LoadedInventory,
  loadInventory,
  parseOverrides,
} from '../inventory/index.ts';
import { printToStderr } from '../report/index.ts';
import { selectHosts } from '../select/patterns.ts';
import { findInventory, importInventory, isModule } from './find-inventory.ts';

export interface InventoryFlags {
  readonly inventory: string | undefined;
  /** `-e`, as typed */
  readonly vars: readonly string[];
}

/**
 * The inventory that the command line names, else the one nearest above the program, with every var of every host
 * checked; notes go to stderr, and so does the path of an inventory that the user did not name. Nothing is contacted.
 * `optional`: groups that it need not have. @throws BadInput
 */
export async function loadCliInventory<G extends string, V>(
  flags: InventoryFlags,
  program: string,
  optional: readonly string[] = [],
): Promise<LoadedInventory<G, V>> {
  if (flags.inventory === undefined) printToStderr(`inventory: ${findInventory(undefined, program)}`);
  const inventory = await loadCliInventoryQuietly<G, V>(flags, program, optional);
  if (inventory.notes.length > 0) printToStderr(inventory.notes.join('\n'));
  return inventory;
}

/** The same, where it has been told already. */
export async function loadCliInventoryQuietly<G extends string, V>(
  flags: InventoryFlags,
  program: string,
  optional: readonly string[] = [],
): Promise<LoadedInventory<G, V>> {
  const given = findInventory(flags.inventory, program);
  // An Ansible inventory does not say which groups and vars the playbook needs: the hosts.ts beside the playbook does.
  const file = isModule(given) ? given : findInventory(undefined, program);
  const own = await importInventory<G, V>(file);
  const definition: InventoryDefinition<G, V> = isModule(given) ? own : detectAnsibleInventory(given, own, optional);
  const overrides = await parseOverrides(flags.vars);
  return loadInventory(definition, { file, overrides });
}

/** The names that `--limit` selects; undefined = no limit. @throws BadInput, also when it selects nobody */
export function resolveLimit<G extends string, V>(
  limit: string | undefined,
  inventory: Inventory<G, V>,
): ReadonlySet<string> | undefined {
  if (limit === undefined) return undefined;
  const names = inventory.hosts.map((host) => host.name);
  const selection = selectHosts(limit, {
    hosts: names,
    groups: inventory.groups,
    readFile: (path) => readFileSync(path, 'utf8'),
  });
  if (selection.hosts !== undefined) return new Set(selection.hosts);
  const [first] = selection.problems;
  throw badInput(`--limit: ${selection.problems.map((problem) => problem.message).join('; ')}`, {
    fix: first?.fix ?? 'see --list-hosts',
  });
}
