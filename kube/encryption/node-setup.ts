// What the kubeadm roles do for the encryption of Secrets.

import { type Context, type HostHandle, refused } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import {
  encryptionFile,
  findEncryptionPath,
  formatConfig,
  generateKey,
  hasEncryptionFlags,
  identity,
} from './config.ts';
import { assertNoOtherConfig } from './nodes.ts';
import { encryptionStateProbe, keyFile, keyFileKind, keyFileProbe } from './state.ts';

type Settings = Pick<ClusterSettings, 'apiServer'>;

/** Generates the key of a new cluster. An init that `isResumed` keeps its key, or may have stored Secrets without one. */
export async function createFirstKey(context: Context, { apiServer }: Settings, isResumed: boolean): Promise<void> {
  if (!hasEncryptionFlags(apiServer.extraArgs)) return;
  if (isResumed && (await context.read(encryptionStateProbe())).file !== undefined) return;
  const key = generateKey([]);
  const content = formatConfig({ providers: isResumed ? [key[0], identity] : [key[0]], keys: new Map([key]) });
  await context.ensure(keyFile('create', 'generate the key that encrypts Secrets', content));
}

/** Copies the keys to a joining control-plane node, whatever the vars say: kubeadm takes the flags from the cluster. */
export async function copyKeys(context: Context, via: HostHandle, { apiServer }: Settings): Promise<void> {
  const change = 'copy the keys that encrypt Secrets';
  const { file } = await via.read(encryptionStateProbe());
  const content = file && (await via.read(keyFileProbe));
  if (content !== undefined) await context.ensure(keyFile('copy', change, content));
  else if (context.check && hasEncryptionFlags(apiServer.extraArgs))
    await context.ensure(planned(keyFileKind, 'copy', [{ path: change }]));
}

/**
 * Checks a change to the API server's manifest. `decrypts` tells `--check` that the run has decrypted the Secrets by now.
 * @throws Refused if the API server would lack the keys of the stored Secrets
 */
export async function assertSafeEncryptionChange(
  context: Context,
  manifests: { readonly current: string; readonly desired: string } | undefined,
  decrypts: boolean,
): Promise<void> {
  const { current = '', desired = '' } = manifests ?? {};
  const [from, to] = [findEncryptionPath(current), findEncryptionPath(desired)];
  if (desired === '' || (from === encryptionFile) === (to === encryptionFile)) return;
  const { file } = await context.read(encryptionStateProbe());
  if (to === encryptionFile) {
    assertNoOtherConfig(context.host.name, from);
    if (file !== undefined || context.check) return;
    throw refused(`the encryption keys are missing: ${encryptionFile}`, {
      fix: 'run npx konverge site without --tags; a playbook of your own needs the role secrets-encryption',
    });
  }
  if (file?.providers.join() === identity || (context.check && decrypts)) return;
  throw refused('the Secrets in etcd are encrypted, and the API server would lose their keys', {
    fix: decrypts
      ? 'run npx konverge site without --tags, which decrypts them first'
      : 'set security.encryption: true to keep them encrypted, or false to decrypt them',
  });
}
