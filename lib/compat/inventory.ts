import type { Inventory } from '../inventory/types.ts';
import { deprecated } from './deprecation.ts';

/** An inventory that a program built itself; leaving out `folder` is deprecated. */
export interface InventoryInput<G extends string, V> {
  readonly hosts: Inventory<G, V>['hosts'];
  readonly groups: Inventory<G, V>['groups'];
  readonly folder?: string;
}

export function missingFolder(): string {
  deprecated('clusterOf() without a folder', 'add folder, the directory of the inventory file');
  return process.cwd();
}
