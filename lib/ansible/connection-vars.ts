import { isIPv6 } from 'node:net';
import { findConfusingCharacter } from '../core/characters.ts';
import type { Diagnostic } from '../core/errors.ts';
import { ipFamily } from '../core/ip.ts';
import { omitUndefined, revealAll } from '../core/objects.ts';
import { isSecret, reveal, secret } from '../core/secret.ts';
import type { LocatedNote } from '../inventory/problems.ts';
import { encryptedNonSecret } from '../inventory/schema-problems.ts';
import { mergeSshSettings, parseSshArgs } from '../inventory/ssh-args.ts';
import { formatOrigin, type Origin, type VarTree } from '../inventory/tree.ts';
import type { BecomeSettings, ContainerSettings, HostEntry, SshSettings } from '../inventory/types.ts';
import { type AnsibleConfig, type ConfigKey, expandPath, isConfigKey } from './config.ts';
import type { AnsibleContext } from './context.ts';
import { isTruthy } from './jinja.ts';
import { addProblem, type Diagnostics, type Vars } from './parsed-inventory.ts';

/** The supported connection vars. Of the names that are set, the last in each list wins, whichever group or host sets it. */
const varNames = {
  host: ['ansible_host', 'ansible_ssh_host'],
  port: ['ansible_port', 'ansible_ssh_port'],
  user: ['ansible_user', 'ansible_ssh_user'],
  password: ['ansible_password', 'ansible_ssh_pass', 'ansible_ssh_password'],
  identity: ['ansible_private_key_file', 'ansible_ssh_private_key_file'],
  connection: ['ansible_connection'],
  become: ['ansible_become'],
  becomeMethod: ['ansible_become_method'],
  becomeUser: ['ansible_become_user', 'ansible_sudo_user'],
  suUser: ['ansible_become_user', 'ansible_su_user'],
  becomePassword: ['ansible_become_password', 'ansible_become_pass', 'ansible_sudo_pass'],
  suPassword: ['ansible_become_password', 'ansible_become_pass', 'ansible_su_pass'],
  sshArgs: ['ansible_ssh_args'],
  commonArgs: ['ansible_ssh_common_args'],
  extraArgs: ['ansible_ssh_extra_args'],
  hostKeys: ['ansible_host_key_checking', 'ansible_ssh_host_key_checking'],
  dockerName: ['ansible_host', 'ansible_docker_host'],
  dockerUser: ['ansible_user', 'ansible_docker_user'],
  dockerArgs: ['ansible_docker_extra_args'],
  podmanName: ['ansible_host', 'ansible_podman_host'],
  podmanUser: ['ansible_user'],
  podmanArgs: ['ansible_podman_extra_args', 'ansible_podman_executable'],
  /** Kubespray's name for the address in the cluster network. */
  ip: ['ip'],
} as const;

type Setting = keyof typeof varNames;

export const connectionVarNames: ReadonlySet<string> = new Set([
  ...Object.values(varNames).flat(),
  'ansible_group_priority',
  'ip6',
]);

/** Whether the var decides how konverge reaches a host and becomes root. */
export const isConnectionVar = (name: string): boolean =>
  connectionVarNames.has(name) && !/^ip6?$|^ansible_(?:group_priority|(?:become|sudo|su)_user)$/.test(name);

export const isPasswordVar = (name: string): boolean => connectionVarNames.has(name) && /_pass(?:word)?$/.test(name);

/** Returns all names of the setting that a var belongs to. */
export const listAliases = (name: string): readonly string[] =>
  Object.values<readonly string[]>(varNames).find((names) => names.includes(name)) ?? [name];

interface ScalarVar {
  readonly name: string;
  readonly text: string;
  readonly origin: Origin;
}

interface VarReader {
  /** Returns undefined if the var is unset or unusable. An unsupported value is reported, as is an empty one that is required. */
  readonly get: (setting: Setting, isRequired?: boolean) => ScalarVar | undefined;
  readonly reject: (variable: ScalarVar, message: string, fix: string) => void;
  readonly warn: (variable: ScalarVar, message: string) => void;
}

