import { homedir, userInfo } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isNullKnownHosts, parseProxyCommand } from '../../ansible/ssh-args.ts';
import { badInput } from '../../core/errors.ts';
import { getOwn } from '../../core/objects.ts';
import type { Secret } from '../../core/secret.ts';
import type { SshSettings } from '../../inventory/types.ts';
import { runProgram } from '../local-program.ts';

/** How one machine (a host or a bastion) is reached, all questions answered. */
export interface SshHost {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: Secret<string> | undefined;
  /** named in the inventory: tried first */
  readonly identity: string | undefined;
  readonly passphrase: Secret<string> | undefined;
  /** ssh_config's, the defaults among them; those that do not exist too */
  readonly identities: readonly string[];
  readonly identitiesOnly: boolean;
  /** path of the agent's socket */
  readonly agent: string | undefined;
  /** `user@host:port` each, in the order they are passed */
  readonly jumps: readonly string[];
  /** of these, where it differs from the host's own */
  readonly bastion: SshSettings['bastion'];
  /** files; a new key goes into the first */
  readonly knownHosts: readonly string[];
  /** the name that known_hosts has it under */
  readonly keyName: string;
  readonly hostKeys: 'yes' | 'accept-new';
  readonly hashKnownHosts: boolean;
}

const ownConfig = fileURLToPath(new URL('ssh_config', import.meta.url));
const answers = new Map<string, Promise<string>>();

/**
 * Asks OpenSSH itself (`ssh -G`), so that `~/.ssh/config` means here what it means to ssh; explicit settings win.
 * @throws KonvergeError BadInput when ssh cannot read its configuration or the settings
 */
export async function resolveSshHost(name: string, settings: SshSettings, sshConfig?: string): Promise<SshHost> {
  const words = queryOf(name, settings, sshConfig);
  const key = words.join('\0');
  const asked = answers.get(key) ?? askSsh(words);
  answers.set(key, asked);
  asked.catch(() => answers.delete(key));
  const answer = parseSettings(await asked);
  // Without our own file the default user cannot be told from a configured one: ssh prints the local user.
  const user = one(answer, 'user') ?? 'root';
  const isDefault = sshConfig !== undefined && settings.user === undefined && user === userInfo().username;
  return buildSshHost(answer, settings, isDefault ? 'root' : user);
}

function queryOf(name: string, settings: SshSettings, sshConfig: string | undefined): readonly string[] {
  const { port, user, identity, jump } = settings;
  return [
    'ssh',
    '-G',
    '-T',
    '-F',
    sshConfig ?? ownConfig,
    ...(port === undefined ? [] : ['-p', String(port)]),
    ...(user === undefined ? [] : ['-l', user]),
    ...(identity === undefined ? [] : ['-i', identity]),
    // `-J none` would leave a ProxyCommand of ssh_config in force.
    ...(jump === undefined ? [] : jump === 'none' ? ['-o', 'ProxyCommand=none'] : ['-J', jump]),
    '--',
    settings.host ?? name,
  ];
}

async function askSsh(words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runProgram(words);
  if (code === 0) return stdout;
  const missing = code === 127;
  throw badInput(missing ? 'there is no ssh on this machine' : `ssh does not accept the settings of ${words.at(-1)}`, {
    ran: words.join(' '),
    said: stderr.trim(),
    fix: missing ? 'install openssh-client' : 'correct ssh_config(5) or the host’s ssh settings',
  });
}

/** The output of `ssh -G`: lines of `keyword value`; a keyword may come again. */
export function parseSettings(text: string): ReadonlyMap<string, readonly string[]> {
  const settings = new Map<string, string[]>();
  for (const line of text.split('\n')) {
    const space = line.indexOf(' ');
    if (space < 0) continue;
    const key = line.slice(0, space);
    settings.set(key, [...(settings.get(key) ?? []), line.slice(space + 1)]);
  }
  return settings;
}

