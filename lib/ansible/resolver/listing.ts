// Builds an inventory from the hosts and groups that the installed Ansible has listed.

import type { PathFormatter } from '../../inventory/locations.ts';
import { type MapTree, mapLeaves } from '../../inventory/tree.ts';
import { addJsonInventory } from '../json-inventory.ts';
import { emptyInventory, type ParsedInventory, type Vars } from '../parsed-inventory.ts';
import { textOf } from '../playbook.ts';
import { asAnsibleScalar } from '../yaml-scalars.ts';
import { preferOwn, protect } from './values.ts';

/** `own` has the sources that konverge can read itself, and supplies their line numbers. */
export function readListing(listing: MapTree, own: ParsedInventory, formatPath: PathFormatter): ParsedInventory {
  const inventory = { ...emptyInventory(), notes: own.notes };
  addJsonInventory(listing, inventory);
  const adopt = (vars: Vars, ownVars: Vars | undefined): void => {
    const addresses = ['ansible_host', 'ansible_ssh_host'].flatMap((name) => vars.get(name) ?? []);
    for (const [name, tree] of vars) {
      const ownTree = ownVars?.get(name);
      vars.set(
        name,
        preferOwn(protect(name, tree, inventory, addresses), ownTree && mapLeaves(ownTree, asAnsibleScalar)),
      );
    }
  };
  for (const [name, { vars }] of inventory.groups) adopt(vars, own.groups.get(name)?.vars);
  for (const [name, { vars, origin }] of inventory.hosts) {
    const file = textOf(vars.get('inventory_file'));
    for (const special of ['inventory_file', 'inventory_dir']) vars.delete(special);
    adopt(vars, own.hosts.get(name)?.vars);
    const listedAt = file === undefined ? origin : { file: formatPath(file) };
    inventory.hosts.set(name, { vars, origin: own.hosts.get(name)?.origin ?? listedAt });
  }
  return inventory;
}
