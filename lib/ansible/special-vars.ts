// The vars that Ansible defines itself, and that are known without a play or a connection.

import { dirname, resolve } from 'node:path';
import { ipFamily } from '../core/ip.ts';
import { getOwn } from '../core/objects.ts';
import type { VarTree } from '../inventory/tree.ts';
import type { AnsibleConfig } from './config.ts';
import { connectionVarNames, readDefault } from './connection-vars.ts';
import { isBuiltIn, type Membership } from './membership.ts';
import type { ParsedInventory } from './parsed-inventory.ts';

export const shortHostname = (host: string): string =>
  ipFamily(host) === undefined ? (host.split('.', 1)[0] ?? host) : host;

/** Returns a function for each special var that the vars of an inventory cannot override. */
export function defineSpecialVars(
  inventory: ParsedInventory,
  membership: Membership,
  playbookFolder: string | undefined,
): Readonly<Record<string, (host: string) => unknown>> {
  let groups: ReadonlyMap<string, readonly string[] | undefined> | undefined;
  const listGroups = (): readonly string[] => [
    'all',
    'ungrouped',
    ...[...inventory.groups.keys()].filter((name) => !isBuiltIn(name)),
  ];
  // The origin of a host that a script lists is its command line.
  const getFile = (host: string): string =>
    resolve(inventory.hosts.get(host)?.origin.file.replace(/ --list$/, '') ?? '');
  return {
    inventory_hostname: (host) => host,
    inventory_hostname_short: shortHostname,
    inventory_file: getFile,
    inventory_dir: (host) => dirname(getFile(host)),
    group_names: (host) => membership.groupsOf(host).slice(1).toSorted(),
    groups: () => (groups ??= new Map(listGroups().map((name) => [name, membership.hostsOf(name)]))),
    playbook_dir: () => playbookFolder,
  };
}

/** Whether a var with Ansible's prefix is a setting, as opposed to a fact or the state of a play. */
export const isSettingVar = (name: string): boolean =>
  (name.startsWith('ansible_') && connectionVarNames.has(name)) || name === 'ansible_python_interpreter';

/** A task gets the value of these settings under both names. */
const taskSettings = {
  host: ['ansible_host', 'ansible_ssh_host'],
  user: ['ansible_user', 'ansible_ssh_user'],
  port: ['ansible_port', 'ansible_ssh_port'],
  password: ['ansible_password', 'ansible_ssh_pass'],
  identity: ['ansible_private_key_file', 'ansible_ssh_private_key_file'],
  connection: ['ansible_connection'],
} as const;

const settings = ['host', 'user', 'port', 'password', 'identity', 'connection'] as const;

/** Returns the value that a task has for a connection var that the inventory does not set. `hostvars` lacks these. */
export function findTaskVar(
  name: string,
  host: string,
  vars: ReadonlyMap<string, VarTree>,
  config: AnsibleConfig | undefined,
): VarTree | undefined {
  const setting = settings.find((candidate) => taskSettings[candidate].some((alias) => alias === name));
  if (setting === undefined) return undefined;
  const aliased = taskSettings[setting].map((alias) => vars.get(alias)).find((tree) => tree !== undefined);
  if (aliased !== undefined) return aliased;
  const text = readDefault(setting, config)?.text ?? getOwn({ host, connection: 'ssh' }, setting);
  if (text === undefined) return undefined;
  return { kind: 'leaf', origin: { file: host }, value: setting === 'port' ? Number(text) : text, unsafe: true };
}
