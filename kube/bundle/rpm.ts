import { commandFailed } from '../../lib/core/errors.ts';
import { unameMachines } from '../../lib/resources/facts/arch.ts';
import type { Arch } from '../../lib/resources/facts/facts.ts';
import type { NeededPackage } from '../../lib/resources/needs.ts';
import { isSha256 } from '../../lib/schema/fields.ts';
import { sh } from '../../lib/script/sh.ts';
import { type BundleContext, fetchAll, listPackages, type NativePackages, nativeArch } from './context.ts';
import { resolveWithDnf } from './dnf.ts';
import { type BundledRepository, fetchMetadata, prepareRepositories } from './repositories.ts';
import { parseRepomd } from './rpm-index.ts';
import { fetchKey, type PinnedKey, verifyDetachedSignature, verifyPackageSignatures } from './rpm-signatures.ts';
import { type BundleFile, createScratchDir } from './store.ts';

/** One release of a RHEL-family distribution on one architecture. */
export interface RpmSystem {
  readonly family: 'rhel';
  readonly arch: Arch;
  /** The module platform, such as `el9`. */
  readonly platform: string;
  /** The bundle paths of the distribution's repositories. */
  readonly repositories: readonly string[];
  /** The key that signs their metadata and packages. */
  readonly key: PinnedKey;
  /**
   * Packages that every installation has, possibly in older versions. They are bundled too, because they can trigger
   * conditional dependencies, and new packages may require newer versions of them.
   */
  readonly installed: readonly string[];
}

interface RpmRepository extends BundledRepository {
  /** The metadata has a detached signature. */
  readonly repoGpgcheck?: boolean;
  readonly exclude?: readonly string[];
}

/**
 * Fetches the repositories' metadata, the needed packages and all their dependencies, assuming that nothing is
 * installed. dnf resolves the packages from the same metadata that the hosts will see, and rpm verifies their signatures.
 */
export async function fetchRpmPackages(system: RpmSystem, context: BundleContext): Promise<NativePackages> {
  const { store, needs } = context;
  const signedBy = await fetchKey(context, system.key);
  const base = system.repositories.map((path) => ({ path, signedBy, repoGpgcheck: true }));
  const declared = needs.flatMap(({ repository }) => repository?.rpm ?? []);
  const thirdParty = await prepareRepositories(context, declared, ({ baseurl }) => baseurl);
  const repositories = [...base, ...thirdParty];
  for (const repository of repositories) await fetchRepodata(context, repository);
  const names = [...system.installed, ...listPackages(context).map(packageSpec)];
  const files = await resolveFiles(context, system, { repositories, names });
  await fetchAll(store, files);
  await verifyPackageSignatures(store, files, new Set(repositories.map((repository) => repository.signedBy)));
  return {
    async find(needed) {
      const query = { repositories: thirdParty, names: [packageSpec(needed)], noDependencies: true };
      const [file] = await resolveFiles(context, { ...system, arch: nativeArch() }, query);
      return file;
    },
    unpack: (file) => sh`rpm2archive - <${file} | gzip -d`,
  };
}

const packageSpec = ({ name, version }: NeededPackage): string => (version === undefined ? name : `${name}-${version}`);

function fetchRepodata(context: BundleContext, { path, signedBy, repoGpgcheck = false }: RpmRepository): Promise<void> {
  const index = `${path}/repodata/repomd.xml`;
  const listFiles = (text: string) => parseRepomd(text).map((file) => ({ ...file, path: `${path}/${file.path}` }));
  if (!repoGpgcheck) return fetchMetadata(context, index, listFiles);
  const signature = `${index}.asc`;
  return fetchMetadata(
    context,
    index,
    (text) => [{ path: signature }, ...listFiles(text)],
    () => verifyDetachedSignature(context.store, { path: index, signature, signedBy }),
  );
}

interface PackageQuery {
  readonly repositories: readonly RpmRepository[];
  readonly names: readonly string[];
  readonly noDependencies?: boolean;
}

async function resolveFiles(
  { store, sources }: BundleContext,
  { arch, platform }: RpmSystem,
  { repositories, names, noDependencies = false }: PackageQuery,
): Promise<readonly BundleFile[]> {
  const { code, stdout, stderr } = await resolveWithDnf({
    // A fresh directory, because dnf would trust an earlier run's metadata for two days.
    home: createScratchDir(store, `dnf-${arch}`),
    machine: unameMachines[arch],
    platform,
    packages: names,
    noDependencies,
    repositories: repositories.map(({ path, exclude = [] }) => ({
      repoid: repositoryId(path),
      baseurl: [`file://${encodeURI(store.folder)}/${path}`],
      excludepkgs: exclude,
    })),
  });
  if (code !== 0) {
    throw commandFailed('dnf cannot resolve the packages for the bundle', {
      ran: `dnf install ${names.join(' ')}`,
      said: stderr,
      fix: 'for a missing package, check its name and version in group_vars',
    });
  }
  const folders = new Map(repositories.map(({ path }) => [repositoryId(path), path]));
  return [...stdout.matchAll(/^([0-9a-f]+) (\S+) (.+)$/gm)].map(([, checksum = '', id = '', location]) => {
    const path = `${folders.get(id)}/${location}`;
    // The store supports only SHA-256. rpm verifies the package in any case.
    return { path, sha256: isSha256(checksum) ? checksum : undefined, urls: sources.urlsOf(path) };
  });
}

/** Builds the repository id, which dnf prints in its messages. */
const repositoryId = (path: string): string => path.replace(/[^\w.-]/g, ':');
