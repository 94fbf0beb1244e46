import pLimit from 'p-limit';
import type { Arch } from '../resources/facts/facts.ts';
import type { NeededPackage, Needs } from '../resources/needs.ts';
import type { Script } from '../script/sh.ts';
import type { Sources } from './sources.ts';
import type { BundleFile, Store } from './store.ts';

/** What is gathered for the hosts of one system, from whom, and where. */
export interface Gathering {
  readonly store: Store;
  readonly sources: Sources;
  readonly needs: readonly Needs[];
}

/** Packages of the roles' own repositories, made for this machine itself. */
export interface Here {
  readonly find: (wanted: NeededPackage) => Promise<BundleFile | undefined>;
  /** prints the files of a package as tar(1) reads them */
  readonly unpack: (file: string) => Script;
}

export const archHere = (): Arch => (process.arch === 'arm64' ? 'arm64' : 'amd64');

export const packagesIn = ({ needs }: Pick<Gathering, 'needs'>): readonly NeededPackage[] =>
  needs.flatMap(({ packages }) => packages ?? []);

// Small files come as quickly as their sources answer; more at once is no kindness to these.
const atOnce = 4;

export async function fetchAll(store: Store, wanted: readonly BundleFile[]): Promise<void> {
  const unique = new Map(wanted.map((each) => [each.path, each]));
  const limit = pLimit(atOnce);
  await Promise.all([...unique.values()].map((each) => limit(() => store.fetch(each))));
}