/** Builds a host's address, SSH and become settings from its evaluated vars. `vars` is in rising precedence, and `context` supplies defaults. */
export function buildHostEntry(
  host: string,
  vars: Vars,
  diagnostics: Diagnostics,
  context: AnsibleContext = {},
): HostEntry {
  const reader: VarReader = {
    get(setting, isRequired = needsValue(setting)) {
      const name = selectName(setting, vars, isRequired);
      if (name === undefined)
        return readPasswordFile(setting, context, diagnostics) ?? readDefault(setting, context.config);
      diagnostics.notes.push(...findHiddenAlias(setting, name, vars).map((note) => ({ ...note, host })));
      return readScalar({ setting, name, isRequired }, vars, host, diagnostics);
    },
    reject: ({ origin, name }, message, fix) => addProblem(diagnostics, origin, message, fix, [name]),
    warn: ({ origin, name }, message) => diagnostics.notes.push({ origin, path: [name], message }),
  };
  const sshHost = reader.get('host')?.text;
  const address = reader.get('ip')?.text ?? sshHost ?? host;
  const container = readContainer(reader, host);
  if (container !== undefined) return { address, container, ...omitUndefined({ become: readBecomeSettings(reader) }) };
  const local = isLocal(reader);
  const ssh = {
    ...readSshSettings(reader, local),
    ...(sshHost === undefined || sshHost === address ? {} : { host: sshHost }),
  };
  const become = readBecomeSettings(reader);
  return {
    address,
    ...readIpv6Address(vars),
    ...(Object.keys(ssh).length === 0 ? {} : { ssh }),
    ...(become === undefined ? {} : { become }),
    ...(local ? { local } : {}),
  };
}

/** Kubespray's `ip6`. Only a dual-stack cluster needs it, so any other value, such as a template, counts as unset. */
function readIpv6Address(vars: Vars): Pick<HostEntry, 'ipv6Address'> {
  const tree = vars.get('ip6');
  const value = tree?.kind === 'leaf' ? tree.value : undefined;
  return typeof value === 'string' && ipFamily(value) === 'IPv6' ? { ipv6Address: value } : {};
}

/** An empty password, key or list of arguments resets a group's value. An empty address or user is a mistake. */
const needsValue = (setting: Setting): boolean => ['host', 'port', 'user', 'ip'].includes(setting);

/** Ansible skips a var that is null. */
function selectName(setting: Setting, vars: Vars, isRequired: boolean): string | undefined {
  const names: readonly string[] = varNames[setting].filter((name) => vars.has(name));
  const isNull = (tree: VarTree | undefined): boolean => tree?.kind === 'leaf' && tree.value === null;
  return names.findLast((name) => !isNull(vars.get(name))) ?? (isRequired ? names[0] : undefined);
}

/** The winning name of a setting may hide another that a more specific group or the host has set. */
function findHiddenAlias(setting: Setting, winner: string, vars: Vars): readonly LocatedNote[] {
  const names: readonly string[] = varNames[setting];
  const [name, tree] = [...vars].findLast(([candidate]) => names.includes(candidate)) ?? [];
  const used = vars.get(winner);
  if (name === undefined || tree?.kind !== 'leaf' || used?.kind !== 'leaf') return [];
  if (tree.value === null || revealAll(tree.value) === revealAll(used.value)) return [];
  const message = `is ignored, as in Ansible, because its alias ${winner} is set at ${formatOrigin(used.origin)}`;
  return [{ origin: tree.origin, path: [name], message, fix: 'use the same name in both places', isFault: true }];
}

const passwordFiles: Partial<Readonly<Record<Setting, ConfigKey>>> = {
  password: 'passwordFile',
  becomePassword: 'becomePasswordFile',
  suPassword: 'becomePasswordFile',
};

function readPasswordFile(setting: Setting, context: AnsibleContext, { notes }: Diagnostics): ScalarVar | undefined {
  const key = passwordFiles[setting];
  const file = key && context.config?.(key);
  const content = file && context.readPasswordFile?.(file);
  if (file === undefined || content === undefined) return undefined;
  if (Buffer.isBuffer(content)) return content.length === 0 ? undefined : { ...file, text: content.toString() };
  const { origin, name, text } = file;
  notes.push({ origin, path: [name], message: `${text} ${content.problem}, so it is not used`, fix: content.fix });
  return undefined;
}

