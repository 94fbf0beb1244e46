import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { memoize } from '../../core/memoize.ts';
import type { Secret } from '../../core/secret.ts';
import { runProgram } from '../local-program.ts';
import type { ConnectOptions, Target } from '../target.ts';
import { resolveBastion, withBastionSettings } from './bastion.ts';
import { isAgentReachable } from './credentials.ts';
import { resolveSshHost, type SshHost } from './host.ts';
import { canDecryptKey, isEncrypted, readPublicKey } from './key-file.ts';

/** An encrypted private key that a login needs. */
export interface LockedKey {
  readonly file: string;
  readonly acceptsPassphrase: (passphrase: Secret<string>) => Promise<boolean>;
}

/**
 * Returns the distinct encrypted keys that the targets and their bastions need: those named in the inventory or
 * ssh_config, and the default keys (`~/.ssh/id_…`) if there is no other credential. A key is omitted if the agent holds
 * it, or if the inventory has its passphrase or a login password. Contacts only the agent.
 */
export async function findLockedKeys(
  targets: readonly Target[],
  options: ConnectOptions = {},
): Promise<readonly LockedKey[]> {
  const hops = await Promise.all(targets.map((target) => resolveHops(target, options)));
  const getAgentKeys = memoize(listAgentKeys);
  const keysByFile = new Map<string, LockedKey>();
  for (const host of hops.flat()) {
    const agentKeys = host.agent === undefined ? new Set<string>() : await getAgentKeys(host.agent);
    for (const key of await findHostLockedKeys(host, agentKeys)) keysByFile.set(key.file, key);
  }
  return [...keysByFile.values()];
}

/** Returns the host and its bastions. */
async function resolveHops({ address, ssh }: Target, options: ConnectOptions): Promise<readonly SshHost[]> {
  const host = await resolveSshHost(address, ssh, options.sshConfig);
  const hops = [host];
  const settings = withBastionSettings(host, ssh);
  // A bastion cycle is reported when connecting; here the loop only needs to terminate.
  for (let { jumps } = host; jumps.length > 0 && hops.length < 16; jumps = hops.at(-1)?.jumps ?? []) {
    hops.push(await resolveBastion(jumps, settings, options));
  }
  return hops;
}

/** Returns the agent's public keys in base64. */
async function listAgentKeys(agent: string): Promise<ReadonlySet<string>> {
  if (!(await isAgentReachable(agent))) return new Set();
  const { stdout } = await runProgram(['env', `SSH_AUTH_SOCK=${agent}`, 'ssh-add', '-L']);
  return new Set(stdout.split('\n').flatMap((line) => line.split(' ')[1] ?? []));
}

async function findHostLockedKeys(host: SshHost, agentKeys: ReadonlySet<string>): Promise<readonly LockedKey[]> {
  if (host.password !== undefined) return [];
  const locked: LockedKey[] = [];
  let hasUsableKey = agentKeys.size > 0;
  for (const file of [host.identity, ...host.identities].filter((path) => path !== undefined)) {
    const key = await readFile(file).catch(() => undefined);
    if (key === undefined) continue;
    const text = key.toString('latin1');
    const publicKey = isEncrypted(text) ? await readPublicKey(file, text) : undefined;
    const hasPassphrase = file === host.identity && host.passphrase !== undefined;
    if (!isEncrypted(text) || hasPassphrase || (publicKey !== undefined && agentKeys.has(publicKey)))
      hasUsableKey = true;
    else locked.push({ file, acceptsPassphrase: (passphrase) => canDecryptKey(key, passphrase) });
  }
  return hasUsableKey ? locked.filter(({ file }) => !isDefaultKey(file)) : locked;
}

// ssh tries these keys by default (IdentityFile in ssh_config(5)), so they may be unrelated to this host.
const isDefaultKey = (file: string): boolean => file.startsWith(join(homedir(), '.ssh/id_'));
