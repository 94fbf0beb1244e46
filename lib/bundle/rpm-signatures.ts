import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandFailed } from '../core/errors.ts';
import { sh } from '../script/sh.ts';
import type { Gathering } from './context.ts';
import { shell } from './local-shell.ts';
import { type BundleFile, type Store, scratch } from './store.ts';

/** A key that is known by its fingerprint, whoever has it. */
export interface KnownKey {
  readonly path: string;
  readonly fingerprint: string;
}

/** Afterwards the store has it. @returns its file */
export async function fetchKey({ store, sources }: Gathering, { path, fingerprint }: KnownKey): Promise<string> {
  await store.fetch({ path, urls: sources.urlsOf(path) });
  const file = join(store.folder, path);
  const { stdout } = await shell(sh`gpg --batch --homedir ${store.unfinished} --with-colons --show-keys ${file}`);
  const found = [...stdout.matchAll(/^pub:.*\nfpr:+([0-9A-F]+):/gm)].map(([, each]) => each);
  if (found.length === 1 && found[0] === fingerprint) return file;
  rmSync(file);
  throw commandFailed(`${path} is not the key ${fingerprint}`, {
    said: found.join('\n'),
    fix: 'see who answers there: the first of its sources had another file',
  });
}

/** @throws CommandFailed unless the key in this file has signed the other one */
export async function checkSignature(
  store: Store,
  { path, signature, signedBy }: { readonly path: string; readonly signature: string; readonly signedBy: string },
): Promise<void> {
  const home = scratch(store, 'gpg');
  // Public keys need no agent, and one that gpg starts and cannot reach would pass for a bad signature.
  const { code, stderr } = await shell(sh`
gpg --batch --quiet --no-autostart --homedir ${home} --import ${signedBy} &&
gpg --batch --quiet --no-autostart --homedir ${home} --verify ${join(store.folder, signature)} ${join(store.folder, path)}`);
  if (code === 0) return;
  throw commandFailed(`${path}: its signature is not good`, {
    said: stderr,
    fix: 'run the same command again: who has it may have changed it meanwhile',
  });
}

/** As hosts will, before they install anything. @throws CommandFailed naming what they would refuse */
export async function checkSignatures(
  store: Store,
  packages: readonly BundleFile[],
  keys: ReadonlySet<string>,
): Promise<void> {
  const home = scratch(store, 'rpm');
  writeFileSync(join(home, 'packages'), packages.map(({ path }) => `${join(store.folder, path)}\n`).join(''));
  const { code, stdout, stderr } = await shell(sh`
rpmkeys --dbpath ${home} --import ${[...keys]} &&
xargs -d '\n' -a ${join(home, 'packages')} rpmkeys --dbpath ${home} --define '_pkgverify_level signature' --checksig`);
  if (code === 0) return;
  const refused = stdout.split('\n').filter((line) => line.endsWith('NOT OK'));
  throw commandFailed('packages are not signed by the key of their repository: hosts would refuse them', {
    said: [...refused, stderr].join('\n'),
    fix: 'who has that repository has another one than its maker: delete its folder in the bundle, name another mirror, and run again',
  });
}
