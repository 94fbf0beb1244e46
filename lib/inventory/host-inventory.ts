import { refused } from '../core/errors.ts';
import type { MapTree } from './tree.ts';
import type { HostView, Inventory, InventorySource } from './types.ts';

export interface HostInventory extends Pick<Inventory, 'hosts' | 'groups'> {
  readonly source?: InventorySource | undefined;
  readonly overrides?: MapTree | undefined;
}

/** The key is a host's list of groups, which a copy of the host shares. */
const inventories = new WeakMap<HostView['groups'], HostInventory>();

export function attachInventory(inventory: HostInventory): void {
  for (const { groups } of inventory.hosts) inventories.set(groups, inventory);
}

/** Returns the inventory that a host was loaded from, or undefined if a program built the host itself. */
export const findInventoryOf = ({ groups }: HostView): HostInventory | undefined => inventories.get(groups);

/** @throws Refused if the host has connection vars that konverge does not support, so that its settings are incomplete */
export function assertConnectable(host: HostView): void {
  const problem = findInventoryOf(host)?.source?.findConnectionProblem?.(host.name);
  if (problem !== undefined) throw refused(problem.message, { fix: problem.fix });
}
