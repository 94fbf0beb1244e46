import { dirname } from 'node:path';
import { pathFormatter } from '../inventory/locations.ts';
import { inventoryError, type LocatedNote, type LocatedProblem } from '../inventory/problems.ts';
import type { Origin } from '../inventory/tree.ts';
import type { HostEntry } from '../inventory/types.ts';
import { assign } from './assign.ts';
import { reachOf } from './connection-vars.ts';
import { type GroupNames, namedGroups, recogniseGroups } from './groups.ts';
import { readInventoryFile } from './inventory-file.ts';
import { type Layers, layersOf } from './layers.ts';
import { addMadeGroups } from './made-groups.ts';
import { type Membership, resolveMembership } from './membership.ts';
import type { ParsedInventory } from './parsed-inventory.ts';
import { throughBastion } from './through-bastion.ts';

/** Which group is which: as the operator says, or recognised by their names; `optional` may be missing. */
export type Naming =
  | { readonly given: GroupNames; readonly wanted?: undefined }
  | { readonly wanted: readonly string[]; readonly optional: readonly string[] };

/** What an Ansible inventory says of the hosts that the playbook's groups have. */
export interface Survey {
  /** as printed */
  readonly file: string;
  readonly hosts: Readonly<Record<string, HostEntry>>;
  readonly groups: Readonly<Record<string, readonly string[]>>;
  readonly layers: Layers;
  readonly originOf: (name: string) => Origin;
  readonly notes: readonly LocatedNote[];
  /** of values that are needed and cannot be read */
  readonly problems: readonly LocatedProblem[];
}

/** @throws BadInput when the file is no inventory, or its groups are not known */
export function survey(path: string, naming: Naming): Survey {
  const display = pathFormatter(process.cwd());
  const file = display(path);
  const outline = readInventoryFile(path, file);
  const written = resolveMembership(outline);
  if (outline.problems.length > 0) throw inventoryError(outline.problems, 0);
  const found = ['all', ...[...outline.groups.keys()].filter((name) => name !== 'all')];
  const isRecognised = naming.wanted !== undefined;
  const names = isRecognised ? recogniseGroups(naming, found, file) : namedGroups(naming.given, found, file);
  const membership = addMadeGroups(outline, written) ? resolveMembership(outline) : written;
  const { hosts, groups } = assign(outline, membership, names, isRecognised);
  const layers = layersOf(outline, membership, { folder: dirname(path), env: process.env, display });
  return {
    file,
    hosts: reached(hosts, outline, layers, isRecognised ? membership : undefined),
    groups,
    layers,
    originOf: (name) => outline.hosts.get(name)?.origin ?? outline.groups.get(name)?.origin ?? { file },
    notes: outline.notes,
    problems: [...outline.problems, ...layers.problems],
  };
}

/** How each host is reached; over the first of the group `bastion` where that is Kubespray's. */
function reached(
  hosts: readonly string[],
  { notes, problems }: ParsedInventory,
  layers: Layers,
  kubespray: Membership | undefined,
): Readonly<Record<string, HostEntry>> {
  const reach = (host: string): HostEntry => reachOf(host, layers.of(host), notes, problems);
  const direct = Object.fromEntries(hosts.map((host) => [host, reach(host)]));
  const [bastion] = kubespray?.hostsOf('bastion') ?? [];
  return bastion === undefined ? direct : throughBastion(direct, bastion, reach(bastion));
}
