import { existsSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { badInput } from '../core/errors.ts';
import { readTextFile } from '../core/input-file.ts';
import { getOwn } from '../core/objects.ts';
import { requireText } from '../core/text.ts';
import type { Origin } from '../inventory/tree.ts';
import { getKind } from '../inventory/vars-names.ts';
import type { Environment } from '../secrets/identity.ts';

/** For each setting, its environment variables and then its keys in ansible.cfg, in falling precedence. */
const settings = {
  inventory: ['ANSIBLE_INVENTORY', 'defaults.inventory'],
  ignoredExtensions: [
    'ANSIBLE_INVENTORY_IGNORE',
    'inventory.ignore_extensions',
    'defaults.inventory_ignore_extensions',
  ],
  ignoredPatterns: [
    'ANSIBLE_INVENTORY_IGNORE_REGEX',
    'inventory.ignore_patterns',
    'defaults.inventory_ignore_patterns',
  ],
  managed: ['defaults.ansible_managed'],
  hashBehaviour: ['ANSIBLE_HASH_BEHAVIOUR', 'defaults.hash_behaviour'],
  vaultPasswordFile: ['ANSIBLE_VAULT_PASSWORD_FILE', 'defaults.vault_password_file'],
  vaultIdentities: ['ANSIBLE_VAULT_IDENTITY_LIST', 'defaults.vault_identity_list'],
  user: ['ANSIBLE_REMOTE_USER', 'defaults.remote_user'],
  port: ['ANSIBLE_REMOTE_PORT', 'defaults.remote_port'],
  identity: ['ANSIBLE_PRIVATE_KEY_FILE', 'defaults.private_key_file'],
  connection: ['ANSIBLE_TRANSPORT', 'defaults.transport'],
  hostKeys: [
    'ANSIBLE_SSH_HOST_KEY_CHECKING',
    'ANSIBLE_HOST_KEY_CHECKING',
    'ssh_connection.host_key_checking',
    'defaults.host_key_checking',
  ],
  sshArgs: ['ANSIBLE_SSH_ARGS', 'ssh_connection.ssh_args'],
  commonArgs: ['ANSIBLE_SSH_COMMON_ARGS', 'ssh_connection.ssh_common_args'],
  extraArgs: ['ANSIBLE_SSH_EXTRA_ARGS', 'ssh_connection.ssh_extra_args'],
  becomeMethod: ['ANSIBLE_BECOME_METHOD', 'privilege_escalation.become_method'],
  becomePassword: ['ANSIBLE_SUDO_PASS', 'ANSIBLE_BECOME_PASS', 'sudo_become_plugin.password'],
  suPassword: ['ANSIBLE_SU_PASS', 'ANSIBLE_BECOME_PASS', 'su_become_plugin.password'],
  becomePasswordFile: ['ANSIBLE_BECOME_PASSWORD_FILE', 'defaults.become_password_file'],
  passwordFile: ['ANSIBLE_CONNECTION_PASSWORD_FILE', 'defaults.connection_password_file'],
  varsPlugins: ['ANSIBLE_VARS_ENABLED', 'defaults.vars_plugins_enabled'],
  varsPluginFolders: ['ANSIBLE_VARS_PLUGINS', 'defaults.vars_plugins'],
  callbackPluginFolders: ['ANSIBLE_CALLBACK_PLUGINS', 'defaults.callback_plugins'],
  connectionPluginFolders: ['ANSIBLE_CONNECTION_PLUGINS', 'defaults.connection_plugins'],
  lookupPluginFolders: ['ANSIBLE_LOOKUP_PLUGINS', 'defaults.lookup_plugins'],
  modulesPluginFolders: ['ANSIBLE_LIBRARY', 'defaults.library'],
  module_utilsPluginFolders: ['ANSIBLE_MODULE_UTILS', 'defaults.module_utils'],
  home: ['ANSIBLE_HOME', 'defaults.home'],
  becomeUser: ['ANSIBLE_BECOME_USER', 'privilege_escalation.become_user'],
} as const;

export type ConfigKey = keyof typeof settings;

export const isConfigKey = (name: string): name is ConfigKey => Object.hasOwn(settings, name);

export interface ConfigValue {
  readonly name: string;
  readonly text: string;
  readonly origin: Origin;
  /** The directory in which a relative path starts. */
  readonly folder: string;
}

export type AnsibleConfig = (key: ConfigKey) => ConfigValue | undefined;

/** Returns the settings that Ansible has when it runs in `folder`. The file is read on first use, which may throw BadInput. */
export function openConfig(folder: string, env: Environment): AnsibleConfig {
  let values: ReadonlyMap<string, ConfigValue> | undefined;
  return (key) => {
    const keys: readonly string[] = settings[key];
    const name = keys.find((candidate) => !candidate.includes('.') && (env[candidate] ?? '') !== '');
    if (name !== undefined)
      return { name, text: env[name] ?? '', origin: { file: 'environment' }, folder: process.cwd() };
    values ??= readConfigFile(folder, env);
    return keys.map((candidate) => values?.get(candidate)).find((value) => value !== undefined && value.text !== '');
  };
}

function readConfigFile(folder: string, env: Environment): ReadonlyMap<string, ConfigValue> {
  const given = env['ANSIBLE_CONFIG'] ? expandPath(env['ANSIBLE_CONFIG'], '.', env) : '';
  // As in Ansible: another user could put a file there that names a program to run.
  const isWorldWritable = (statSync(folder).mode & 0o002) !== 0;
  const file = [
    getKind(given) === 'directory' ? join(given, 'ansible.cfg') : given,
    ...(isWorldWritable ? [] : [join(folder, 'ansible.cfg')]),
    join(homedir(), '.ansible.cfg'),
    '/etc/ansible/ansible.cfg',
  ].find((path) => existsSync(path));
  return file === undefined ? new Map() : parseConfig(requireText(file, readTextFile(file)), file);
}

/** Parses the format of Python's configparser, in which only `;` starts a comment after a value. @throws BadInput */
export function parseConfig(content: string, file: string): ReadonlyMap<string, ConfigValue> {
  const values = new Map<string, ConfigValue>();
  let section = '';
  let last: { text: string; readonly indent: number } | undefined;
  for (const [index, raw] of content.split('\n').entries()) {
    const line = raw.replace(/^\s*#.*|(?:^|\s);.*/s, '').trim();
    if (line === '') continue;
    const indent = raw.search(/\S/);
    const header = /^\[(.+)\]/.exec(line)?.[1];
    const separator = line.search(/[=:]/);
    if (last !== undefined && indent > last.indent) last.text += `\n${line}`;
    else if (header !== undefined) [section, last] = [header, undefined];
    else if (separator > 0) {
      const name = line.slice(0, separator).trim().toLowerCase();
      const text = unquote(line.slice(separator + 1));
      const value = { name, text, indent, origin: { file, line: index + 1 }, folder: dirname(file) };
      values.set(`${section}.${name}`, value);
      last = value;
    } else throw badInput(`${file}:${index + 1} is not a setting`, { fix: 'write [section] or name = value' });
  }
  return values;
}

const unquote = (text: string): string => text.trim().replace(/^(['"])((?:(?!\1).)*)\1$/, '$2');

export const splitList = (value: ConfigValue | undefined): readonly string[] =>
  (value?.text ?? '').split(',').map(unquote).filter(Boolean);

/** Expands `~` and environment variables, and makes the path absolute. */
export function expandPath(path: string, folder: string, env: Environment): string {
  const expanded = path.replaceAll(/\$\w+|\$\{\w+\}/g, (name) => getOwn(env, name.replaceAll(/\W/g, '')) ?? name);
  return resolve(folder, expanded.replace(/^~(?=\/|$)/, homedir));
}

type PluginType = 'callback' | 'connection' | 'lookup' | 'modules' | 'module_utils' | 'vars';

/** Returns the folders that Ansible searches for a type of plugin, apart from those beside playbooks and in roles. */
export function listPluginFolders(type: PluginType, config: AnsibleConfig | undefined, cwd = '.'): readonly string[] {
  // Ansible resolves a path of the environment in its own working directory.
  const expand = ({ text, folder, origin }: ConfigValue): readonly string[] =>
    text.split(delimiter).map((path) => expandPath(path, origin.line === undefined ? cwd : folder, process.env));
  const configured = config?.(`${type}PluginFolders`);
  if (configured !== undefined) return expand(configured);
  const home = config?.('home');
  const roots = [...(home === undefined ? [join(homedir(), '.ansible')] : expand(home)), '/usr/share/ansible'];
  return roots.map((root) => join(root, 'plugins', type));
}

/** Returns the environment that adds a folder of plugins. Its variable replaces the setting, so it repeats those folders. */
export const addPluginFolder = (type: PluginType, folder: string, cwd: string): NodeJS.ProcessEnv => ({
  [settings[`${type}PluginFolders`][0]]: [folder, ...listPluginFolders(type, openConfig(cwd, process.env), cwd)].join(
    delimiter,
  ),
});
