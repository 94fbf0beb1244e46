import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RepositoryKey } from '../resources/needs.ts';
import type { Gathering } from './context.ts';
import { renewKey } from './key-renewal.ts';
import { wantedAt } from './sources.ts';

/** Where a repository lies in the bundle, and the file with the keys that it is trusted by. */
export interface Place {
  readonly path: string;
  readonly signedBy: string;
}

/** The repositories beside the distribution's own that roles have packages from, each once. */
export async function placesOf<Repository extends { readonly key: RepositoryKey }>(
  gathering: Gathering,
  repositories: readonly Repository[],
  addressOf: (repository: Repository) => string,
): Promise<readonly (Repository & Place)[]> {
  const places = new Map<string, Repository & Place>();
  for (const repository of repositories) {
    const path = wantedAt([addressOf(repository)], gathering.sources).path.replace(/\/$/, '');
    if (places.has(path)) continue;
    const signedBy = await keyFile(gathering, `${path.replaceAll('/', '_')}.asc`, repository.key);
    places.set(path, { ...repository, path, signedBy });
  }
  return [...places.values()];
}

/** apt takes an armored key only by the name of .asc. */
async function keyFile({ store, sources }: Gathering, name: string, key: RepositoryKey): Promise<string> {
  const at = join(store.unfinished, name);
  if ('text' in key) writeFileSync(at, key.text);
  else {
    const wanted = wantedAt([key.url], sources);
    await store.fetch({ ...wanted, sha256: key.sha256 });
    if (key.sha256 === undefined) await renewKey(store, wanted);
    copyFileSync(join(store.folder, wanted.path), at);
  }
  return at;
}
