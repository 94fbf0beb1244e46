import { detectAnsibleInventory } from '../ansible/from-ansible.ts';
import { badInput } from '../core/errors.ts';
import { readTextFile } from '../core/input-file.ts';
import { noPins, type Pins } from '../core/pins.ts';
import { ownsProcess } from '../core/run.ts';
import { requireText } from '../core/text.ts';
import { addProjectNote, isAccepted } from '../core/warning.ts';
import type { VarsArgument } from '../engine/batch-step.ts';
import { type Inventory, type LoadedInventory, parseOverrides } from '../inventory/index.ts';
import { loadInventoryOfRun, type RunLoadOptions } from '../inventory/load.ts';
import { createPins, lockPathOf, readLockFile } from '../inventory/lock-file.ts';
import { parseOverridesFor } from '../inventory/overrides.ts';
import { type MapTree, mergeMaps } from '../inventory/tree.ts';
import type { Host, InventorySource } from '../inventory/types.ts';
import type { Stage } from '../play/stages.ts';
import { printToStderr } from '../report/index.ts';
import { quote } from '../script/sh.ts';
import { selectHosts } from '../select/patterns.ts';
import { findInventory, findInventoryModule, importInventory, isModule, requireDefinition } from './find-inventory.ts';
import type { Hooks } from './hooks.ts';
import type { HostFlags } from './host-flags.ts';

export type InventoryFlags = Pick<HostFlags, 'inventory' | 'given' | 'vars'> &
  Pick<RunLoadOptions, 'isIdentityOptional' | 'offline' | 'pins' | 'lookupHosts'> &
  Pick<Hooks, 'conventions'> & { readonly stage?: Stage | undefined };

type InventoryChoice = Pick<HostFlags, 'inventory' | 'given'>;

/** Returns the path of the inventory, next to which its lock file and journals are. @throws BadInput */
export const inventoryPathOf = ({ given, inventory }: InventoryChoice, program: string): string =>
  given?.file ?? findInventory(inventory, program);

/** Returns the path of the module that has the inventory's schema. @throws BadInput */
export const inventoryModuleOf = ({ given, inventory }: InventoryChoice, program: string): string =>
  given?.file ?? findInventoryModule(inventory, program);

/** Returns the command that writes the lock file of this inventory. */
export const formatLockCommand = ({ inventory }: Pick<InventoryFlags, 'inventory'>): string =>
  inventory === undefined ? noPins.command : `${noPins.command} -i ${quote(inventory)}`;

/** Reads the lock file of the `--inventory` file, or else of the nearest hosts.ts. @throws BadInput */
export const readCliPins = (flags: InventoryChoice, program: string): Pins =>
  createPins(readLockFile(lockPathOf(inventoryPathOf(flags, program))), formatLockCommand(flags));

/**
 * Loads and validates the `--inventory` file, or else the nearest hosts.ts, without contacting any host. Prints the
 * inventory's notes to stderr, and its path if it was found implicitly. `optional` lists groups that it may omit.
 * @throws BadInput
 */
export async function loadCliInventory<G extends string, V>(
  flags: InventoryFlags,
  program: string,
  optional: readonly string[] = [],
): Promise<LoadedInventory<G, V>> {
  if (flags.inventory === undefined && ownsProcess()) printToStderr(`inventory: ${inventoryPathOf(flags, program)}`);
  const inventory = await loadCliInventoryQuietly<G, V>(flags, program, optional);
  printInventoryNotes(inventory.notes);
  return inventory;
}

export function printInventoryNotes(notes: readonly string[]): void {
  if (ownsProcess() && !isAccepted('inventory')) printToStderr(notes.join('\n'));
  for (const note of notes) addProjectNote(note.replaceAll(/^ {2}/gm, ''), 'inventory');
}

/** Like `loadCliInventory`, but prints nothing. */
export async function loadCliInventoryQuietly<G extends string, V>(
  flags: InventoryFlags,
  program: string,
  optional: readonly string[] = [],
): Promise<LoadedInventory<G, V>> {
  const path = inventoryPathOf(flags, program);
  const file = inventoryModuleOf(flags, program);
  const project =
    flags.given === undefined
      ? await importInventory<G, V>(file, program)
      : requireDefinition<G, V>(flags.given.definition, file);
  const definition = isModule(path) ? project : detectAnsibleInventory(path, project, optional, flags.conventions);
  const overrides = await readOverrides(flags, definition.source);
  const pins = flags.pins ?? readCliPins(flags, program);
  return loadInventoryOfRun(definition, {
    file,
    overrides,
    pins,
    offline: flags.offline ?? false,
    isIdentityOptional: flags.isIdentityOptional ?? false,
    lookupHosts: flags.lookupHosts,
  });
}

const parsedArguments = new WeakMap<readonly string[], readonly VarsArgument[]>();

/** Parses `-e` once for all stages and steps, because `-e @FILE` can be a pipe. @throws BadInput */
export async function readVarsArguments(
  vars: readonly string[],
  source?: InventorySource,
): Promise<readonly VarsArgument[]> {
  const known = parsedArguments.get(vars);
  if (known !== undefined) return known;
  const parsed: VarsArgument[] = [];
  for (const text of vars) parsed.push({ text, tree: await parseOverridesFor(source?.commandLine, [text]) });
  parsedArguments.set(vars, parsed);
  return parsed;
}

async function readOverrides({ vars, stage }: InventoryFlags, source: InventorySource | undefined): Promise<MapTree> {
  const trees = (await readVarsArguments(vars, source)).map(({ tree }) => tree);
  const given = trees.reduce(mergeMaps, await parseOverrides([]));
  return stage === undefined ? given : mergeMaps(given, await parseOverrides([JSON.stringify(stage.vars)]));
}

/** Returns the host names that `--limit` selects, or undefined without a limit. @throws BadInput if it is invalid or matches no host */
export function resolveLimit<G extends string, V>(
  limit: string | undefined,
  inventory: Inventory<G, V> & Pick<LoadedInventory, 'source'>,
  origin = '--limit',
): ReadonlySet<string> | undefined {
  if (limit === undefined) return undefined;
  const names = inventory.hosts.map((host) => host.name);
  // `--limit web,localhost` also selects the plays of an Ansible playbook that run on Ansible's implicit localhost.
  const hasImplicitHost = inventory.source?.repository !== undefined && !names.includes('localhost');
  const selection = selectHosts(limit, {
    hosts: names,
    groups: new Map<string, readonly string[]>([
      ...(hasImplicitHost ? [['localhost', []] as const] : []),
      ...inventory.groups,
    ]),
    readFile: (file) => requireText(file, readTextFile(file)),
  });
  if (selection.hosts !== undefined) return new Set(selection.hosts);
  const [first] = selection.problems;
  throw badInput(`${origin}: ${selection.problems.map((problem) => problem.message).join('; ')}`, {
    fix: first?.fix ?? 'see --list-hosts',
  });
}

/** Returns the hosts that `--limit` selects, in inventory order, or all hosts without a limit. @throws BadInput */
export function selectLimitedHosts(limit: string | undefined, inventory: Inventory): readonly Host[] {
  const names = resolveLimit(limit, inventory);
  return inventory.hosts.filter(({ name }) => names?.has(name) ?? true);
}
