import { connect } from 'node:net';
import type { AnyAuthMethod, AuthenticationType, KeyboardInteractiveAuthMethod, ParsedKey } from 'ssh2';
import { unreachable } from '../../core/errors.ts';
import { tryReadFile } from '../../core/paths.ts';
import { reveal, type Secret } from '../../core/secret.ts';
import type { ConnectOptions } from '../target.ts';
import type { SshHost } from './host.ts';
import { isEncrypted, parsePrivateKey } from './key-file.ts';

/** An authentication method and its label in messages. */
export interface Credential {
  readonly label: string;
  readonly method: AnyAuthMethod;
}

export interface Credentials {
  readonly usable: readonly Credential[];
  /** The reason for each credential that was skipped. */
  readonly skipped: readonly string[];
}

/**
 * Loads the available credentials: those from the inventory first, then the agent and the keys from ssh_config.
 * @throws KonvergeError Unreachable if the inventory's key is unusable and there is no alternative
 */
export async function loadCredentials(host: SshHost, options: ConnectOptions): Promise<Credentials> {
  const skipped: string[] = [];
  const { user: username, password, agent } = host;
  const inventoryKey = host.identity === undefined ? undefined : await readKey(host.identity, options, host.passphrase);
  const hasAgent = agent !== undefined && (await isAgentReachable(agent));
  if (agent !== undefined && !hasAgent) skipped.push(`the agent at ${agent} is not responding`);
  const agentCredentials: Credential[] = hasAgent
    ? [{ label: 'agent', method: { type: 'agent', username, agent } }]
    : [];
  const usable: Credential[] = [];
  if (inventoryKey?.kind === 'usable') usable.push(keyCredential(inventoryKey, username));
  else if (inventoryKey !== undefined && !hasAgent && password === undefined) throw unusableKeyError(inventoryKey);
  else if (inventoryKey !== undefined) skipped.push(inventoryKey.reason);
  if (password !== undefined) usable.push(...passwordCredentials(username, password));
  const files: Credential[] = [];
  for (const key of await Promise.all(host.identities.map((file) => readKey(file, options)))) {
    if (key.kind === 'usable') files.push(keyCredential(key, username));
    else if (key.kind === 'locked') skipped.push(key.reason);
  }
  // sshd allows six attempts by default. With IdentitiesOnly, try the files before an agent full of other keys.
  usable.push(...(host.identitiesOnly ? [...files, ...agentCredentials] : [...agentCredentials, ...files]));
  return { usable, skipped };
}

type Key =
  | { readonly kind: 'usable'; readonly file: string; readonly key: ParsedKey | Buffer }
  | { readonly kind: 'absent' | 'locked'; readonly file: string; readonly reason: string };

function keyCredential({ file, key }: Key & { kind: 'usable' }, username: string): Credential {
  return { label: `key ${file}`, method: { type: 'publickey', username, key } };
}

function unusableKeyError({ kind, file, reason }: Key & { kind: 'absent' | 'locked' }): Error {
  const fix =
    kind === 'locked'
      ? `add it to the agent: ssh-add ${file}`
      : 'correct ssh.identity in the inventory, or IdentityFile in ssh_config';
  return unreachable(reason, { touched: false, fix });
}

async function readKey(file: string, options: ConnectOptions, knownPassphrase?: Secret<string>): Promise<Key> {
  const text = tryReadFile(file);
  if (text === undefined) return { kind: 'absent', file, reason: `cannot read the key file ${file}` };
  const isLocked = isEncrypted(text.toString('latin1'));
  const passphrase = isLocked ? (knownPassphrase ?? (await options.askPassphrase?.(file))) : undefined;
  if (isLocked && passphrase === undefined) {
    return { kind: 'locked', file, reason: `the key file ${file} is encrypted and no passphrase was given` };
  }
  const key = await parsePrivateKey({ text, passphrase });
  if (!(key instanceof Error)) return { kind: 'usable', file, key };
  // ssh2 skips keys that it cannot parse.
  if (!isLocked) return { kind: 'usable', file, key: text };
  return { kind: 'locked', file, reason: `incorrect passphrase for the key file ${file}` };
}

// Check the agent first, because ssh2 aborts the whole login if it is unreachable.
export function isAgentReachable(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    const finish = (result: boolean): void => {
      socket.destroy();
      resolve(result);
    };
    socket.on('connect', () => finish(true)).on('error', () => finish(false));
    socket.setTimeout(2000, () => finish(false));
  });
}

function passwordCredentials(username: string, password: Secret<string>): Credential[] {
  // Answer every hidden prompt with the password, because PAM prompts vary.
  const prompt: KeyboardInteractiveAuthMethod['prompt'] = (_name, _instructions, _lang, prompts, finish) =>
    finish(prompts.map(({ echo }) => (echo === true ? '' : reveal(password))));
  return [
    { label: 'password', method: { type: 'password', username, password: reveal(password) } },
    { label: 'keyboard-interactive', method: { type: 'keyboard-interactive', username, prompt } },
  ];
}

/** Yields each method that the server still accepts, in order, and records it in `tried`. */
export function createAuthHandler(usable: readonly Credential[]) {
  const tried: string[] = [];
  let queue = [...usable];
  const next = (accepted: readonly AuthenticationType[] | null, partial: boolean | null): AnyAuthMethod | false => {
    // The server accepted one factor and requires another, so methods skipped earlier may apply now.
    if (partial === true) queue = [...usable];
    for (let credential = queue.shift(); credential !== undefined; credential = queue.shift()) {
      const type = credential.method.type === 'agent' ? 'publickey' : credential.method.type;
      if (accepted !== null && !accepted.includes(type)) continue;
      if (!tried.includes(credential.label)) tried.push(credential.label);
      return credential.method;
    }
    return false;
  };
  return { tried, next };
}
