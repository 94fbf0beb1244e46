import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandFailed } from '../../lib/core/errors.ts';
import { runLocal } from '../../lib/local/local-shell.ts';
import { sh } from '../../lib/script/sh.ts';
import type { BundleContext } from './context.ts';
import { type BundleFile, createScratchDir, type Store } from './store.ts';

/** A key that is trusted by its fingerprint, regardless of its source. */
export interface PinnedKey {
  readonly path: string;
  readonly fingerprint: string;
}

/** Fetches a key, verifies its fingerprint and returns its file. */
export async function fetchKey({ store, sources }: BundleContext, { path, fingerprint }: PinnedKey): Promise<string> {
  await store.fetch({ path, urls: sources.urlsOf(path) });
  const file = join(store.folder, path);
  const { stdout } = await runLocal(sh`gpg --batch --homedir ${store.workDir} --with-colons --show-keys ${file}`);
  const fingerprints = [...stdout.matchAll(/^pub:.*\nfpr:+([0-9A-F]+):/gm)].map(([, hex]) => hex);
  if (fingerprints.length === 1 && fingerprints[0] === fingerprint) return file;
  rmSync(file);
  throw commandFailed(`${path} is not the key ${fingerprint}`, {
    said: fingerprints.join('\n'),
    fix: 'check the first mirror for this path: it serves a different key',
  });
}

/** @throws CommandFailed unless `signature` is a valid signature of `path` by the key in `signedBy` */
export async function verifyDetachedSignature(
  store: Store,
  { path, signature, signedBy }: { readonly path: string; readonly signature: string; readonly signedBy: string },
): Promise<void> {
  const home = createScratchDir(store, 'gpg');
  // Public keys need no agent, and a failure to reach one would look like a bad signature.
  const { code, stderr } = await runLocal(sh`
gpg --batch --quiet --no-autostart --homedir ${home} --import ${signedBy} &&
gpg --batch --quiet --no-autostart --homedir ${home} --verify ${join(store.folder, signature)} ${join(store.folder, path)}`);
  if (code === 0) return;
  throw commandFailed(`${path}: invalid signature`, {
    said: stderr,
    fix: 'run the same command again; the mirror may have been updating',
  });
}

/** Verifies packages as the hosts will before installing them. @throws CommandFailed listing the rejected packages */
export async function verifyPackageSignatures(
  store: Store,
  packages: readonly BundleFile[],
  keys: ReadonlySet<string>,
): Promise<void> {
  const home = createScratchDir(store, 'rpm');
  writeFileSync(join(home, 'packages'), packages.map(({ path }) => `${join(store.folder, path)}\n`).join(''));
  const { code, stdout, stderr } = await runLocal(sh`
rpmkeys --dbpath ${home} --import ${[...keys]} &&
xargs -d '\n' -a ${join(home, 'packages')} rpmkeys --dbpath ${home} --define '_pkgverify_level signature' --checksig`);
  if (code === 0) return;
  const rejected = stdout.split('\n').filter((line) => line.endsWith('NOT OK'));
  throw commandFailed('packages are not signed by the repository key, so hosts would reject them', {
    said: [...rejected, stderr].join('\n'),
    fix: 'the mirror differs from upstream: delete that repository from the bundle, choose another mirror, and run the command again',
  });
}