export function buildSshHost(
  answer: ReadonlyMap<string, readonly string[]>,
  settings: SshSettings,
  user: string,
): SshHost {
  const host = one(answer, 'hostname') ?? '';
  const port = Number(one(answer, 'port') ?? 22);
  const tokens = (text: string): string => withTokens(text, { host, port, user });
  const expand = (path: string): string => tokens(path.replace(/^~(?=\/|$)/, homedir()));
  const files = (key: string): readonly string[] => (one(answer, key) ?? '').split(' ').filter(Boolean).map(expand);
  const { jump, bastion } = wayOf(answer, settings, host);
  const identity = settings.identity === undefined ? undefined : expand(settings.identity);
  return {
    host,
    port,
    user,
    password: settings.password,
    identity,
    passphrase: settings.passphrase,
    identities: (answer.get('identityfile') ?? []).map(expand).filter((file) => file !== identity),
    identitiesOnly: one(answer, 'identitiesonly') === 'yes',
    agent: agentOf(one(answer, 'identityagent'), expand),
    jumps: jump === undefined || jump === 'none' ? [] : jump.split(',').map(tokens),
    bastion,
    knownHosts:
      settings.knownHosts === undefined || isNullKnownHosts(settings.knownHosts)
        ? [...remembering(files('userknownhostsfile')), ...files('globalknownhostsfile')]
        : [expand(settings.knownHosts)],
    keyName: keyNameOf(one(answer, 'hostkeyalias') ?? host, port),
    hostKeys: settings.hostKeys ?? (one(answer, 'stricthostkeychecking') === 'accept-new' ? 'accept-new' : 'yes'),
    hashKnownHosts: one(answer, 'hashknownhosts') === 'yes',
  };
}

/** The bastions that the settings name, else those of ssh_config. @throws BadInput for a ProxyCommand that is none of them */
function wayOf(
  answer: ReadonlyMap<string, readonly string[]>,
  { bastion }: SshSettings,
  host: string,
): Pick<SshSettings, 'jump' | 'bastion'> {
  const command = one(answer, 'proxycommand');
  if (command === undefined) return { jump: one(answer, 'proxyjump') ?? 'none', ...(bastion && { bastion }) };
  const way = parseProxyCommand(command)?.ssh;
  if (way !== undefined) return way;
  throw badInput(`${host}: its ProxyCommand is not understood here; only ssh -W %h:%p is`, {
    fix: 'use ProxyJump in ssh_config, or ssh.jump',
  });
}

/** With /dev/null every key would be a new one, and a changed one would pass. */
function remembering(files: readonly string[]): readonly string[] {
  const kept = files.filter((file) => !isNullKnownHosts(file));
  return kept.length > 0 ? kept : [join(homedir(), '.ssh/known_hosts')];
}

/** `[user@]host[:port]`, with brackets around an IPv6 address, or `ssh://…`: what ProxyJump holds. */
export function parseJump(jump: string): { readonly host: string; readonly port?: number; readonly user?: string } {
  const found = /^(?:ssh:\/\/)?(?:(?<user>.+)@)?(?:\[(?<six>[^\]@]+)\]|(?<host>[^:@]+))(?::(?<port>\d+))?\/?$/.exec(
    jump,
  );
  const { user, six, host, port } = found?.groups ?? {};
  return {
    host: six ?? host ?? jump,
    ...(port === undefined ? {} : { port: Number(port) }),
    ...(user === undefined ? {} : { user }),
  };
}

// sshd(8), SSH_KNOWN_HOSTS FILE FORMAT: another port than 22 is written with the name in brackets.
function keyNameOf(name: string, port: number): string {
  return port === 22 ? name : `[${name}]:${port}`;
}

function agentOf(setting: string | undefined, expand: (path: string) => string): string | undefined {
  const fromEnvironment = process.env['SSH_AUTH_SOCK'];
  if (setting === undefined || setting === 'SSH_AUTH_SOCK') return fromEnvironment || undefined;
  if (setting === 'none') return undefined;
  return setting.startsWith('$') ? getOwn(process.env, setting.slice(1).replace(/^\{(.*)\}$/, '$1')) : expand(setting);
}

/** The tokens of ssh_config(5) that make sense in a file's name, or in that of a bastion (`%r@gate`). */
function withTokens(text: string, { host, port, user }: Pick<SshHost, 'host' | 'port' | 'user'>): string {
  if (!text.includes('%')) return text;
  const tokens: Readonly<Record<string, string>> = {
    '%d': homedir(),
    '%h': host,
    '%p': String(port),
    '%r': user,
    '%u': userInfo().username,
    '%%': '%',
  };
  return text.replaceAll(/%[dhpru%]/g, (token) => tokens[token] ?? token);
}

function one(answer: ReadonlyMap<string, readonly string[]>, key: string): string | undefined {
  return answer.get(key)?.[0];
}
