import pLimit from 'p-limit';
import { maxDownloads } from '../../kube/curl.ts';
import { badInput } from '../../lib/core/errors.ts';
import type { PinSource } from '../../lib/core/pins.ts';
import type { Secret } from '../../lib/core/secret.ts';
import type { Arch } from '../../lib/resources/facts/facts.ts';
import type { NeededPackage, Needs } from '../../lib/resources/needs.ts';
import type { Script } from '../../lib/script/sh.ts';
import type { NetworkSettings } from '../lock/http.ts';
import type { BundleFile, Store } from './store.ts';

/** Maps between upstream URLs and paths in a bundle. */
export interface Sources {
  /** The `-e` argument that makes hosts download everything they can from a bundle. */
  readonly override: string;
  /** Returns a URL's path in the bundle, or undefined if no mirror covers the URL. */
  readonly pathOf: (url: string) => string | undefined;
  /** Returns the URLs to download a path from, in order of preference. */
  readonly urlsOf: (path: string) => readonly string[];
  /** Returns other URLs that may have an extended copy of the key at this path. They need not exist. */
  readonly keyFallbacksOf?: (path: string) => readonly string[];
  /** Returns the references to pull an image from, in order of preference. */
  readonly namesOf: (ref: string) => readonly string[];
  /** Returns the sources of pinned content, in order of preference. Default: only upstream. */
  readonly mirrorsOf?: (upstream: PinSource) => readonly PinSource[];
  /** Returns what the vars say about a registry, given as `HOST[:PORT]`. */
  readonly registryOf?: ((registry: string) => RegistryAccess | undefined) | undefined;
  readonly network?: NetworkSettings;
  /** The version of Kubernetes for which charts are rendered. */
  readonly kubernetes?: string | undefined;
  readonly extraImages?: readonly string[];
  /** Globs of the images to leave out. */
  readonly skippedImages?: readonly string[];
}

interface RegistryAccess {
  readonly login?: { readonly user: string; readonly password: Secret<string> } | undefined;
  /** The registry has no TLS, or its certificate is not verified. */
  readonly isInsecure?: boolean;
}

/** The inputs for bundling one system. */
export interface BundleContext {
  readonly store: Store;
  readonly sources: Sources;
  readonly needs: readonly Needs[];
}

/** Packages from the roles' repositories for the architecture of this machine, so that their binaries can run here. */
export interface NativePackages {
  readonly find: (neededPackage: NeededPackage) => Promise<BundleFile | undefined>;
  /** Returns a script that prints the package's files as a tar stream. */
  readonly unpack: (file: string) => Script;
}

export const nativeArch = (): Arch => (process.arch === 'arm64' ? 'arm64' : 'amd64');

export const listPackages = ({ needs }: BundleContext): readonly NeededPackage[] =>
  needs.flatMap(({ packages }) => packages ?? []);

/** Finds the bundle path and sources for a file's URLs. @throws BadInput if no mirror covers any of them */
export function toBundleFile(urls: readonly string[], { pathOf, urlsOf }: Sources): BundleFile {
  const path = urls.map(pathOf).find((candidate) => candidate !== undefined);
  if (path !== undefined) return { path, urls: urlsOf(path) };
  throw badInput(`${urls.join(', ')} cannot be bundled: hosts would download it directly, whatever the mirror`, {
    fix: 'get its URLs from pinFile (konverge/cluster), or store the file in the project',
  });
}

export async function fetchAll(store: Store, files: readonly BundleFile[]): Promise<void> {
  const unique = new Map(files.map((file) => [file.path, file]));
  const limit = pLimit(maxDownloads);
  await Promise.all([...unique.values()].map((file) => limit(() => store.fetch(file))));
}
