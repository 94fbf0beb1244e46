import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { inspect } from 'node:util';
import { createContext } from '../../lib/ansible/context.ts';
import { isBuiltIn } from '../../lib/ansible/membership.ts';
import { parseSources } from '../../lib/ansible/read-inventory.ts';
import { badInput } from '../../lib/core/errors.ts';
import { groupNamePattern } from '../../lib/inventory/groups.ts';
import type { Files } from './cluster-files.ts';

/** Writes the paths and groups of an Ansible inventory into the starter's hosts.ts. @throws BadInput */
export function buildAnsibleFiles(folder: string, inventories: readonly string[], starter: Files): Files {
  if (!existsSync(folder))
    throw badInput(`${folder} does not exist`, { fix: 'pass the directory in which you run Ansible' });
  const enclosing = inventories.find((path) => `${folder}/`.startsWith(`${path}/`));
  if (enclosing !== undefined)
    throw badInput(`Ansible would read the new files as part of the inventory ${enclosing}`, {
      fix: 'pass a directory outside it',
    });
  const paths = inventories.map((path) => inspect(relative(folder, path))).join(', ');
  const groups = listGroups(folder, inventories).map(
    (name) => `    ${name.includes('-') ? `'${name}'` : name}: '${name}',\n`,
  );
  const hasPlaybookVars = ['group_vars', 'host_vars'].some((name) => existsSync(join(folder, 'playbooks', name)));
  const hosts = (starter.get('hosts.ts') ?? '')
    .replace("'group_vars'", hasPlaybookVars ? "'playbooks/group_vars'" : '$&')
    .replace('groups: {}', `groups: {\n${groups.join('')}  }`)
    .replace("('inventory'", () => (inventories.length === 1 ? `(${paths}` : `([${paths}]`));
  return new Map([...starter, ['hosts.ts', hosts]]);
}

/** Inventory scripts may need the network and credentials, so they are not run and their groups are not listed. */
function listGroups(folder: string, inventories: readonly string[]): readonly string[] {
  const context = { ...createContext(folder), runScript: (): Buffer => Buffer.from('{}') };
  const { inventory, membership } = parseSources(inventories, () => undefined, context);
  const isAmbiguous = (name: string): boolean => inventory.hosts.has(name) && membership.hostsOf(name)?.join() !== name;
  return [...inventory.groups.keys()].filter(
    (name) => !isBuiltIn(name) && groupNamePattern.test(name) && !isAmbiguous(name),
  );
}
