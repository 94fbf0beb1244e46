import { existsSync } from 'node:fs';
import { join } from 'node:path';
import pLimit from 'p-limit';
import { commandFailed } from '../../lib/core/errors.ts';
import type { Pinned } from '../../lib/core/pin-recorder.ts';
import { pinnedPath } from '../../lib/core/pins.ts';
import { hashFile } from '../../lib/local/hash-file.ts';
import { fetchContent } from '../lock/content.ts';
import type { Network } from '../lock/network.ts';
import { maxDownloads, nativeArch, type Sources } from './context.ts';
import type { Store } from './store.ts';

export const pathOfPinned = ({ kind, sha256 }: Pinned): string => pinnedPath(kind, sha256);

/** Returns the release of Helm for this machine, which renders the charts as the hosts' Helm does. */
export const findNativeHelm = (pinned: readonly Pinned[]): Pinned | undefined =>
  pinned.find(({ kind, name }) => kind === 'releases' && /^helm-\d/.test(name) && name.endsWith(`/${nativeArch()}`));

/** Selects what a bundle stores by checksum. Of the releases, these are the ones that hosts download from `neededPaths`. */
export function selectPinned(pinned: readonly Pinned[], neededPaths: ReadonlySet<string>): readonly Pinned[] {
  const selected = pinned.filter((entry) => entry.kind !== 'releases' || neededPaths.has(pathOfPinned(entry)));
  return [...new Map(selected.map((entry) => [pathOfPinned(entry), entry])).values()];
}

/** Downloads each unless it is present and intact. @throws CommandFailed if no source has the pinned content */
export async function fetchPinned(
  store: Store,
  network: Network,
  pinned: readonly Pinned[],
  { mirrorsOf = (source) => [source] }: Sources,
): Promise<void> {
  await pLimit(maxDownloads).map(pinned, async (entry) => {
    const { name, sha256 } = entry;
    const path = pathOfPinned(entry);
    const file = join(store.folder, path);
    if (existsSync(file) && (await hashFile(file)) === sha256) return store.keep(path, sha256);
    const content = await fetchContent(network, entry.sources.flatMap(mirrorsOf), sha256);
    if (content.file === undefined) {
      throw commandFailed(`${name}: download failed from every source`, {
        said: content.failures.join('\n'),
        fix: 'run the same command again when a source is available; completed downloads are kept',
      });
    }
    if (content.sha256 === sha256) return store.put(path, content.file, sha256);
    throw commandFailed(`${name}: checksum mismatch: got ${content.sha256}, expected ${sha256}`, {
      fix: 'if upstream replaced it on purpose, run `npx konverge lock --update`, or correct its sha256 in the vars',
    });
  });
}
