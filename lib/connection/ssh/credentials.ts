import { homedir } from 'node:os';
import { join } from 'node:path';
import type { ParsedKey } from 'ssh2';
import { unreachable } from '../../core/errors.ts';
import { memoize } from '../../core/memoize.ts';
import type { Secret } from '../../core/secret.ts';
import type { ConnectOptions } from '../target.ts';
import { listAgentKeys, loadAgentWithOneKey, type SingleKeyAgent } from './agent.ts';
import { getSetting } from './config.ts';
import type { SshHost } from './host.ts';
import { fingerprint } from './host-keys.ts';
import { type Identity, isCertificate, readIdentity } from './identity.ts';
import { usesKeychain } from './keychain.ts';

/** One attempt to authenticate, and its label in messages. */
export type Credential = { readonly label: string } & (
  | { readonly type: 'publickey'; readonly fingerprint: string; readonly key: ParsedKey }
  | { readonly type: 'agent'; readonly fingerprint: string; readonly agent: SingleKeyAgent }
  | { readonly type: 'password' | 'keyboard-interactive'; readonly password: Secret<string> }
);

export interface Credentials {
  /** What node-ssh can offer, in order. */
  readonly usable: readonly Credential[];
  /** The reason for each credential that was skipped. */
  readonly skipped: readonly string[];
  /** The named key files, the inventory's first. */
  readonly identities: readonly Identity[];
  /** The keys of the agent that ssh would offer. */
  readonly agentKeys: readonly Buffer[];
  /** The encrypted keys whose passphrases ssh would look up in macOS's Keychain. */
  readonly keychainKeys: readonly Identity[];
}

/** ssh tries these keys by default (IdentityFile in ssh_config(5)), so they may be unrelated to a host. */
export const isDefaultKey = (file: string): boolean => file.startsWith(join(homedir(), '.ssh/id_'));

interface CredentialSource {
  readonly host: SshHost;
  readonly options: ConnectOptions;
}

/**
 * Loads the credentials, once for the choice of the transport and the login. Those from the inventory come first. The
 * others are in ssh's order: named keys that the agent holds, the agent's other keys, the other named keys.
 * @throws KonvergeError Unreachable if the inventory's key is unusable and there is no alternative
 */
export const loadCredentials: (source: CredentialSource) => Promise<Credentials> = memoize(
  async ({ host, options }) => {
    const { agent, password, identity } = host;
    const [listed, ...identities] = await Promise.all([
      agent === undefined ? [] : listAgentKeys(agent),
      ...(identity === undefined ? [] : [readIdentity(identity, options, host.passphrase)]),
      ...host.identities.map((file) => readIdentity(file, options)),
    ]);
    const isNamed = (blob: Buffer): boolean => identities.some(({ publicKey }) => publicKey?.equals(blob));
    const agentKeys = (listed ?? []).filter((blob) => !host.identitiesOnly || isNamed(blob));
    const locked = identities.filter((key) => lacksPassphrase(key) && !isHeld(key, agentKeys));
    const keychainKeys = locked.length > 0 && (await usesKeychain(host)) ? locked : [];
    const hasAlternative = agentKeys.length > 0 || password !== undefined;
    if (identity !== undefined && !hasAlternative && !keychainKeys.some(({ file }) => file === identity))
      assertUsable(identities[0]);
    const skipped = [
      ...(listed === undefined ? [`the agent at ${agent} is not responding`] : []),
      ...identities.flatMap((key) => (isHeld(key, agentKeys) ? [] : explainSkip(key, key.file === identity))),
    ];
    const usable = await orderCredentials(host, identities, agentKeys);
    return { usable, skipped, identities, agentKeys, keychainKeys };
  },
  ({ host }) => host,
);

export const isHeld = ({ publicKey }: Identity, agentKeys: readonly Buffer[]): boolean =>
  publicKey !== undefined && agentKeys.some((blob) => blob.equals(publicKey));

const lacksPassphrase = ({ file, state, passphrase }: Identity): boolean =>
  state.kind === 'locked' && passphrase === undefined && !file.endsWith('.pub');

function assertUsable(identity: Identity | undefined): void {
  if (identity === undefined || identity.hasCertificate) return;
  const { state, file } = identity;
  if (state.kind === 'usable' || state.kind === 'unsupported') return;
  const fix =
    state.kind === 'locked'
      ? `add it to the agent: ssh-add ${file.replace(/\.pub$/, '')}`
      : 'correct ssh.identity in the inventory, or IdentityFile in ssh_config';
  throw unreachable(state.reason, { touched: false, fix });
}

function explainSkip({ state, file, hasCertificate }: Identity, isFromInventory: boolean): readonly string[] {
  if (state.kind === 'usable' || state.kind === 'unsupported' || hasCertificate) return [];
  const isExpected = state.kind === 'absent' && !isFromInventory && (isDefaultKey(file) || file.includes('%'));
  return isExpected ? [] : [state.reason];
}

async function orderCredentials(
  host: SshHost,
  identities: readonly Identity[],
  agentKeys: readonly Buffer[],
): Promise<readonly Credential[]> {
  const fromAgent = async (blob: Buffer, label: string): Promise<readonly Credential[]> => {
    const agent = isCertificate(blob) ? undefined : await loadAgentWithOneKey(host.agent ?? '', blob);
    return agent === undefined ? [] : [{ type: 'agent', label, agent, fingerprint: fingerprint(blob) }];
  };
  const fromIdentity = async (identity: Identity): Promise<readonly Credential[]> => {
    const { file, state, publicKey } = identity;
    if (publicKey === undefined) return [];
    const label = `key ${file}`;
    if (state.kind === 'usable')
      return [{ type: 'publickey', label, key: state.key, fingerprint: fingerprint(publicKey) }];
    return isHeld(identity, agentKeys) ? fromAgent(publicKey, label) : [];
  };
  const configured = identities.filter(({ file }) => file !== host.identity);
  const groups = await Promise.all([
    ...identities.filter(({ file }) => file === host.identity).map(fromIdentity),
    Promise.resolve(passwordCredentials(host.password)),
    ...configured.filter((identity) => isHeld(identity, agentKeys)).map(fromIdentity),
    ...agentKeys.map((blob) => fromAgent(blob, 'agent')),
    ...configured.map(fromIdentity),
  ]);
  const usesKeys = getSetting(host.config, 'pubkeyauthentication') !== 'false';
  // Each key is offered once, at its first position, because every attempt counts towards MaxAuthTries.
  return groups.flat().filter((credential, i, all) => {
    if (!('fingerprint' in credential)) return true;
    const first = all.findIndex((other) => 'fingerprint' in other && other.fingerprint === credential.fingerprint);
    return usesKeys && first === i;
  });
}

function passwordCredentials(password: Secret<string> | undefined): readonly Credential[] {
  if (password === undefined) return [];
  return (['password', 'keyboard-interactive'] as const).map((type) => ({ type, label: type, password }));
}
