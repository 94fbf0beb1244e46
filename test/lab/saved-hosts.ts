import { mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { $ } from 'zx/core';
import { waitForSsh } from './boot.ts';
import { createHost, disksOf, initializeHost, removeHost, startHost, stopHost } from './containers.ts';
import { hostKeyFiles, installHostKey } from './identity.ts';
import { bootLog, type ContainerName } from './layout.ts';

/** Copies the disks and host keys of stopped hosts to a directory, and recreates the hosts from it. */

/** Keeps the device files and extended attributes with which overlayfs marks deleted files. */
async function copyContents(from: string, to: string): Promise<void> {
  await $({ quiet: true })`cp --archive --reflink=auto --no-target-directory ${from} ${to}`;
}

/** Powers the hosts off and saves them. The directory appears when it is complete. */
export async function saveHosts(names: readonly ContainerName[], directory: string): Promise<void> {
  // All at once, so that no node records the loss of another.
  await Promise.all(names.map(stopHost));
  const partial = `${directory}.part`;
  rmSync(partial, { recursive: true, force: true });
  for (const name of names) {
    const folder = join(partial, name);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const disks = await disksOf(name);
    // Tests count reboots from the one boot of a new host.
    rmSync(join(disks.root, bootLog));
    await Promise.all(Object.entries(disks).map(([disk, path]) => copyContents(path, join(folder, disk))));
    await $({ quiet: true })`cp --preserve ${hostKeyFiles(name)} ${folder}`;
  }
  rmSync(directory, { recursive: true, force: true });
  renameSync(partial, directory);
}

/** Replaces the hosts with the saved ones, and leaves them off. Their addresses are those of new hosts. */
export async function loadHosts(names: readonly ContainerName[], directory: string): Promise<void> {
  for (const name of names) await removeHost(name);
  for (const name of names) {
    const folder = join(directory, name);
    await createHost(name, async () => {
      const { root, ...volumes } = await disksOf(name);
      // An overlay must not be written to from below while it is mounted.
      await copyContents(join(folder, 'root'), root);
      await initializeHost(name);
      await Promise.all(Object.entries(volumes).map(([disk, path]) => copyContents(join(folder, disk), path)));
      installHostKey(name, folder);
    });
  }
}

export async function powerOn(names: readonly ContainerName[]): Promise<void> {
  for (const name of names) await startHost(name);
  for (const name of names) await waitForSsh(name);
}
