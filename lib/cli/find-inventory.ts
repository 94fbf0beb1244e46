import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { badInput, errorMessage, KonvergeError } from '../core/errors.ts';
import { getAtPath, isObject } from '../core/objects.ts';
import type { InventoryDefinition } from '../inventory/index.ts';
import { explainImportError } from './import-errors.ts';
import { importTypeScript } from './import-typescript.ts';
import { findUpwards, projectSearchRoot } from './program.ts';

/** Returns the `--inventory` file or the hosts.ts in that folder, or else the nearest hosts.ts at or above the playbook. @throws BadInput */
export function findInventory(inventoryFlag: string | undefined, playbookFile: string): string {
  if (inventoryFlag !== undefined) {
    const file = resolve(inventoryFlag);
    if (existsSync(join(file, 'hosts.ts'))) return join(file, 'hosts.ts');
    if (existsSync(file)) return file;
    throw badInput(`inventory ${inventoryFlag} does not exist`, {
      fix: 'pass the path of a hosts.ts or an Ansible inventory to --inventory',
    });
  }
  const start = projectSearchRoot(playbookFile);
  const folder = findUpwards(start, 'hosts.ts');
  if (folder !== undefined) return join(folder, 'hosts.ts');
  throw badInput(`no hosts.ts in or above ${start}`, {
    fix: 'create one with npx konverge init, or use --inventory FILE',
  });
}

/** An Ansible inventory has no schema for groups and vars, so the project's hosts.ts supplies it. @throws BadInput */
export function findInventoryModule(inventoryFlag: string | undefined, playbookFile: string): string {
  const path = findInventory(inventoryFlag, playbookFile);
  return isModule(path) ? path : findInventory(undefined, playbookFile);
}

/** Whether the inventory file is a module. Any other file is treated as an Ansible inventory. */
export const isModule = (file: string): boolean => /\.[cm]?[jt]s$/.test(file);

const needsCompiler = (error: unknown): boolean => getAtPath(error, ['code']) === 'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX';

/** Imports the file's `inventory` export. @throws BadInput */
export async function importInventory<G extends string, V>(
  file: string,
  program: string,
): Promise<InventoryDefinition<G, V>> {
  const module: unknown = await importTypeScript(file, program).catch((error: unknown) => {
    // An error from a file that the inventory reads already names its cause.
    if (error instanceof KonvergeError) throw error;
    const explained = explainImportError(error);
    if (explained !== undefined)
      throw badInput(`${file} cannot be loaded: ${explained.message}`, { cause: error, fix: explained.fix });

    const reason = errorMessage(error);
    // Without "type": "module" the file is CommonJS, which cannot load an ES module that uses top-level await.
    const isCommonJs = /top-level await/i.test(reason);
    const fix = isCommonJs
      ? `add "type": "module" to ${join(dirname(file), 'package.json')}; if other code there needs CommonJS, move the project to a folder of its own`
      : needsCompiler(error)
        ? 'start the playbook with npx konverge NAME, because plain node only removes types'
        : 'correct the file; --verbose shows the line';
    throw badInput(`${file} cannot be loaded: ${reason}`, { cause: error, fix });
  });
  return requireDefinition(isObject(module) && 'inventory' in module && module.inventory, file);
}

/** @throws BadInput */
export function requireDefinition<G extends string, V>(inventory: unknown, file: string): InventoryDefinition<G, V> {
  if (isDefinition<G, V>(inventory)) return inventory;
  const missing = Object.entries(requiredFields).filter(([name]) => !isObject(inventory) || !(name in inventory));
  if (missing.length < Object.keys(requiredFields).length)
    throw badInput(`the inventory in ${file} has no ${missing.map(([name]) => name).join(' and no ')}`, {
      fix: `add ${missing.map(([name, example]) => `${name}: ${example}`).join(' and ')} to defineInventory`,
    });
  throw badInput(`${file} does not export an inventory`, {
    fix: 'export const inventory = defineInventory({ vars, hosts, groups })',
  });
}

/** Each has an example. */
const requiredFields = {
  vars: "groupVars('group_vars', z.strictObject({}))",
  hosts: "{ NAME: { address: 'ADDRESS' } }",
  groups: '{}',
};

// The groups and vars are validated later, when the playbook uses them.
function isDefinition<G extends string, V>(value: unknown): value is InventoryDefinition<G, V> {
  return isObject(value) && Object.keys(requiredFields).every((name) => name in value);
}
