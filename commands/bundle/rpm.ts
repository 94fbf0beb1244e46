import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandFailed } from '../../lib/core/errors.ts';
import { type CommandResult, runLocal } from '../../lib/local/local-shell.ts';
import { unameMachines } from '../../lib/resources/facts/arch.ts';
import type { Arch } from '../../lib/resources/facts/facts.ts';
import type { NeededPackage } from '../../lib/resources/needs.ts';
import { isSha256 } from '../../lib/schema/fields.ts';
import { sh } from '../../lib/script/sh.ts';
import { type BundleContext, fetchAll, listPackages, type NativePackages, nativeArch } from './context.ts';
import { type BundledRepository, fetchMetadata, prepareRepositories } from './repositories.ts';
import { type BundleFile, createScratchDir, type Store } from './store.ts';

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

interface DnfRequest {
  /** A private directory for dnf's state. */
  readonly home: string;
  /** The architecture as rpm names it. */
  readonly machine: string;
  /** The module platform, such as `el9`. */
  readonly platform: string;
  /** Repository options of dnf.conf(5). */
  readonly repositories: readonly { repoid: string; baseurl: readonly string[]; excludepkgs: readonly string[] }[];
  /** Specs: `name`, `name-version` or `@group`. */
  readonly packages: readonly string[];
  readonly noDependencies: boolean;
}

/**
 * Resolves packages for an empty system, ignoring this machine's state. Prints one line per package: checksum,
 * repository and location. Uses dnf's API, because no dnf command prints checksums:
 * https://dnf.readthedocs.io/en/latest/api.html
 */
const resolveWithDnf = (request: DnfRequest): Promise<CommandResult> =>
  // dnf's modules are installed for the system Python.
  runLocal(sh`/usr/bin/python3 -I -c ${program} ${JSON.stringify(request)}`);

const program = `
import json, pathlib, sys
import dnf, dnf.subject, libcomps

def expand_group(group_id):
    """dnf's own search for a group crashes on Debian 13, where libcomps' lists fail in generator expressions."""
    names = []
    for repo in base.repos.iter_enabled():
        kind = next(filter(repo.get_metadata_path, ['group_gz', 'group']), None)
        if kind is None:
            continue
        # libcomps crashes on an invalid string, but not on an invalid file.
        file = pathlib.Path(request['home'], 'comps.xml')
        file.write_text(repo.get_metadata_content(kind), 'utf-8', 'surrogateescape')
        comps = libcomps.Comps()
        try:
            comps.fromxml_f(str(file))
        except libcomps.ParserError:
            print(f'{repo.id}: skipping invalid group metadata', file=sys.stderr)
            continue
        for group in comps.groups:
            if group.id == group_id:
                names += [each.name for each in list(group.packages) if each.type == libcomps.PACKAGE_TYPE_MANDATORY]
    if not names:
        # It may be a module or an environment.
        return ['@' + group_id]
    # Like dnf, skip the members that no repository has.
    return [name for name in names if base.sack.query().filter(name=name, arch__neq='src')]

request = json.loads(sys.argv[1])
base = dnf.Base()
conf = base.conf
conf.installroot = conf.cachedir = conf.persistdir = request['home']
conf.module_platform_id = 'platform:' + request['platform']
# These match the defaults of Rocky Linux and the options that pkg installs with.
conf.best = True
conf.install_weak_deps = False
conf.group_package_types = ['mandatory']
conf.substitutions.update(arch=request['machine'], basearch=request['machine'], releasever='')
for repository in request['repositories']:
    base.repos.add_new_repo(conf=conf, **repository)
try:
    base.fill_sack(load_system_repo=False)
    if request['noDependencies']:
        queries = [dnf.subject.Subject(name).get_best_query(base.sack) for name in request['packages']]
        selected = [package for query in queries for package in query.filter(latest=1, arch__neq='src')]
    else:
        specs = [expand_group(spec[1:]) if spec.startswith('@') else [spec] for spec in request['packages']]
        base.install_specs(sum(specs, []))
        base.resolve()
        selected = base.transaction.install_set
except dnf.exceptions.Error as error:
    sys.exit(str(error))
for package in selected:
    print(package.chksum[1].hex(), package.reponame, package.location)
`;

