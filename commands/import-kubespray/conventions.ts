// What a Kubespray inventory means beyond Ansible's own rules. The exports implement `InventoryConventions`.

import { addHostsNote, type GroupHosts } from '../../lib/ansible/groups.ts';
import type { Membership } from '../../lib/ansible/membership.ts';
import { getOrAddGroup, type ParsedInventory } from '../../lib/ansible/parsed-inventory.ts';
import type { AnsibleInventory } from '../../lib/ansible/read-inventory.ts';
import { getOwn, isObject } from '../../lib/core/objects.ts';
import type { LocatedNote } from '../../lib/inventory/problems.ts';
import type { LoadedVars } from '../../lib/inventory/types.ts';
import { formatUntranslated, formatValue, knownNames, translateVars } from './translate.ts';

/** Kubespray's group names, including those from before 2.15. */
const kubesprayNames: Readonly<Record<string, readonly string[]>> = {
  controlPlane: ['kube_control_plane', 'kube-control-plane', 'kube_master', 'kube-master'],
  workers: ['kube_node', 'kube-node'],
};

export const listGroupAliases = (name: string): readonly string[] => getOwn(kubesprayNames, name) ?? [];

/** Groups that Kubespray 2.27 and later create at run time (role dynamic_groups), and the groups that they combine. */
const dynamicGroups: readonly (readonly [string, readonly string[]])[] = [
  ['kube_control_plane', ['kube-master']],
  ['kube_node', ['kube-node']],
  ['calico_rr', ['calico-rr']],
  ['k8s_cluster', ['kube_control_plane', 'kube_node', 'calico_rr', 'kube-master', 'kube-node', 'calico-rr']],
];

/** Adds Kubespray's dynamic groups, so that `group_vars/k8s_cluster/` applies. Returns true if anything was added. */
export function addDynamicGroups(inventory: ParsedInventory, membership: Membership): boolean {
  let changed = false;
  for (const [name, sources] of dynamicGroups) {
    const present = new Set(membership.hostsOf(name));
    const hosts = sources.flatMap((group) => membership.hostsOf(group) ?? []).filter((host) => !present.has(host));
    const origin = inventory.hosts.get(hosts[0] ?? '')?.origin;
    if (origin === undefined) continue;
    const group = getOrAddGroup(inventory, name, origin);
    for (const host of hosts) group.hosts.add(host);
    changed = true;
  }
  return changed;
}

/** Kubespray lets a control-plane node also be in kube_node. */
export function separateGroups(inventory: ParsedInventory, groups: GroupHosts): GroupHosts {
  const { controlPlane, workers } = groups;
  if (controlPlane === undefined || workers === undefined) return groups;
  const message =
    'hosts in both controlPlane and workers become control-plane nodes, which run pods only with kubeadm.taintControlPlanes: false';
  const overlap = workers.filter((host) => controlPlane.includes(host));
  addHostsNote(inventory, message, overlap);
  return { ...groups, workers: workers.filter((host) => !controlPlane.includes(host)) };
}

export const isSetting = (name: string): boolean => knownNames.has(name);

/** Returns notes on the settings that differ from their konverge equivalent, and on those that have none. */
export function describeSettings(
  inventory: AnsibleInventory,
  schema: unknown,
  { folder, valueAt }: LoadedVars,
): readonly LocatedNote[] {
  const differing = new Set<string>();
  const untranslated = new Set<string>();
  for (const host of Object.keys(inventory.hosts)) {
    const translation = translateVars(inventory.vars.forHost(host, folder), schema);
    for (const { name, text, path, value } of translation.translated) {
      const current = valueAt(host, path);
      if (includesValue(current, value)) continue;
      differing.add(
        `${name}: ${text} → ${path.join('.')} (currently ${current === undefined ? 'not set' : formatValue(current)})`,
      );
    }
    for (const variable of translation.untranslated) untranslated.add(formatUntranslated(variable));
  }
  const summarize = (title: string, lines: ReadonlySet<string>): readonly LocatedNote[] =>
    lines.size === 0
      ? []
      : [{ origin: { file: inventory.file }, path: [], message: [title, ...lines].join('\n      ') }];
  const fix = 'set the konverge vars, or convert the inventory with npx konverge import-kubespray';
  const differences = summarize('ignored Kubespray settings that differ from their konverge equivalent:', differing);
  return [
    ...differences.map((note) => ({ ...note, fix })),
    ...summarize('ignored Kubespray settings that cannot be converted:', untranslated),
  ];
}

/** Tests whether `current` equals `expected`. For maps, only the keys of `expected` are compared. */
function includesValue(current: unknown, expected: unknown): boolean {
  if (!isObject(current) || !isObject(expected) || Array.isArray(current))
    return JSON.stringify(current) === JSON.stringify(expected);
  return Object.entries(expected).every(([key, value]) => includesValue(Reflect.get(current, key), value));
}
