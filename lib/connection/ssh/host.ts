import { homedir, hostname } from 'node:os';
import { join } from 'node:path';
import { localUserName } from '../../core/local-user.ts';
import { getOwn } from '../../core/objects.ts';
import type { Secret } from '../../core/secret.ts';
import { isNullKnownHosts, parseProxyCommand } from '../../inventory/ssh-args.ts';
import type { SshSettings } from '../../inventory/types.ts';
import { defaultConfigFile, getSetting, readSshConfig, type SshConfig, type SshDestination } from './config.ts';

/** The fully resolved SSH settings of a host or bastion. */
export interface SshHost {
  /** What ssh was asked about, and its answer. */
  readonly destination: SshDestination;
  readonly config: SshConfig;
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: Secret<string> | undefined;
  /** The key named in the inventory, which is tried first. */
  readonly identity: string | undefined;
  readonly passphrase: Secret<string> | undefined;
  /** The keys from ssh_config, including defaults and files that do not exist. */
  readonly identities: readonly string[];
  readonly identitiesOnly: boolean;
  /** The path of the agent's socket. */
  readonly agent: string | undefined;
  /** The same path if the agent is to be forwarded. */
  readonly forwardedAgent: string | undefined;
  /** The bastions as `user@host:port`, in connection order. */
  readonly jumps: readonly string[];
  /** A ProxyCommand that is not a plain `ssh -W`, and therefore not among `jumps`. */
  readonly proxyCommand: string | undefined;
  /** The bastion settings that differ from the host's. */
  readonly bastion: SshSettings['bastion'];
  /** The known_hosts files. New keys are added to the first. */
  readonly knownHosts: readonly string[];
  /** The host's name in known_hosts. */
  readonly keyName: string;
  readonly hostKeys: 'yes' | 'accept-new';
  readonly hashKnownHosts: boolean;
}

/**
 * Resolves settings with `ssh -G`, so that `~/.ssh/config` has the same effect as for ssh. Inventory settings take
 * precedence.
 * @throws KonvergeError BadInput if ssh rejects its configuration or the settings
 */
export async function resolveSshHost(name: string, settings: SshSettings, sshConfig?: string): Promise<SshHost> {
  const destination = { name: settings.host ?? name, settings, configFile: sshConfig ?? defaultConfigFile };
  return buildSshHost(await readSshConfig(destination), destination);
}

export function buildSshHost(config: SshConfig, destination: SshDestination): SshHost {
  const { settings, name } = destination;
  const host = getSetting(config, 'hostname') ?? '';
  const port = Number(getSetting(config, 'port') ?? 22);
  const user = getSetting(config, 'user') ?? 'root';
  const alias = getSetting(config, 'hostkeyalias');
  const tokens = (text: string): string => expandTokens(text, { host, port, user, name, alias });
  const expand = (path: string): string => tokens(expandVariables(path.replace(/^~(?=\/|$)/, () => homedir())));
  const files = (key: string): readonly string[] => splitPaths(getSetting(config, key) ?? '').map(expand);
  const { jump, bastion, proxyCommand } = resolveRoute(config, settings);
  const identity = settings.identity === undefined ? undefined : expand(settings.identity);
  const agent = resolveAgent(getSetting(config, 'identityagent'), expand);
  // ssh prints `false` for StrictHostKeyChecking no. A changed key is rejected even then.
  const acceptsNewKeys = /^(accept-new|false)$/.test(getSetting(config, 'stricthostkeychecking') ?? '');
  return {
    destination,
    config,
    host,
    port,
    user,
    password: settings.password,
    identity,
    passphrase: settings.passphrase,
    identities: (config.get('identityfile') ?? []).map(expand).filter((file) => file !== identity),
    identitiesOnly: getSetting(config, 'identitiesonly') === 'yes',
    agent,
    forwardedAgent: settings.forwardAgent === true ? agent : undefined,
    jumps: jump === undefined || jump === 'none' ? [] : jump.split(',').map(tokens),
    proxyCommand,
    bastion,
    knownHosts:
      settings.knownHosts === undefined || isNullKnownHosts(settings.knownHosts)
        ? [...withoutNullFiles(files('userknownhostsfile')), ...files('globalknownhostsfile').filter(isRealFile)]
        : [expand(settings.knownHosts)],
    keyName: alias ?? formatKeyName(host, port),
    hostKeys: settings.hostKeys ?? (acceptsNewKeys ? 'accept-new' : 'yes'),
    hashKnownHosts: getSetting(config, 'hashknownhosts') === 'yes',
  };
}

