import { badInput, commandFailed } from '../core/errors.ts';
import { unameMachines } from '../resources/facts/arch.ts';
import type { Arch } from '../resources/facts/facts.ts';
import type { NeededPackage } from '../resources/needs.ts';
import { isSha256 } from '../schema/fields.ts';
import { sh } from '../script/sh.ts';
import { archHere, fetchAll, type Gathering, type Here, packagesIn } from './context.ts';
import { askDnf } from './dnf.ts';
import { fetchLists } from './lists.ts';
import { hasProgram } from './local-shell.ts';
import { type Place, placesOf } from './repositories.ts';
import { parseRepomd } from './rpm-index.ts';
import { checkSignature, checkSignatures, fetchKey, type KnownKey } from './rpm-signatures.ts';
import { type BundleFile, scratch } from './store.ts';

/** A distribution of the RHEL kind in one release. */
export interface RpmSystem {
  readonly family: 'rhel';
  readonly arch: Arch;
  /** of modules: `el9` */
  readonly platform: string;
  /** folders of the distribution's own repositories */
  readonly repositories: readonly string[];
  /** the key that signs their lists and packages */
  readonly key: KnownKey;
  /**
   * What every installation has, be it of another day: a package may ask for more where these are, and what comes with it may
   * want them as new as itself.
   */
  readonly installed: readonly string[];
}

interface RpmRepository extends Place {
  /** its lists have a signature of their own */
  readonly repoGpgcheck?: boolean;
  readonly exclude?: readonly string[];
}

/**
 * Afterwards the store has the repositories' own lists, the packages and all that these depend on, were nothing installed: dnf itself
 * chooses them, from the lists that the hosts will see, and rpm finds their signatures good.
 */
export async function rpmPackages(system: RpmSystem, gathering: Gathering): Promise<Here> {
  const { store, needs } = gathering;
  if (!(await hasProgram('dnf')) || !(await hasProgram('rpmkeys'))) {
    throw badInput('packages of Rocky Linux are chosen by dnf and checked by rpm, and this machine lacks them', {
      fix: 'apt-get install dnf rpm',
    });
  }
  const signedBy = await fetchKey(gathering, system.key);
  const own = system.repositories.map((path) => ({ path, signedBy, repoGpgcheck: true }));
  const declared = needs.flatMap(({ repository }) => repository?.rpm ?? []);
  const others = await placesOf(gathering, declared, ({ baseurl }) => baseurl);
  const repositories = [...own, ...others];
  for (const repository of repositories) await lists(gathering, repository);
  const names = [...system.installed, ...packagesIn(gathering).map(pinned)];
  const chosen = await chosenOf(gathering, system, { repositories, names });
  await fetchAll(store, chosen);
  await checkSignatures(store, chosen, new Set(repositories.map((each) => each.signedBy)));
  return {
    async find(wanted) {
      const choice = { repositories: others, names: [pinned(wanted)], alone: true };
      const [file] = await chosenOf(gathering, { ...system, arch: archHere() }, choice);
      return file;
    },
    unpack: (file) => sh`rpm2archive - <${file} | gzip -d`,
  };
}

const pinned = ({ name, version }: NeededPackage): string => (version === undefined ? name : `${name}-${version}`);

function lists(gathering: Gathering, { path, signedBy, repoGpgcheck = false }: RpmRepository): Promise<void> {
  const index = `${path}/repodata/repomd.xml`;
  const listed = (text: string) => parseRepomd(text).map((each) => ({ ...each, path: `${path}/${each.path}` }));
  if (!repoGpgcheck) return fetchLists(gathering, index, listed);
  const signature = `${index}.asc`;
  return fetchLists(
    gathering,
    index,
    (text) => [{ path: signature }, ...listed(text)],
    () => checkSignature(gathering.store, { path: index, signature, signedBy }),
  );
}

interface Choice {
  readonly repositories: readonly RpmRepository[];
  readonly names: readonly string[];
  /** without what they depend on */
  readonly alone?: boolean;
}

async function chosenOf(
  { store, sources }: Gathering,
  { arch, platform }: RpmSystem,
  { repositories, names, alone = false }: Choice,
): Promise<readonly BundleFile[]> {
  const { code, stdout, stderr } = await askDnf({
    // Anew each time: dnf would trust lists of another run for two days.
    home: scratch(store, `dnf-${arch}`),
    machine: unameMachines[arch],
    platform,
    packages: names,
    alone,
    repositories: repositories.map(({ path, exclude = [] }) => ({
      repoid: idOf(path),
      baseurl: [`file://${encodeURI(store.folder)}/${path}`],
      excludepkgs: exclude,
    })),
  });
  if (code !== 0) {
    throw commandFailed('dnf cannot choose the packages of the bundle', {
      ran: `dnf install ${names.join(' ')}`,
      said: stderr,
      fix: 'a package that is not there: see its name and version in group_vars',
    });
  }
  const folders = new Map(repositories.map(({ path }) => [idOf(path), path]));
  return [...stdout.matchAll(/^([0-9a-f]+) (\S+) (.+)$/gm)].map(([, sum = '', id = '', location]) => {
    const path = `${folders.get(id)}/${location}`;
    // Another kind of sum is nothing to the store; rpm will look at the package itself.
    return { path, sha256: isSha256(sum) ? sum : undefined, urls: sources.urlsOf(path) };
  });
}

/** What dnf calls a repository in its messages. */
const idOf = (path: string): string => path.replace(/[^\w.-]/g, ':');
