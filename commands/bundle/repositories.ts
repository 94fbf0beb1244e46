import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { refused } from '../../lib/core/errors.ts';
import { hashFile } from '../../lib/local/hash-file.ts';
import { runLocal } from '../../lib/local/local-shell.ts';
import { fetchScript } from '../../lib/resources/files/fetch.ts';
import type { RepositoryKey } from '../../lib/resources/needs.ts';
import {
  describeExpiry,
  isExtension,
  isRenewalDue,
  listFingerprints,
  unknownFingerprints,
} from '../../lib/resources/packages/key-expiry.ts';
import { readKeys } from '../../lib/resources/packages/openpgp.ts';
import { withoutProgress } from '../../lib/resources/transfers/retry.ts';
import { lines, sh } from '../../lib/script/sh.ts';
import { type BundleContext, toBundleFile } from './context.ts';
import { type BundleFile, createScratchDir, type Store } from './store.ts';

export interface BundledRepository {
  /** The repository's directory in the bundle. */
  readonly path: string;
  /** The file with its signing keys. */
  readonly signedBy: string;
}

/** Assigns a bundle path to each distinct repository that roles declare, and fetches its key. */
export async function prepareRepositories<Repository extends { readonly key: RepositoryKey }>(
  context: BundleContext,
  repositories: readonly Repository[],
  getUrl: (repository: Repository) => string,
): Promise<readonly (Repository & BundledRepository)[]> {
  const byPath = new Map<string, Repository & BundledRepository>();
  for (const repository of repositories) {
    const path = toBundleFile([getUrl(repository)], context.sources).path.replace(/\/$/, '');
    if (byPath.has(path)) continue;
    // apt accepts an armored key only in a file that ends in .asc.
    const signedBy = join(context.store.workDir, `${path.replaceAll('/', '_')}.asc`);
    await writeKeyFile(context, signedBy, repository.key);
    byPath.set(path, { ...repository, path, signedBy });
  }
  return [...byPath.values()];
}

async function writeKeyFile({ store, sources }: BundleContext, target: string, key: RepositoryKey): Promise<void> {
  if ('text' in key) return writeFileSync(target, key.text);
  const file = toBundleFile([key.url], sources);
  await store.fetch({ ...file, sha256: key.sha256 });
  if (key.sha256 === undefined) await renewKey(store, file, sources.keyFallbacksOf?.(file.path) ?? []);
  copyFileSync(join(store.folder, file.path), target);
}

/**
 * Replaces a bundled key that expires soon with the first extended copy from a source, and reports the result.
 * A fallback that is missing or has another fingerprint is ignored.
 * @throws Refused if a source has a key with a different fingerprint; the bundled key is kept
 */
async function renewKey(store: Store, { path, urls }: BundleFile, fallbacks: readonly string[]): Promise<void> {
  const now = Date.now() / 1000;
  const file = join(store.folder, path);
  const current = readKeys(readFileSync(file));
  if (!isRenewalDue(current, now)) return;

  const candidate = join(createScratchDir(store, 'key'), 'candidate');
  const status = `${path}: the key ${describeExpiry(current, now)}`;
  for (const url of new Set([...urls, ...fallbacks])) {
    const isFallback = !urls.includes(url);
    const fetch = fetchScript({ urls: [url], sha256: false, hasFallback: true });
    const { code, stderr } = await runLocal(lines(sh`part=${candidate}`, fetch));
    if (code !== 0) {
      if (!isFallback) store.warn(`${path}: ${withoutProgress(stderr).replaceAll('\n', '; ')}`);
      continue;
    }

    const offered = readKeys(readFileSync(candidate));
    const unknown = unknownFingerprints(current, offered);
    if (unknown.length > 0 && !isFallback) {
      throw refused(`${status}, and the key at ${url} has another fingerprint; the bundle's key was kept`, {
        said: `in the bundle: ${listFingerprints(current).join(', ')}\noffered:       ${unknown.join(', ')}`,
        fix: `check the offered fingerprint with the publisher. If it is correct, create the bundle in a new folder; otherwise correct the key's URL`,
      });
    }

    if (isExtension(current, offered, now)) {
      store.put(path, candidate, await hashFile(candidate));
      store.warn(`${status}; renewed from ${url}, it now ${describeExpiry(offered, now)}`);
      return;
    }
  }

  store.warn(`${status}, and no source has an extended copy`);
}

type IndexedFile = Omit<BundleFile, 'urls'>;

/**
 * Fetches a repository's top-level index and the files that it lists, then runs `verify`. On failure the index is
 * deleted, because the sources may have moved on to a newer one, which the next run will fetch.
 */
export async function fetchMetadata(
  { store, sources }: BundleContext,
  index: string,
  parseIndex: (text: string) => readonly IndexedFile[],
  verify?: () => Promise<void>,
): Promise<void> {
  const fetch = (file: IndexedFile): Promise<void> => store.fetch({ ...file, urls: sources.urlsOf(file.path) });
  await fetch({ path: index });
  const files = parseIndex(readFileSync(join(store.folder, index), 'utf8'));
  try {
    for (const file of files) await fetch(file);
    await verify?.();
  } catch (error) {
    // Files without a checksum, such as the signature, are valid only with this index.
    const unpinned = files.filter(({ sha256 }) => sha256 === undefined);
    for (const { path } of [{ path: index }, ...unpinned]) rmSync(join(store.folder, path), { force: true });
    throw error;
  }
}
