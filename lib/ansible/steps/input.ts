// Writes the inventory and vars of one step, and builds the arguments of ansible-playbook.

import { statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { revealAll } from '../../core/objects.ts';
import type { Invocation, VarsArgument } from '../../engine/invocation.ts';
import type { LoadedInventory } from '../../inventory/index.ts';
import { type LeafTree, someLeaf, toPlainValue } from '../../inventory/tree.ts';
import type { Host } from '../../inventory/types.ts';
import { type AnsibleConfig, openConfig } from '../config.ts';
import type { ProgramInput, Workspace } from './program.ts';
import { selectTypedVars } from './typed-vars.ts';

export type CommonInput = Pick<ProgramInput, 'args' | 'env'>;

export type Context = Pick<Invocation, 'inventory' | 'diff' | 'selection' | 'vars'>;

interface Settings {
  readonly run: { readonly check: boolean };
  readonly invocation: Context;
  readonly forks: number;
}

/** Writes data for Ansible to a private file, and returns its path. */
export const writeData = (workspace: Workspace, name: string, data: unknown): string =>
  workspace.write(`${name}.json`, toJson(data));

/** Returns the directory in which Ansible runs. */
export const getWorkingDirectory = ({ source, folder }: LoadedInventory): string =>
  source?.repository?.folder ?? folder;

/**
 * @param varsFiles - given by a step for a role or module. It becomes the var `konverge_vars_file` of each host.
 */
export function writeCommonInput(
  workspace: Workspace,
  { run, invocation, forks }: Settings,
  varsFiles?: ReadonlyMap<string, string>,
): CommonInput {
  const { inventory, diff, selection } = invocation;
  const { source } = inventory;
  const inventories = [
    ...(source?.paths ?? []),
    writeData(workspace, 'inventory', buildInventory(inventory, varsFiles ?? new Map())),
  ];
  const extraVars = source === undefined ? [] : listExtraVars(workspace, invocation, varsFiles !== undefined);
  const args = [
    ...inventories.map((path) => `--inventory=${path}`),
    ...extraVars.map((vars) => `--extra-vars=${vars}`),
    '--connection=konverge',
    `--forks=${Math.min(forks, inventory.hosts.length)}`,
    ...(run.check ? ['--check'] : []),
    ...(diff ? ['--diff'] : []),
    ...selection.skipTags.map((tag) => `--skip-tags=${tag}`),
  ];
  // Ansible would misread konverge's own group_vars, which are merged and may be encrypted with age.
  return { args, env: source === undefined ? { ANSIBLE_VARS_ENABLED: '' } : {} };
}

/** Ansible parses each `-e` by its own rules, unless it has a form that only konverge knows. */
function listExtraVars(workspace: Workspace, { vars, inventory }: Context, isTyped: boolean): readonly string[] {
  return vars.flatMap((argument, i) => {
    const { text, tree } = argument;
    if (isReadableByAnsible(argument)) {
      const typed = isTyped ? selectTypedVars(argument, inventory) : {};
      const files = Object.keys(typed).length === 0 ? [] : [`@${writeData(workspace, `typed-${i}`, typed)}`];
      return [text.startsWith('@') ? `@${resolve(text.slice(1))}` : text.trimStart(), ...files];
    }
    // Several arguments may set parts of one var.
    const values = [...tree.entries].map(([name, own]) => [
      name,
      toPlainValue(inventory.overrides?.entries.get(name) ?? own),
    ]);
    return `@${writeData(workspace, `extra-${i}`, Object.fromEntries(values))}`;
  });
}

/** Words of the form NAME=VALUE. Ansible would cut any other value at its first space. */
const assignments = /^(?:\w+=(?:"[^"]*"|'[^']*'|\{\{(?:(?!\}\}).)*\}\}|\{(?!\{)|[^\s"'{])*(?:\s+|$))+$/;

function isReadableByAnsible({ text, tree }: VarsArgument): boolean {
  if (someLeaf(tree, usesOwnTag)) return false;
  // konverge has emptied a pipe, and Ansible has other descriptors.
  if (text.startsWith('@')) return !/^@\/(?:dev|proc)\//.test(text) && statSync(text.slice(1)).isFile();
  return text.trimStart().startsWith('{') || assignments.test(text);
}

/** Ansible decrypts a vault itself. */
const usesOwnTag = ({ env, file, encrypted, vault }: LeafTree): boolean =>
  env !== undefined || file !== undefined || (encrypted !== undefined && vault === undefined);

/** Ansible reads the groups and vars of its own inventory itself. */
function buildInventory(
  { hosts, groups, source, folder }: LoadedInventory,
  varsFiles: ReadonlyMap<string, string>,
): object {
  const isNative = source === undefined;
  const config = source?.repository && openConfig(source.repository.folder, process.env);
  // Ansible connects by itself to a host whose settings konverge does not support.
  const isRelayed = ({ name }: Host): boolean => source?.findConnectionProblem?.(name) === undefined;
  // By default these lead to the workspace, which has the decrypted vars.
  const location = { inventory_dir: folder, inventory_file: join(folder, 'hosts.ts') };
  const entries = hosts.map((host) => [
    host.name,
    Object.assign({}, ...(isNative ? [location, host.vars] : []), isRelayed(host) ? connectionVars(host, config) : {}, {
      konverge_vars_file: varsFiles.get(host.name),
    }),
  ]);
  const children = (isNative ? [...groups] : []).map(([group, names]) => [
    group,
    { hosts: Object.fromEntries(names.map((name) => [name, null])) },
  ]);
  return { all: { hosts: Object.fromEntries(entries), children: Object.fromEntries(children) } };
}

/**
 * Ansible does not log in with these, but roles and `synchronize` read them. In a repository, a setting that Ansible has
 * by default does not become a var, which would override keywords such as `remote_user`.
 */
function connectionVars({ name, address, ssh, become: { method } }: Host, config: AnsibleConfig | undefined): object {
  const login = { name, address: ssh.host ?? address, port: ssh.port, user: ssh.user };
  const unlessDefault = <T extends string | number>(value: T | undefined, text: string | undefined): T | undefined =>
    config !== undefined && String(value) === text ? undefined : value;
  return {
    konverge_host: name,
    konverge_login: login,
    ansible_host: unlessDefault(login.address, name),
    ansible_port: unlessDefault(login.port, config?.('port')?.text),
    ansible_user: unlessDefault(login.user, config?.('user')?.text),
    // Of these two names, the first would override the second where a play sets that.
    [config === undefined ? 'ansible_ssh_private_key_file' : 'ansible_private_key_file']: ssh.identity,
    ...(method === 'none' ? { ansible_become: false } : {}),
    // This is how root changes to a `become_user` on a host without sudo.
    ...(method === 'doas' || method === 'su' ? { ansible_become_method: 'su', ansible_su_flags: '-s /bin/sh' } : {}),
  };
}

/** Marks text that looks like Jinja, so that Ansible does not evaluate it. */
const toJson = (data: unknown): string =>
  JSON.stringify(revealAll(data), (key, value: unknown) =>
    typeof value === 'string' && key !== '__ansible_unsafe' && /\{[{%#]|^#jinja2:/.test(value)
      ? { __ansible_unsafe: value }
      : value,
  );

export const markUnsafe = (data: unknown): unknown => JSON.parse(toJson(data));
