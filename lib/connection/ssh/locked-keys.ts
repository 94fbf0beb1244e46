import { readFile } from 'node:fs/promises';
import { memoize } from '../../core/memoize.ts';
import type { Secret } from '../../core/secret.ts';
import type { ConnectOptions, Target } from '../target.ts';
import { listAgentKeys } from './agent.ts';
import { resolveHops } from './bastion.ts';
import { getSetting } from './config.ts';
import { isDefaultKey } from './credentials.ts';
import { resolveSshHost, type SshHost } from './host.ts';
import { canDecryptKey, isEncrypted, readPublicKey } from './key-file.ts';
import { usesKeychain } from './keychain.ts';
import { readTransportSetting } from './select-transport.ts';

/** An encrypted private key that a login needs. */
export interface LockedKey {
  readonly file: string;
  /** `file` is a PKCS11Provider, and the passphrase is the PIN of its token. */
  readonly isToken?: boolean;
  readonly acceptsPassphrase: (passphrase: Secret<string>) => Promise<boolean>;
}

/**
 * Returns the distinct encrypted keys that the targets and their bastions need: those named in the inventory or
 * ssh_config, and the default keys (`~/.ssh/id_…`) if there is no other credential. A key is omitted if the agent holds
 * it, if the inventory has its passphrase or a login password, or if ssh reads macOS's Keychain. Contacts only the agent.
 */
export async function findLockedKeys(
  targets: readonly Target[],
  options: ConnectOptions = {},
): Promise<readonly LockedKey[]> {
  const routes = await Promise.all(
    targets
      .filter(({ container }) => container === undefined)
      .map(async ({ address, ssh }) => ({
        ssh,
        hops: await resolveHops(await resolveSshHost(address, ssh, options.sshConfig), options),
      })),
  );
  const getAgentKeys = memoize(listAgentKeyTexts);
  const keysByFile = new Map<string, LockedKey>();
  for (const { ssh, hops } of routes) {
    for (const host of hops) {
      const agentKeys = host.agent === undefined ? new Set<string>() : await getAgentKeys(host.agent);
      const keys = await findHostLockedKeys(host, agentKeys);
      if (keys.length > 0 && readTransportSetting(ssh) !== 'node-ssh' && (await usesKeychain(host))) continue;
      for (const key of keys) keysByFile.set(key.file, key);
    }
  }
  return [...keysByFile.values()];
}

/** Returns the agent's public keys in base64. */
async function listAgentKeyTexts(agent: string): Promise<ReadonlySet<string>> {
  return new Set((await listAgentKeys(agent))?.map((blob) => blob.toString('base64')));
}

async function findHostLockedKeys(host: SshHost, agentKeys: ReadonlySet<string>): Promise<readonly LockedKey[]> {
  if (host.password !== undefined) return [];
  const provider = getSetting(host.config, 'pkcs11provider');
  // Only the token can check its PIN.
  const locked: LockedKey[] =
    provider === undefined ? [] : [{ file: provider, isToken: true, acceptsPassphrase: () => Promise.resolve(true) }];
  let hasUsableKey = agentKeys.size > 0;
  for (const file of [host.identity, ...host.identities].filter((path) => path !== undefined)) {
    const key = await readFile(file).catch(() => undefined);
    if (key === undefined) continue;
    const text = key.toString('latin1');
    // A public key only selects a key of the agent.
    if (!text.includes('PRIVATE KEY') && file.endsWith('.pub')) continue;
    const publicKey = isEncrypted(text) ? await readPublicKey(file, text) : undefined;
    const hasPassphrase = file === host.identity && host.passphrase !== undefined;
    if (!isEncrypted(text) || hasPassphrase || (publicKey !== undefined && agentKeys.has(publicKey)))
      hasUsableKey = true;
    else locked.push({ file, acceptsPassphrase: (passphrase) => canDecryptKey(key, passphrase) });
  }
  return hasUsableKey ? locked.filter(({ file }) => !isDefaultKey(file)) : locked;
}
