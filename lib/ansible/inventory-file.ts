import { readFileSync, statSync } from 'node:fs';
import { extname } from 'node:path';
import { badInput } from '../core/errors.ts';
import { parseIniInventory } from './ini.ts';
import type { ParsedInventory } from './parsed-inventory.ts';
import { parseYamlInventory } from './yaml.ts';

const asYaml = 'let Ansible write it down: ansible-inventory --inventory IT --list --yaml --output hosts.yaml';

/** What the file says; YAML by its ending, else INI, as Ansible tells them apart. @throws BadInput */
export function readInventoryFile(path: string, shown: string): ParsedInventory {
  const text = textOf(path, shown);
  const ending = extname(path);
  if (ending === '.toml') throw badInput(`${shown}: inventories in TOML are not understood here`, { fix: asYaml });
  if (['.yaml', '.yml', '.json'].includes(ending)) return parseYamlInventory(text, shown, process.env);
  if (text.startsWith('#!')) throw badInput(`${shown} is a program, which is not run here`, { fix: asYaml });
  if (text.startsWith('$ANSIBLE_VAULT')) {
    throw badInput(`${shown} is encrypted by ansible-vault, which is not understood here`, {
      fix: 'decrypt it first',
    });
  }
  return parseIniInventory(text, shown, process.env);
}

function textOf(path: string, shown: string): string {
  try {
    if (statSync(path).isDirectory()) {
      throw badInput(`${shown} is a folder`, { fix: 'name the inventory file in it' });
    }
    return readFileSync(path, 'utf8');
  } catch (cause) {
    if (cause instanceof Error && 'code' in cause && cause.code === 'BadInput') throw cause;
    const why = cause instanceof Error ? cause.message : String(cause);
    throw badInput(`${shown} cannot be read: ${why}`, { cause, fix: 'name another file, or let your user read it' });
  }
}
