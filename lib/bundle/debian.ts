import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { badInput, commandFailed } from '../core/errors.ts';
import type { Arch } from '../resources/facts/facts.ts';
import type { NeededPackage } from '../resources/needs.ts';
import { expiredKeyFix } from '../resources/packages/key-expiry.ts';
import { sh } from '../script/sh.ts';
import { archHere, fetchAll, type Gathering, type Here, packagesIn } from './context.ts';
import {
  type DebianArchive,
  parsePackageIndexes,
  parsePrintedUris,
  releaseFolder,
  sourcesText,
} from './debian-index.ts';
import { fetchLists } from './lists.ts';
import { hasProgram, shell } from './local-shell.ts';
import { placesOf } from './repositories.ts';
import type { BundleFile, Store } from './store.ts';

/** Debian of one release: https://wiki.debian.org/DebianRepository/Format */
export interface DebianSystem {
  readonly family: 'debian';
  readonly arch: Arch;
  /** the distribution's own */
  readonly archives: readonly DebianArchive[];
}

/**
 * Afterwards the store has the archives' own signed lists, the packages and all that these depend on, were nothing installed: apt itself
 * chooses them, from the lists that the hosts will see, and finds their signatures good.
 */
export async function debianPackages({ arch, archives }: DebianSystem, gathering: Gathering): Promise<Here> {
  const { store, needs } = gathering;
  if (!(await hasProgram('apt-get'))) {
    throw badInput('packages of Debian are chosen by apt, which this machine lacks', {
      fix: 'make the bundle on Debian, or in a container of it',
    });
  }
  const declared = needs.flatMap(({ repository }) => repository?.deb ?? []);
  const places = await placesOf(gathering, declared, ({ uri }) => uri);
  const repositories = places.map(({ suite, components = [], ...place }) => ({
    ...place,
    suites: [suite],
    components,
  }));
  const all = [...archives, ...repositories];
  for (const archive of all) await lists(gathering, archive, arch);
  const chosen = ['install', '--yes', '--no-install-recommends', ...packagesIn(gathering).map(pinned)];
  await fetchAll(store, await printed(gathering, privateApt(store, arch, all), chosen));
  return {
    async find(wanted) {
      const apt = privateApt(store, archHere(), repositories);
      const [file] = await printed(gathering, apt, ['download', pinned(wanted)]);
      return file;
    },
    unpack: (file) => sh`dpkg-deb --fsys-tarfile ${file}`,
  };
}

const pinned = ({ name, version }: NeededPackage): string => (version === undefined ? name : `${name}=${version}-*`);

async function lists(gathering: Gathering, { path, suites, components }: DebianArchive, arch: string): Promise<void> {
  for (const suite of suites) {
    const folder = releaseFolder(path, suite);
    await fetchLists(gathering, `${folder}/InRelease`, (text) =>
      parsePackageIndexes(text, arch, components).map(({ name, sha256 }) => ({ path: `${folder}/${name}`, sha256 })),
    );
  }
}

/** The files that apt-get(8) would fetch for these words. */
async function printed(
  { store, sources }: Gathering,
  apt: string,
  words: readonly string[],
): Promise<readonly BundleFile[]> {
  await run(apt, ['update', '--error-on=any']);
  const files = parsePrintedUris(await run(apt, [...words, '--print-uris']), store.folder);
  return [...files].map(([path, sha256]) => ({ path, sha256, urls: sources.urlsOf(path) }));
}

/** An apt that knows nothing of this machine: its configuration file. apt.conf(5) */
function privateApt({ folder, unfinished }: Store, arch: string, archives: readonly DebianArchive[]): string {
  const home = join(unfinished, `apt-${arch}`);
  for (const each of ['state/lists/partial', 'cache/archives/partial', 'etc/apt.conf.d', 'etc/preferences.d']) {
    mkdirSync(join(home, each), { recursive: true });
  }
  writeFileSync(join(home, 'status'), '');
  writeFileSync(join(home, 'etc/bundle.sources'), sourcesText(folder, arch, archives));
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
  writeFileSync(
    config,
    Object.entries(settings)
      .map(([name, value]) => `${name} "${value}";\n`)
      .join(''),
  );
  return config;
}

async function run(config: string, args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await shell(sh`APT_CONFIG=${config} apt-get ${args}`);
  if (code === 0) return stdout;
  if (/EXPKEYSIG|Expired on/.test(stderr)) {
    throw commandFailed('the key of a repository has expired, and no source has an extended copy', {
      said: stderr,
      fix: expiredKeyFix,
    });
  }
  throw commandFailed('apt cannot choose the packages of the bundle', {
    ran: `apt-get ${args.join(' ')}`,
    said: stderr,
    fix: 'a signature that is not good: install debian-archive-keyring of today on this machine. A package that is not there: see its name and version in group_vars',
  });
}
