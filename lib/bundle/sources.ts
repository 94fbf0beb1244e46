import { badInput } from '../core/errors.ts';
import type { BundleFile } from './store.ts';

/** Where things lie in a bundle, and who else has them. */
export interface Sources {
  /** `-e` with which the hosts would take all they can from a bundle */
  readonly override: string;
  /** where the file of an address lies; undefined = no mirror has such addresses */
  readonly pathOf: (url: string) => string | undefined;
  /** who has the file at this path, in the order to ask */
  readonly urlsOf: (path: string) => readonly string[];
  /** what an image is called where it may come from, in the order to ask */
  readonly namesOf: (ref: string) => readonly string[];
}

/** The file of these addresses as one of the bundle. @throws BadInput when no mirror has such an address */
export function wantedAt(urls: readonly string[], { pathOf, urlsOf }: Sources): BundleFile {
  const path = urls.map(pathOf).find((each) => each !== undefined);
  if (path !== undefined) return { path, urls: urlsOf(path) };
  throw badInput(`${urls.join(', ')}: hosts would ask there, whatever mirror they have`, {
    fix: 'keep that file beside the inventory, and name it in the vars instead of its address',
  });
}
