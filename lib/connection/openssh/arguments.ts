import { fileURLToPath } from 'node:url';
import { reveal, type Secret } from '../../core/secret.ts';
import { quote } from '../../script/sh.ts';
import type { LoginContext } from '../ssh/bastion.ts';
import { buildSshArguments } from '../ssh/config.ts';
import type { SshHost } from '../ssh/host.ts';
import { defaultKeepalive } from '../target.ts';
import { buildMuxCommand, muxDestination } from './control-socket.ts';

export interface MasterSettings {
  readonly socket: string;
  /** Starts the lines that ssh's helpers print for this process. */
  readonly marker: string;
  readonly bastionSocket: string | undefined;
  readonly identitiesOnly: boolean;
}

type Options = Readonly<Record<string, string | number>>;

/** Returns the arguments of the ssh that logs in and then serves a control socket. The first value of an option wins. */
export function buildMasterArguments({ host, options }: LoginContext, master: MasterSettings): readonly string[] {
  const { intervalMs, count } = options.keepalive ?? defaultKeepalive;
  const all: Options = {
    ControlMaster: 'yes',
    ControlPersist: 'no',
    ClearAllForwardings: 'yes',
    RemoteCommand: 'none',
    Tunnel: 'no',
    ...(host.config.has('forkafterauthentication') ? { ForkAfterAuthentication: 'no' } : {}),
    // This level reports the host key, the accepted key and the end of each session.
    LogLevel: 'DEBUG1',
    FingerprintHash: 'sha256',
    // ssh runs this command when the control socket is ready.
    PermitLocalCommand: 'yes',
    LocalCommand: `echo ${master.marker} ready`,
    ServerAliveInterval: Math.ceil(intervalMs / 1000),
    ServerAliveCountMax: count,
    ...routeOptions(host, master.bastionSocket),
    ...hostKeyOptions(host),
    ...authenticationOptions(host, master.identitiesOnly),
  };
  // Bastions are connected separately, so that all hosts share them and the host key policy applies to them.
  const { jump: _jump, ...settings } = host.destination.settings;
  const identity = host.identity === undefined ? {} : { identity: host.identity };
  return [
    '-NTx',
    agentFlag(host),
    '-S',
    master.socket,
    ...Object.entries(all).flatMap(([name, value]) => ['-o', `${name}=${value}`]),
    ...buildSshArguments({ ...host.destination, settings: { ...settings, ...identity, user: host.user } }),
    '--',
    host.destination.name,
  ];
}

/** Both the master and the ssh of a session need it. */
export const agentFlag = ({ forwardedAgent }: SshHost): string => (forwardedAgent === undefined ? '-a' : '-A');

function routeOptions({ proxyCommand }: SshHost, bastionSocket: string | undefined): Options {
  if (bastionSocket === undefined) return proxyCommand === undefined ? { ProxyCommand: 'none' } : {};
  const command = [...buildMuxCommand(bastionSocket), '-W', '[%h]:%p', muxDestination];
  return { ProxyCommand: command.map((word) => quote(word)).join(' '), ProxyUseFdpass: 'no' };
}

function hostKeyOptions({ hostKeys, knownHosts }: SshHost): Options {
  const quotePath = (path: string): string => `"${path.replaceAll(/["\\]/g, '\\$&').replaceAll('%', '%%')}"`;
  return {
    StrictHostKeyChecking: hostKeys,
    UserKnownHostsFile: knownHosts.map(quotePath).join(' '),
    GlobalKnownHostsFile: '/dev/null',
    NoHostAuthenticationForLocalhost: 'no',
    UpdateHostKeys: 'no',
    CheckHostIP: 'no',
  };
}

function authenticationOptions({ password, identity }: SshHost, identitiesOnly: boolean): Options {
  const common = { BatchMode: 'no', NumberOfPasswordPrompts: 1, ...(identitiesOnly ? { IdentitiesOnly: 'yes' } : {}) };
  if (password === undefined) {
    const prompts: Options = getUserAskpass() === undefined ? { KbdInteractiveAuthentication: 'no' } : {};
    return { ...common, ...prompts, PasswordAuthentication: 'no' };
  }
  // As with node-ssh, the inventory's credentials come first.
  const first =
    identity === undefined ? 'password,keyboard-interactive,publickey' : 'publickey,password,keyboard-interactive';
  return {
    ...common,
    PasswordAuthentication: 'yes',
    KbdInteractiveAuthentication: 'yes',
    PreferredAuthentications: `${first},gssapi-with-mic,hostbased`,
  };
}

/** The secrets that one login may be asked for. */
export interface Secrets {
  readonly password: Secret<string> | undefined;
  readonly pin: Secret<string> | undefined;
  readonly passphrases: readonly { readonly file: string; readonly passphrase: Secret<string> | undefined }[];
}

const getUserAskpass = (): string | undefined => process.env['SSH_ASKPASS'] || undefined;

/** Makes ssh send its prompts to this process, as lines on stderr that start with `MARKER prompt`. */
export const buildAskpassEnvironment = (marker: string): NodeJS.ProcessEnv => ({
  ...process.env,
  SSH_ASKPASS: fileURLToPath(new URL('askpass', import.meta.url)),
  SSH_ASKPASS_REQUIRE: 'force',
  KONVERGE_SSH_MARKER: marker,
  KONVERGE_USER_ASKPASS: getUserAskpass() ?? '',
});

type PromptKind = 'passphrase' | 'token PIN' | 'password' | 'keyboard-interactive' | 'other';

/** ssh starts every prompt from the server with `(user@host)`, so a server cannot ask for a passphrase or a PIN. */
export function classifyPrompt(prompt: string): PromptKind {
  if (prompt.startsWith('(')) return 'keyboard-interactive';
  if (prompt.startsWith('Enter passphrase for key ')) return 'passphrase';
  if (prompt.startsWith("Enter PIN for '")) return 'token PIN';
  return /^\S+'s password: ?$/.test(prompt) ? 'password' : 'other';
}

/**
 * Returns the line that answers a prompt: a secret, `delegate` for the user's own SSH_ASKPASS, or `skip`. Returns
 * undefined if ssh must be stopped, because an empty answer could count as a wrong PIN.
 */
export function answerPrompt(prompt: string, secrets: Secrets): string | undefined {
  const kind = classifyPrompt(prompt);
  const canDelegate = getUserAskpass() !== undefined;
  const isSecondFactor = kind === 'keyboard-interactive' && canDelegate && !/password/i.test(prompt);
  const secret = isSecondFactor ? undefined : findSecret(kind, prompt, secrets);
  if (secret !== undefined) return `=${reveal(secret).replace(/\n.*/s, '')}`;
  if (kind === 'passphrase') return 'skip';
  return canDelegate ? 'delegate' : undefined;
}

function findSecret(kind: PromptKind, prompt: string, secrets: Secrets): Secret<string> | undefined {
  if (kind === 'token PIN') return secrets.pin;
  if (kind !== 'passphrase') return kind === 'other' ? undefined : secrets.password;
  // ssh prints the first 100 bytes of the path.
  return secrets.passphrases.find(({ file }) => prompt.includes(`'${Buffer.from(file).toString('utf8', 0, 100)}'`))
    ?.passphrase;
}
