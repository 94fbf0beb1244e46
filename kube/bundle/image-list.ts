import { KonvergeError } from '../../lib/core/errors.ts';
import { globMatcher } from '../../lib/core/glob.ts';
import { imageName } from '../../lib/resources/image.ts';
import type { Network } from '../lock/http.ts';
import type { Sources } from './context.ts';
import { fetchImage } from './images.ts';
import type { Store } from './store.ts';
import type { FoundImage } from './workload-images.ts';

/** Adds the operator's images, removes the skipped ones, and returns each image once, sorted. */
export function selectImages(
  found: readonly FoundImage[],
  { extraImages = [], skippedImages = [] }: Pick<Sources, 'extraImages' | 'skippedImages'>,
): readonly FoundImage[] {
  const skipped = skippedImages.map((glob) => globMatcher(glob));
  const all = [
    ...found.filter(({ ref }) => !skipped.some((matches) => matches(ref))),
    ...extraImages.map((ref) => ({ ref: imageName(ref), isCertain: true })),
  ];
  const certain = new Set(all.filter(({ isCertain }) => isCertain).map(({ ref }) => ref));
  return [...new Set(all.map(({ ref }) => ref))].toSorted().map((ref) => ({ ref, isCertain: certain.has(ref) }));
}

/** @throws CommandFailed if an image that is certainly needed cannot be pulled. Any other only causes a warning. */
export async function fetchImages(
  store: Store,
  images: readonly FoundImage[],
  {
    sources,
    archs,
    network,
  }: { readonly sources: Sources; readonly archs: readonly string[]; readonly network: Network },
): Promise<void> {
  for (const { ref, isCertain } of images) {
    const access = { exports: network.exports, registryOf: sources.registryOf };
    await fetchImage(store, { ref, names: sources.namesOf(ref), archs, access }).catch((error: unknown) => {
      if (isCertain || !(error instanceof KonvergeError)) throw error;
      store.warn(`${ref} may be an image that an add-on starts, but it cannot be pulled and is not in the bundle`);
    });
  }
}
