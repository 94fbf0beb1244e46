import { badInput } from '../../core/errors.ts';
import { trimTrailingSlashes } from '../../core/paths.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { AptRepository, DnfRepository, PackageRepoOptions } from '../needs.ts';
import type { PackageManager } from './package-manager.ts';
import { aptConflictsScript, dnfConflictsScript } from './repo-conflicts.ts';
import type { RepositoryKey } from './repo-key.ts';

/** Where one package manager keeps what belongs to one repository. */
export interface RepoLayout {
  readonly manager: PackageManager;
  readonly path: string;
  readonly keyPath: string;
  readonly key: RepositoryKey;
  /** shell words, globs allowed, one of which is a file as soon as metadata was fetched */
  readonly metadata: Script;
  /** prints nothing when the definition stands well among the host's others; see repo-rivals.ts */
  readonly rivals: Script;
  /** the text of `path` when the key is at `keyPath` */
  definition(keyPath: string): string;
}

export function repoLayout(
  name: string,
  manager: PackageManager,
  { deb, rpm }: PackageRepoOptions,
): RepoLayout | undefined {
  if (manager === 'apt') return deb === undefined ? undefined : aptLayout(name, deb);
  return rpm === undefined ? undefined : dnfLayout(name, rpm);
}

const head = 'Written by konverge: changes made by hand do not last.';

function aptLayout(name: string, repository: AptRepository): RepoLayout {
  const { uri, suite, components = [], key } = repository;
  const flat = suite.endsWith('/');
  if (flat === components.length > 0) {
    throw badInput(
      `package repository ${name}: a suite that ends in '/' has no components, any other has some (sources.list(5))`,
      { fix: 'give components, such as main, or end the suite in /' },
    );
  }
  oneLine(name, uri, suite, ...components);
  const prefix = listPrefix(uri, suite);
  const path = `/etc/apt/sources.list.d/${name}.sources`;
  const keyPath = `/etc/apt/keyrings/${name}.asc`;
  const definition = (signedBy: string): string =>
    text([
      `# ${head}`,
      ...keyOrigin(key),
      'Types: deb',
      `URIs: ${uri}`,
      `Suites: ${suite}`,
      ...(flat ? [] : [`Components: ${components.join(' ')}`]),
      `Signed-By: ${signedBy}`,
    ]);
  return {
    manager: 'apt',
    path,
    keyPath,
    key,
    metadata: sh`${`${prefix}InRelease`} ${`${prefix}Release`}`,
    rivals: aptConflictsScript({ path, text: definition(keyPath), uris: [uri] }),
    definition,
  };
}

/** The names of apt's list files: the URI without its scheme, some characters escaped, `/` as `_` (URItoFileName). */
export function listPrefix(uri: string, suite: string): string {
  const base = `${trimTrailingSlashes(uri.replace(/^[a-z+]+:(?:\/\/)?/, ''))}/`;
  const folder = suite === '/' ? base : suite.endsWith('/') ? `${base}${suite}` : `${base}dists/${suite}/`;
  const escaped = folder.replace(/[\\|{}[\]<>"^~_=!@#$%&*]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
  return `/var/lib/apt/lists/${escaped.replaceAll('/', '_')}`;
}

function dnfLayout(name: string, { baseurl, key, exclude = [], repoGpgcheck = false }: DnfRepository): RepoLayout {
  oneLine(name, baseurl, ...exclude);
  const path = `/etc/yum.repos.d/${name}.repo`;
  return {
    manager: 'dnf',
    path,
    keyPath: `/etc/pki/rpm-gpg/RPM-GPG-KEY-${name}`,
    key,
    // dnf adds a hash of the address to the name, so metadata of an older address is not mistaken for this one's.
    metadata: sh`/var/cache/dnf/${name}-????????????????/repodata/repomd.xml /var/cache/libdnf5/${name}-????????????????/repodata/repomd.xml`,
    rivals: dnfConflictsScript(path, [name]),
    definition: (keyPath) =>
      text([
        `# ${head}`,
        ...keyOrigin(key),
        `[${name}]`,
        `name=${name}`,
        `baseurl=${baseurl}`,
        'enabled=1',
        'gpgcheck=1',
        `repo_gpgcheck=${repoGpgcheck ? 1 : 0}`,
        `gpgkey=file://${keyPath}`,
        ...(exclude.length === 0 ? [] : [`excludepkgs=${exclude.join(' ')}`]),
      ]),
  };
}

/** A key that comes from elsewhere now makes another definition, hence a change. */
const keyOrigin = (key: RepositoryKey): readonly string[] => ('url' in key ? [`# key: ${key.url}`] : []);

const text = (rows: readonly string[]): string => `${rows.join('\n')}\n`;

function oneLine(name: string, ...values: readonly string[]): void {
  const odd = values.find((value) => value === '' || /\s/.test(value));
  if (odd !== undefined)
    throw badInput(`package repository ${name}: '${odd}' is empty or has blanks in it`, { fix: 'write one word' });
}