type Route = Pick<SshSettings, 'jump' | 'bastion'> & { readonly proxyCommand?: string };

function resolveRoute(config: SshConfig, { bastion }: SshSettings): Route {
  const proxyCommand = getSetting(config, 'proxycommand');
  if (proxyCommand === undefined)
    return { jump: getSetting(config, 'proxyjump') ?? 'none', ...(bastion && { bastion }) };
  return parseProxyCommand(proxyCommand)?.ssh ?? { proxyCommand };
}

/** `ssh -G` prints paths without quotes. After an absolute path, only `/` or `~` starts the next one. */
function splitPaths(text: string): readonly string[] {
  return text
    .split(/ (?=[/~])/)
    .flatMap((part) => (/^[/~]/.test(part) ? part : part.split(' ')))
    .filter(Boolean);
}

const isRealFile = (file: string): boolean => !isNullKnownHosts(file);

/** Ignores /dev/null, with which every key would count as new and a changed key would be accepted. */
function withoutNullFiles(files: readonly string[]): readonly string[] {
  const realFiles = files.filter(isRealFile);
  return realFiles.length > 0 ? realFiles : [join(homedir(), '.ssh/known_hosts')];
}

/** Parses a ProxyJump entry: `[user@]host[:port]`, with brackets around an IPv6 address, or `ssh://…`. */
export function parseJump(jump: string): { readonly host: string; readonly port?: number; readonly user?: string } {
  const match = /^(?:ssh:\/\/)?(?:(?<user>.+)@)?(?:\[(?<ipv6>[^\]@]+)\]|(?<host>[^:@]+))(?::(?<port>\d+))?\/?$/.exec(
    jump,
  );
  const { user, ipv6, host, port } = match?.groups ?? {};
  return {
    host: ipv6 ?? host ?? jump,
    ...(port === undefined ? {} : { port: Number(port) }),
    ...(user === undefined ? {} : { user }),
  };
}

// A port other than 22 is written as `[name]:port`; see SSH_KNOWN_HOSTS FILE FORMAT in sshd(8).
export function formatKeyName(name: string, port: number): string {
  return port === 22 ? name : `[${name}]:${port}`;
}

function resolveAgent(setting: string | undefined, expand: (path: string) => string): string | undefined {
  const fromEnvironment = process.env['SSH_AUTH_SOCK'];
  if (setting === undefined || setting === 'SSH_AUTH_SOCK') return fromEnvironment || undefined;
  if (setting === 'none') return undefined;
  return setting.startsWith('$') ? getOwn(process.env, setting.slice(1).replace(/^\{(.*)\}$/, '$1')) : expand(setting);
}

const expandVariables = (path: string): string =>
  path.replaceAll(/\$\{(\w+)\}/g, (text, name: string) => getOwn(process.env, name) ?? text);

type TokenValues = Pick<SshHost, 'host' | 'port' | 'user'> & {
  readonly name: string;
  readonly alias: string | undefined;
};

/** Expands the TOKENS of ssh_config(5) in a file name or a bastion, except %C and %j, which depend on ssh's version. */
function expandTokens(text: string, { host, port, user, name, alias }: TokenValues): string {
  if (!text.includes('%')) return text;
  const [username, uid] = [localUserName(), process.getuid?.() ?? -1];
  const tokens: Readonly<Record<string, string>> = {
    '%d': homedir(),
    '%h': host,
    '%i': String(uid),
    '%k': alias ?? name,
    '%L': hostname().replace(/\..*/, ''),
    '%l': hostname(),
    '%n': name,
    '%p': String(port),
    '%r': user,
    '%u': username,
    '%%': '%',
  };
  return text.replaceAll(/%./g, (token) => tokens[token] ?? token);
}
