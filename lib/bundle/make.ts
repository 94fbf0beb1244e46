import { join } from 'node:path';
import { bundleMetadataName } from '../core/stored-format.ts';
import type { Needs } from '../resources/needs.ts';
import { hashFile, writeLock } from './checksums.ts';
import { fetchAll } from './context.ts';
import { gatheredIn } from './gathered.ts';
import { fetchImage } from './images.ts';
import { writeMetadata } from './metadata.ts';
import { packagesOf, type System } from './packages.ts';
import { type Sources, wantedAt } from './sources.ts';
import { type Store, tidy } from './store.ts';

/** What the hosts of one system need. */
export interface SystemNeeds {
  readonly system: System;
  readonly needs: readonly Needs[];
}

/** Afterwards the folder is a bundle with all that is wished for, and locked. @throws CommandFailed; the next run goes on */
export async function makeBundle(store: Store, wishes: readonly SystemNeeds[], sources: Sources): Promise<void> {
  const files = wishes.flatMap(({ needs }) => needs.flatMap((each) => each.files ?? []));
  await fetchAll(
    store,
    files.map(({ urls, sha256 }) => ({ ...wantedAt(urls, sources), sha256 })),
  );
  const refs = new Set<string>();
  for (const { system, needs } of wishes) {
    const gathering = { store, sources, needs };
    const gathered = gatheredIn(gathering, await packagesOf(system, gathering));
    for (const { images } of needs) for (const ref of (await images?.(gathered)) ?? []) refs.add(ref);
  }
  const archs = [...new Set(wishes.map(({ system }) => system.arch))];
  for (const ref of [...refs].toSorted()) await fetchImage(store, { ref, names: sources.namesOf(ref), archs });
  const metadata = join(store.unfinished, bundleMetadataName);
  writeMetadata(metadata);
  store.put(bundleMetadataName, metadata, await hashFile(metadata));
  writeLock(store.folder, store.lock());
  tidy(store);
}
