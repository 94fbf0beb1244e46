export { createCluster, withoutLeavingHosts } from './cluster.ts';
export { type LoadedInventory, loadInventory } from './load.ts';
export { parseOverrides } from './overrides.ts';
export type { ShownVar } from './show-vars.ts';
export type { HostView, Inventory, InventoryDefinition } from './types.ts';