/** Returns a setting from ansible.cfg or the environment. */
export function readDefault(setting: Setting, config: AnsibleConfig | undefined): ScalarVar | undefined {
  const value = isConfigKey(setting) ? config?.(setting) : undefined;
  return value && setting === 'identity'
    ? { ...value, text: expandPath(value.text, value.folder, process.env) }
    : value;
}

function readScalar(
  { setting, name, isRequired }: { readonly setting: Setting; readonly name: string; readonly isRequired: boolean },
  vars: Vars,
  host: string,
  { problems, notes }: Diagnostics,
): ScalarVar | undefined {
  const tree = vars.get(name);
  if (tree === undefined) return undefined;
  // konverge does not use this user, so any value is accepted.
  if (setting === 'becomeUser' || setting === 'suUser')
    return { text: tree.kind === 'leaf' && tree.value === 'root' ? 'root' : '', origin: tree.origin, name };
  const problem = checkValue(setting, tree, isRequired);
  const located = problem && { origin: tree.origin, ...problem, path: [name], host };
  // An Ansible step may have the vars that the password needs, and then supplies it.
  if (located !== undefined && tree.kind === 'leaf' && passwordFiles[setting] === 'becomePasswordFile')
    notes.push({ ...located, message: `konverge's own roles get no become password, because it ${located.message}` });
  else if (located !== undefined) problems.push(located);
  if (problem !== undefined || tree.kind !== 'leaf') return undefined;
  const { source, origin } = tree;
  const value = isSecret(tree.value) ? reveal(tree.value) : tree.value;
  const isScalar = typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean';
  return isScalar && value !== '' ? { text: source ?? String(value), origin, name } : undefined;
}

function checkValue(setting: Setting, tree: VarTree, isRequired: boolean): Diagnostic | undefined {
  if (tree.kind !== 'leaf') return { message: `expected one value, got a ${tree.kind}`, fix: 'write it as a string' };
  if (tree.problem !== undefined) return tree.problem;
  if (['password', 'becomePassword', 'suPassword'].includes(setting)) return undefined;
  if (tree.encrypted === 'value') return tree.vault === true ? undefined : encryptedNonSecret;
  const isEmpty = tree.value === null || tree.value === '';
  if (isEmpty && isRequired) return { message: 'has no value', fix: 'set a value, or remove it' };
  return findConfusingCharacter(String(tree.value), 'plain');
}

/** A local host may inherit these settings from a group. As in Ansible, it needs no user and accepts any SSH option. */
function readSshSettings(reader: VarReader, local: boolean): SshSettings {
  const port = reader.get('port');
  const user = reader.get('user', !local)?.text;
  const password = reader.get('password');
  const identity = reader.get('identity')?.text;
  const isValidPort = port !== undefined && /^\d+$/.test(port.text);
  if (port !== undefined && !isValidPort)
    reader.reject(port, `'${port.text}' is not a valid port`, 'set it to a number');
  const keyChecking = reader.get('hostKeys');
  const fromVars: SshSettings = {
    ...(keyChecking === undefined || isTruthy(keyChecking.text) ? {} : { hostKeys: 'accept-new' }),
    ...omitUndefined({
      port: isValidPort ? Number(port.text) : undefined,
      user,
      password: password && secret(password.text),
    }),
  };
  const argsReader: VarReader = local ? { ...reader, reject: () => undefined } : reader;
  // Ansible passes them to ssh in this order.
  const sources = [
    readArgs('sshArgs', argsReader),
    fromVars,
    readArgs('commonArgs', argsReader),
    readArgs('extraArgs', argsReader),
  ];
  return { ...sources.reduce(mergeSshSettings), ...omitUndefined({ identity }) };
}

/** As long as one argument of a program can be on Linux. The text is parsed for each host. */
const maxArgsLength = 131_072;
const maxReported = 10;

