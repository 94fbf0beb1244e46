import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { commandFailed, type KonvergeError } from '../../lib/core/errors.ts';
import { runLocal } from '../../lib/local/local-shell.ts';
import type { Arch } from '../../lib/resources/facts/facts.ts';
import type { NeededPackage } from '../../lib/resources/needs.ts';
import { describeExpiry, expiredKeyFix, latestExpiry } from '../../lib/resources/packages/key-expiry.ts';
import { readKeys } from '../../lib/resources/packages/openpgp.ts';
import { sh } from '../../lib/script/sh.ts';
import { type BundleContext, fetchAll, listPackages, type NativePackages, nativeArch } from './context.ts';
import { type BundledRepository, fetchMetadata, prepareRepositories } from './repositories.ts';
import type { BundleFile, Store } from './store.ts';

/** One Debian release on one architecture. */
export interface DebianSystem {
  readonly family: 'debian';
  readonly arch: Arch;
  /** The distribution's archives. */
  readonly archives: readonly DebianArchive[];
}

/**
 * Fetches the archives' signed indexes, the needed packages and all their dependencies, assuming that nothing is
 * installed. apt resolves the packages and verifies the signatures, using the same indexes that the hosts will see.
 */
export async function fetchDebianPackages(
  { arch, archives }: DebianSystem,
  context: BundleContext,
): Promise<NativePackages> {
  const { store, needs } = context;
  const declared = needs.flatMap(({ repository }) => repository?.deb ?? []);
  const prepared = await prepareRepositories(context, declared, ({ uri }) => uri);
  for (const repository of prepared) rejectExpiredKey(repository);
  const repositories = prepared.map(({ suite, components = [], ...repository }) => ({
    ...repository,
    suites: [suite],
    components,
  }));
  const allArchives = [...archives, ...repositories];
  for (const archive of allArchives) await fetchIndexes(context, archive, arch);
  const installArgs = ['install', '--yes', '--no-install-recommends', ...listPackages(context).map(packageSpec)];
  await fetchAll(store, await resolveFiles(context, writeAptConfig(store, arch, allArchives), installArgs));
  return {
    async find(needed) {
      const config = writeAptConfig(store, nativeArch(), repositories);
      const [file] = await resolveFiles(context, config, ['download', packageSpec(needed)]);
      return file;
    },
    unpack: (file) => sh`dpkg-deb --fsys-tarfile ${file}`,
  };
}

/** apt 3 accepts a signature from before its key expired, but older versions and `packageRepo` on the hosts do not. */
function rejectExpiredKey({ path, signedBy }: BundledRepository): void {
  const keys = readKeys(readFileSync(signedBy));
  const now = Date.now() / 1000;
  if (latestExpiry(keys) <= now) throw expiredKeyError(`${path}: the key ${describeExpiry(keys, now)}`);
}

const expiredKeyError = (said: string): KonvergeError =>
  commandFailed('the key of a repository has expired, and no source has an extended copy', {
    said,
    fix: expiredKeyFix,
  });

const packageSpec = ({ name, version }: NeededPackage): string =>
  version === undefined ? name : `${name}=${version}-*`;

async function fetchIndexes(
  context: BundleContext,
  { path, suites, components }: DebianArchive,
  arch: string,
): Promise<void> {
  for (const suite of suites) {
    const folder = releaseDir(path, suite);
    await fetchMetadata(context, `${folder}/InRelease`, (text) =>
      parsePackageIndexes(text, arch, components).map(({ name, sha256 }) => ({ path: `${folder}/${name}`, sha256 })),
    );
  }
}

/** Returns the files that apt-get(8) would download for these arguments. */
async function resolveFiles(
  { store, sources }: BundleContext,
  config: string,
  args: readonly string[],
): Promise<readonly BundleFile[]> {
  await runApt(config, ['update', '--error-on=any']);
  const files = parsePrintedUris(await runApt(config, [...args, '--print-uris']), store.folder);
  return [...files].map(([path, sha256]) => ({ path, sha256, urls: sources.urlsOf(path) }));
}

