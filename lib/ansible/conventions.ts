import type { LocatedNote } from '../inventory/problems.ts';
import type { LoadedVars } from '../inventory/types.ts';
import type { GroupConventions } from './groups.ts';
import type { AnsibleInventory } from './read-inventory.ts';

/** What the inventories of another tool mean beyond Ansible's own rules. */
export interface InventoryConventions extends GroupConventions {
  /** Whether a var is one of the tool's settings. */
  readonly isSetting: (name: string) => boolean;
  /** Returns notes on the tool's settings that have no effect. */
  readonly describeSettings: (
    inventory: AnsibleInventory,
    schema: unknown,
    loaded: LoadedVars,
  ) => readonly LocatedNote[];
}

/** Ansible's own rules and nothing more. */
export const noConventions: InventoryConventions = {
  listGroupAliases: () => [],
  addDynamicGroups: () => false,
  separateGroups: (_, groups) => groups,
  isSetting: () => false,
  describeSettings: () => [],
};