function readArgs(setting: Setting, { get, reject, warn }: VarReader): SshSettings {
  const args = get(setting);
  if (args === undefined) return {};
  if (args.text.length > maxArgsLength) {
    reject(
      args,
      `has ${args.text.length} characters, more than the limit of ${maxArgsLength}`,
      'remove the text that is not an option of ssh',
    );
    return {};
  }
  const { ssh, refused, ignored, lax } = parseSshArgs(args.text);
  for (const option of refused.slice(0, maxReported))
    reject(args, `'${option}' is not supported`, 'move it to ~/.ssh/config, which konverge reads, or use ProxyJump');
  if (ignored.length > 0) warn(args, `ignored options that are not needed: ${ignored.join(' ')}`);
  if (lax.length > 0)
    warn(args, `new host keys are accepted and recorded, but a changed key is still rejected: ${lax.join(' ')}`);
  return ssh;
}

function readBecomeSettings({ get, reject, warn }: VarReader): BecomeSettings | undefined {
  const become = get('become');
  const method = get('becomeMethod');
  const plugin = method?.text.replace(/^(ansible\.builtin|community\.general)\./, '');
  const program = plugin === 'doas' || plugin === 'su' || plugin === 'sudosu' ? plugin : undefined;
  const user = get(program === 'su' ? 'suUser' : 'becomeUser');
  const password = get(program === 'su' ? 'suPassword' : 'becomePassword');
  const isDisabled = become !== undefined && !isTruthy(become.text);
  if (!isDisabled && method !== undefined && program === undefined && plugin !== 'sudo')
    reject(method, `'${method.text}' is not supported`, 'use sudo, doas, su or sudosu');
  if (user !== undefined && user.text !== 'root')
    warn(user, "applies only to Ansible steps: konverge's own roles run as root");
  if (isDisabled) return { method: 'none' };
  const selected = program ?? (become === undefined ? 'auto' : 'sudo');
  if (selected === 'auto' && password === undefined) return undefined;
  return { method: selected, ...(password && { password: secret(password.text) }) };
}

const sshConnection = /^(ssh|smart|paramiko(_ssh)?|ansible\.builtin\.ssh)$/;
const containerConnection = /^(?:community\.docker\.(?=docker)|containers\.podman\.(?=podman))?(docker|podman)$/;
const localConnection = /^(ansible\.builtin\.)?local$/;

/** Whether only Ansible can reach the host, for example with winrm or network_cli. */
export function hasOtherConnection(vars: Vars, allowsContainers: boolean): boolean {
  const tree = vars.get('ansible_connection');
  const name = tree?.kind === 'leaf' ? tree.value : undefined;
  const supported = [sshConnection, localConnection, ...(allowsContainers ? [containerConnection] : [])];
  return typeof name === 'string' && name !== '' && !supported.some((pattern) => pattern.test(name));
}

function readContainer({ get, reject }: VarReader, host: string): ContainerSettings | undefined {
  const engine = containerConnection.exec(get('connection')?.text ?? '')?.[1];
  if (engine !== 'docker' && engine !== 'podman') return undefined;
  const args = get(`${engine}Args`);
  // They could select another daemon.
  if (args !== undefined)
    reject(args, 'is not supported', 'set DOCKER_HOST or CONTAINER_HOST in the environment instead');
  return { engine, name: get(`${engine}Name`)?.text ?? host, ...omitUndefined({ user: get(`${engine}User`)?.text }) };
}

function isLocal({ get, reject }: VarReader): boolean {
  const connection = get('connection');
  if (connection === undefined || sshConnection.test(connection.text)) return false;
  if (localConnection.test(connection.text)) return true;
  reject(connection, `'${connection.text}' is not supported`, 'use ssh, local, docker or podman');
  return false;
}

/** Routes a host through the bastion, unless it is local or has its own jump host. */
export function withBastion(entry: HostEntry, { address, ssh = {} }: HostEntry): HostEntry {
  if (entry.local === true || entry.container !== undefined || entry.ssh?.jump !== undefined) return entry;
  const { host = address, user, port, identity, hostKeys } = ssh;
  const jump = `${user === undefined ? '' : `${user}@`}${isIPv6(host) ? `[${host}]` : host}${port === undefined ? '' : `:${port}`}`;
  const bastion = omitUndefined({ identity, hostKeys });
  return { ...entry, ssh: { ...entry.ssh, jump, ...(Object.keys(bastion).length === 0 ? {} : { bastion }) } };
}