/** Writes an apt.conf(5) that isolates apt from this machine's state, and returns its path. */
function writeAptConfig({ folder, workDir }: Store, arch: string, archives: readonly DebianArchive[]): string {
  const home = join(workDir, `apt-${arch}`);
  for (const dir of ['state/lists/partial', 'cache/archives/partial', 'etc/apt.conf.d', 'etc/preferences.d']) {
    mkdirSync(join(home, dir), { recursive: true });
  }
  writeFileSync(join(home, 'status'), '');
  writeFileSync(join(home, 'etc/bundle.sources'), renderAptSources(folder, arch, archives));
  const settings = {
    'Dir::State': `${home}/state`,
    'Dir::State::status': `${home}/status`,
    'Dir::Cache': `${home}/cache`,
    'Dir::Etc': `${home}/etc`,
    'Dir::Etc::sourcelist': `${home}/etc/bundle.sources`,
    'Dir::Etc::sourceparts': '/dev/null',
    'APT::Architecture': arch,
    'APT::Architectures': arch,
    'APT::Sandbox::User': 'root',
    'Acquire::Languages': 'none',
    'Acquire::ForceHash': 'SHA256',
  };
  const config = join(home, 'apt.conf');
  const rows = Object.entries(settings).map(([name, value]) => `${name} "${value}";\n`);
  writeFileSync(config, rows.join(''));
  return config;
}

async function runApt(config: string, args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runLocal(sh`APT_CONFIG=${config} apt-get ${args}`);
  if (code === 0) return stdout;
  if (/EXPKEYSIG|Expired on/.test(stderr)) throw expiredKeyError(stderr);
  throw commandFailed('apt cannot resolve the packages for the bundle', {
    ran: `apt-get ${args.join(' ')}`,
    said: stderr,
    fix: 'for an invalid signature, update debian-archive-keyring on this machine; for a missing package, check its name and version in group_vars',
  });
}

/** A Debian archive: https://wiki.debian.org/DebianRepository/Format */
interface DebianArchive {
  /** Its directory in the bundle. */
  readonly path: string;
  /** Release names such as `bookworm`, or `/` for a flat repository. */
  readonly suites: readonly string[];
  /** Empty for a flat repository. */
  readonly components: readonly string[];
  /** The file with its signing keys. */
  readonly signedBy: string;
}

const releaseDir = (path: string, suite: string): string => (suite === '/' ? path : `${path}/dists/${suite}`);

/**
 * Returns the Packages indexes that apt fetches for a suite, with their checksums, from the text of its InRelease.
 * Like apt, it prefers xz to gz to no compression.
 */
export function parsePackageIndexes(
  release: string,
  arch: string,
  components: readonly string[],
): readonly { readonly name: string; readonly sha256: string }[] {
  const [, section = ''] = /^SHA256:\n((?: .*\n)+)/m.exec(release) ?? [];
  const checksums = new Map(
    [...section.matchAll(/^ ([0-9a-f]{64}) +\d+ (\S+)$/gm)].map(([, sha256 = '', name = '']) => [name, sha256]),
  );
  const indexes =
    components.length === 0 ? ['Packages'] : components.map((component) => `${component}/binary-${arch}/Packages`);
  return indexes.flatMap((index) => {
    const name = [`${index}.xz`, `${index}.gz`, index].find((file) => checksums.has(file));
    const sha256 = checksums.get(name ?? '');
    return name === undefined || sha256 === undefined ? [] : [{ name, sha256 }];
  });
}

/** Parses the output of apt-get(8) --print-uris for packages under `folder` into checksums by relative path. */
export function parsePrintedUris(text: string, folder: string): ReadonlyMap<string, string> {
  const matches = text.matchAll(/^'file:(\S+)' \S+ \d+ SHA256:([0-9a-f]{64})$/gm);
  return new Map([...matches].map(([, uri = '', sha256 = '']) => [relative(folder, decodeURIComponent(uri)), sha256]));
}

/** Renders sources.list(5) entries for archives under `folder`. */
const renderAptSources = (folder: string, arch: string, archives: readonly DebianArchive[]): string =>
  archives
    .map(({ path, suites, components, signedBy }) =>
      [
        'Types: deb',
        `URIs: file:${encodeURI(folder)}/${path}`,
        `Suites: ${suites.join(' ')}`,
        ...(components.length === 0 ? [] : [`Components: ${components.join(' ')}`]),
        `Architectures: ${arch}`,
        `Signed-By: ${signedBy}`,
        // The indexes date from when the bundle was created, and may have expired.
        'Check-Valid-Until: no',
        '',
      ].join('\n'),
    )
    .join('\n');
