import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Gathering } from './context.ts';
import type { BundleFile } from './store.ts';

type Listed = Omit<BundleFile, 'urls'>;

/**
 * Afterwards the store has the index of a repository and the lists that it names, and `check` finds them good. An index for which that
 * fails is forgotten: its sources may have gone on to a later one meanwhile, which the next run will see.
 */
export async function fetchLists(
  { store, sources }: Gathering,
  index: string,
  listsIn: (text: string) => readonly Listed[],
  check?: () => Promise<void>,
): Promise<void> {
  const fetch = (listed: Listed): Promise<void> => store.fetch({ ...listed, urls: sources.urlsOf(listed.path) });
  await fetch({ path: index });
  const lists = listsIn(readFileSync(join(store.folder, index), 'utf8'));
  try {
    for (const list of lists) await fetch(list);
    await check?.();
  } catch (error) {
    // With it goes what belongs to it and to no other, such as its signature.
    const unsure = lists.filter(({ sha256 }) => sha256 === undefined);
    for (const { path } of [{ path: index }, ...unsure]) rmSync(join(store.folder, path), { force: true });
    throw error;
  }
}
