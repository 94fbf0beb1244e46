import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { $ } from 'zx/core';
import {
  type AnyHostName,
  addressOn,
  type ContainerName,
  containerNames,
  getHost,
  isVmName,
  keyPath,
  knownHostsFile,
  routedNetwork,
  stateDir,
} from './layout.ts';

/** SSH keys: one login key for the lab, and a host key for each host. */

const hostKeysDir = join(stateDir, 'host-keys');

export async function ensureLoginKey(): Promise<void> {
  mkdirSync(hostKeysDir, { recursive: true, mode: 0o700 });
  if (!existsSync(keyPath)) await generate(keyPath, 'konverge-lab');
}

export const hostKeyFiles = (name: AnyHostName): readonly string[] =>
  [name, `${name}.pub`].map((file) => join(hostKeysDir, file));

export async function newHostKey(name: AnyHostName): Promise<void> {
  for (const file of hostKeyFiles(name)) rmSync(file, { force: true });
  await generate(join(hostKeysDir, name), name);
  writeKnownHosts(knownHostsFile(name), isVmName(name) ? [name] : containerNames);
}

/** Makes the copies of `hostKeyFiles` in this folder the host's known key. */
export function installHostKey(name: ContainerName, folder: string): void {
  for (const file of hostKeyFiles(name)) copyFileSync(join(folder, basename(file)), file);
  writeKnownHosts(knownHostsFile(name), containerNames);
}

async function generate(path: string, comment: string): Promise<void> {
  rmSync(`${path}.new`, { force: true });
  await $({ quiet: true })`ssh-keygen -q -t ed25519 -N '' -C ${comment} -f ${`${path}.new`}`;
  renameSync(`${path}.new.pub`, `${path}.pub`);
  renameSync(`${path}.new`, path);
}

/** Lists each host by its published port and by its addresses on the lab's networks. */
function writeKnownHosts(file: string, names: readonly AnyHostName[]): void {
  const lines = names.flatMap((name) => {
    const path = join(hostKeysDir, `${name}.pub`);
    if (!existsSync(path)) return [];
    const [type, key] = readFileSync(path, 'utf8').trim().split(' ');
    const { port, address } = getHost(name);
    const addresses = isVmName(name) ? [address] : [address, addressOn(routedNetwork, name)];
    return [`[127.0.0.1]:${port},${addresses.join(',')} ${type} ${key}`];
  });
  writeFileSync(`${file}.new`, `${lines.join('\n')}\n`);
  renameSync(`${file}.new`, file);
}

export function sshArguments(name: AnyHostName, user = 'root'): readonly string[] {
  const options = [
    'IdentitiesOnly=yes',
    'StrictHostKeyChecking=yes',
    `UserKnownHostsFile=${knownHostsFile(name)}`,
    'BatchMode=yes',
    // OpenSSH would choose a post-quantum key exchange, which costs ten times as much.
    'KexAlgorithms=curve25519-sha256',
  ];
  const port = String(getHost(name).port);
  return ['-F', 'none', '-i', keyPath, '-p', port, ...options.flatMap((text) => ['-o', text]), `${user}@127.0.0.1`];
}
