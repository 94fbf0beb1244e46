// Decides whether `init --plain` is in an Ansible repository, where the files of a plain project would change Ansible's runs.

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { listNames } from '../../lib/inventory/vars-names.ts';
import { isInventory } from './ansible-files.ts';
import { chooseInventories, listUsualInventories } from './ansible-inventory.ts';
import { choosePlaybook, listUsualPlaybooks, type PlaybookChoice } from './ansible-playbook.ts';

export interface RepositoryFlags {
  readonly inventory?: readonly string[];
  readonly playbook?: string;
}

export interface Repository {
  readonly inventories: readonly string[];
  readonly playbook: PlaybookChoice;
}

/** Returns undefined if Ansible does not use the folder. @throws BadInput if the user has to choose */
export function findRepository(folder: string, { inventory, playbook }: RepositoryFlags): Repository | undefined {
  if (inventory === undefined && playbook === undefined && !isRepository(folder)) return undefined;
  return {
    inventories: inventory?.map((path) => resolve(path)) ?? chooseInventories(folder),
    playbook: choosePlaybook(folder, playbook),
  };
}

function isRepository(folder: string): boolean {
  const has = (path: string): boolean => existsSync(join(folder, path));
  const hasFiles = (path: string): boolean => listNames(join(folder, path), []).length > 0;
  const hasRoles = listNames(join(folder, 'roles'), []).some((role) => has(`roles/${role}/tasks`));
  return (
    has('ansible.cfg') ||
    listUsualPlaybooks(folder).length > 0 ||
    // A konverge project can have these too.
    (!has('hosts.ts') && (hasRoles || hasFiles('group_vars') || hasFiles('host_vars'))) ||
    // A file with such a name may have another purpose.
    listUsualInventories(folder).some((path) => isInventory(folder, path))
  );
}
