import { dirname } from 'node:path';
import type { PlaintextLookup } from '../inventory/decryption.ts';
import { pathFormatter } from '../inventory/locations.ts';
import { inventoryError, type LocatedNote, type LocatedProblem } from '../inventory/problems.ts';
import type { Origin } from '../inventory/tree.ts';
import type { HostEntry } from '../inventory/types.ts';
import { buildHostEntry, withBastion } from './connection-vars.ts';
import {
  assignHosts,
  checkGroupMapping,
  detectGroups,
  type GroupConventions,
  type GroupMapping,
  type GroupRequirements,
} from './groups.ts';
import { parseInventoryFile } from './inventory-file.ts';
import { resolveMembership } from './membership.ts';
import { createVarsResolver, type VarsResolver } from './vars-files.ts';

/** An Ansible inventory, reduced to the hosts in the playbook's groups. */
export interface AnsibleInventory {
  /** The file name to use in messages. */
  readonly file: string;
  readonly hosts: Readonly<Record<string, HostEntry>>;
  readonly groups: Readonly<Record<string, readonly string[]>>;
  readonly vars: VarsResolver;
  /** Returns where a host or group is defined. */
  readonly locate: (name: string) => Origin;
  readonly notes: readonly LocatedNote[];
  /** Problems with connection vars and vars files. */
  readonly problems: readonly LocatedProblem[];
}

export const refuseDecryption: PlaintextLookup = () => ({
  problem: 'is encrypted, and this command does not read secrets',
  fix: 'run it on a copy of the inventory without the encrypted vars',
});

/**
 * Reads an Ansible inventory. Aliases, overlaps and the bastion count only if groups are detected by name.
 * @throws BadInput if the file is not a valid inventory or its groups cannot be matched
 */
export function readAnsibleInventory(
  path: string,
  selection: GroupMapping | GroupRequirements,
  { listGroupAliases, addDynamicGroups, separateGroups }: GroupConventions,
  decrypt: PlaintextLookup = refuseDecryption,
): AnsibleInventory {
  const formatPath = pathFormatter(process.cwd());
  const file = formatPath(path);
  const inventory = parseInventoryFile(path, file, decrypt);
  const staticMembership = resolveMembership(inventory);
  if (inventory.problems.length > 0) throw inventoryError(inventory.problems, 0);
  const available = [...new Set(['all', ...inventory.groups.keys()])];
  const isDetected = 'required' in selection;
  const mapping = isDetected
    ? detectGroups(selection, available, file, listGroupAliases)
    : checkGroupMapping(selection, available, file);
  const membership = addDynamicGroups(inventory, staticMembership) ? resolveMembership(inventory) : staticMembership;
  const { hosts, groups } = assignHosts(inventory, membership, mapping, isDetected ? separateGroups : undefined);
  const vars = createVarsResolver(dirname(path), membership, { inventory, env: process.env, decrypt, formatPath });
  const buildEntry = (host: string): HostEntry => buildHostEntry(host, vars.forHost(host), inventory);
  // Kubespray reaches all hosts through the first host in the group `bastion` (role bastion-ssh-config).
  const bastionName = isDetected ? membership.hostsOf('bastion')?.[0] : undefined;
  const bastion = bastionName === undefined ? undefined : buildEntry(bastionName);
  const entries = hosts.map((host) => {
    const entry = buildEntry(host);
    return [host, bastion === undefined || host === bastionName ? entry : withBastion(entry, bastion)] as const;
  });
  return {
    file,
    hosts: Object.fromEntries(entries),
    groups,
    vars,
    locate: (name) => inventory.hosts.get(name)?.origin ?? inventory.groups.get(name)?.origin ?? { file },
    notes: inventory.notes,
    problems: [...inventory.problems],
  };
}
