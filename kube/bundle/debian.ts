import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandFailed } from '../../lib/core/errors.ts';
import { runLocal } from '../../lib/local/local-shell.ts';
import type { Arch } from '../../lib/resources/facts/facts.ts';
import type { NeededPackage } from '../../lib/resources/needs.ts';
import { expiredKeyFix } from '../../lib/resources/packages/key-expiry.ts';
import { sh } from '../../lib/script/sh.ts';
import { type BundleContext, fetchAll, listPackages, type NativePackages, nativeArch } from './context.ts';
import {
  type DebianArchive,
  parsePackageIndexes,
  parsePrintedUris,
  releaseDir,
  renderAptSources,
} from './debian-index.ts';
import { fetchMetadata, prepareRepositories } from './repositories.ts';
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
  if (/EXPKEYSIG|Expired on/.test(stderr)) {
    throw commandFailed('the key of a repository has expired, and no source has an extended copy', {
      said: stderr,
      fix: expiredKeyFix,
    });
  }
  throw commandFailed('apt cannot resolve the packages for the bundle', {
    ran: `apt-get ${args.join(' ')}`,
    said: stderr,
    fix: 'for an invalid signature, update debian-archive-keyring on this machine; for a missing package, check its name and version in group_vars',
  });
}