/** A key that is trusted by its fingerprint, regardless of its source. */
interface PinnedKey {
  readonly path: string;
  readonly fingerprint: string;
}

/** Fetches a key, verifies its fingerprint and returns its file. */
export async function fetchKey({ store, sources }: BundleContext, { path, fingerprint }: PinnedKey): Promise<string> {
  await store.fetch({ path, urls: sources.urlsOf(path) });
  const file = join(store.folder, path);
  const { stdout } = await runLocal(sh`gpg --batch --homedir ${store.workDir} --with-colons --show-keys ${file}`);
  const fingerprints = [...stdout.matchAll(/^pub:.*\nfpr:+([0-9A-F]+):/gm)].map(([, hex]) => hex);
  if (fingerprints.length === 1 && fingerprints[0] === fingerprint) return file;
  rmSync(file);
  throw commandFailed(`${path} is not the key ${fingerprint}`, {
    said: fingerprints.join('\n'),
    fix: 'check the first mirror for this path: it serves a different key',
  });
}

/** @throws CommandFailed unless `signature` is a valid signature of `path` by the key in `signedBy` */
async function verifyDetachedSignature(
  store: Store,
  { path, signature, signedBy }: { readonly path: string; readonly signature: string; readonly signedBy: string },
): Promise<void> {
  const home = createScratchDir(store, 'gpg');
  // Public keys need no agent, and a failure to reach one would look like a bad signature.
  const { code, stderr } = await runLocal(sh`
gpg --batch --quiet --no-autostart --homedir ${home} --import ${signedBy} &&
gpg --batch --quiet --no-autostart --homedir ${home} --verify ${join(store.folder, signature)} ${join(store.folder, path)}`);
  if (code === 0) return;
  throw commandFailed(`${path}: invalid signature`, {
    said: stderr,
    fix: 'run the same command again; the mirror may have been updating',
  });
}

/** Verifies packages as the hosts will before installing them. @throws CommandFailed listing the rejected packages */
async function verifyPackageSignatures(
  store: Store,
  packages: readonly BundleFile[],
  keys: ReadonlySet<string>,
): Promise<void> {
  const home = createScratchDir(store, 'rpm');
  writeFileSync(join(home, 'packages'), packages.map(({ path }) => `${join(store.folder, path)}\n`).join(''));
  const { code, stdout, stderr } = await runLocal(sh`
rpmkeys --dbpath ${home} --import ${[...keys]} &&
xargs -d '\n' -a ${join(home, 'packages')} rpmkeys --dbpath ${home} --define '_pkgverify_level signature' --checksig`);
  if (code === 0) return;
  const rejected = stdout.split('\n').filter((line) => line.endsWith('NOT OK'));
  throw commandFailed('packages are not signed by the repository key, so hosts would reject them', {
    said: [...rejected, stderr].join('\n'),
    fix: 'the mirror differs from upstream: delete that repository from the bundle, choose another mirror, and run the command again',
  });
}

/**
 * Returns the files in repomd.xml that dnf may fetch (all except yum's databases), relative to the repository.
 * https://github.com/rpm-software-management/createrepo_c, "Repository metadata"
 */
export function parseRepomd(repomd: string): readonly Omit<BundleFile, 'urls'>[] {
  const entries = [...repomd.matchAll(/<data type="([^"]+)">(.*?)<\/data>/gs)];
  return entries.flatMap(([, type = '', body = '']) => {
    const [, path] = /<location [^>]*href="([^"]+)"/.exec(body) ?? [];
    const [, sha256] = /<checksum type="sha256">([0-9a-f]{64})</.exec(body) ?? [];
    return path === undefined || type.endsWith('_db') ? [] : [{ path, sha256 }];
  });
}
