import { hash } from 'node:crypto';
import { badInput } from '../../core/errors.ts';
import { type Fault, fault } from '../../core/faults.ts';
import { trimTrailingSlashes } from '../../core/paths.ts';
import { hasUrlCredentials, withoutCredentials } from '../../core/url-credentials.ts';
import { isSha256 } from '../../schema/fields.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Change } from '../contract.ts';
import type { AptRepository, DnfRepository, RepositoryKey } from '../needs.ts';
import type { PackageManager } from './package-manager.ts';
import { aptConflictsScript, dnfConflictsScript } from './repo-conflicts.ts';

/** The files of one repository for one package manager. */
export interface RepoLayout {
  readonly manager: PackageManager;
  readonly path: string;
  readonly keyPath: string;
  readonly key: RepositoryKey;
  /** Shell words, possibly globs. One of them names a file once metadata has been fetched. */
  readonly metadata: Script;
  /** Prints conflicting definitions on the host, if any. See repo-conflicts.ts. */
  readonly conflicts: Script;
  /** Returns the content of `path` for a key stored at `keyPath`. */
  definition(keyPath: string): string;
}

/** Whether only root may read the definition, because its URL has credentials. */
export const isPrivate = (layout: RepoLayout): boolean => hasUrlCredentials(layout.definition(layout.keyPath));

export const repoHeader = '# Written by konverge: changes made by hand do not last.';

export const repoPaths = (name: string): Readonly<Record<PackageManager, Pick<RepoLayout, 'path' | 'keyPath'>>> => ({
  apt: { path: `/etc/apt/sources.list.d/${name}.sources`, keyPath: `/etc/apt/keyrings/${name}.asc` },
  dnf: { path: `/etc/yum.repos.d/${name}.repo`, keyPath: `/etc/pki/rpm-gpg/RPM-GPG-KEY-${name}` },
});

export function checkRepoName(name: string): void {
  if (!/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(name))
    throw badInput(`'${name}' is not a valid package repository name`, { fix: 'use letters, digits and ._-' });
}

export function aptLayout(name: string, repository: AptRepository): RepoLayout {
  const { uri, suite, components = [], key } = repository;
  const isFlat = suite.endsWith('/');
  if (isFlat === components.length > 0) {
    throw badInput(`package repository ${name}: a suite must either end in '/' or have components (sources.list(5))`, {
      fix: 'set components such as main, or end the suite in / and omit them',
    });
  }
  checkSingleWords(name, uri, suite, ...components);
  const prefix = listPrefix(uri, suite);
  const { path, keyPath } = repoPaths(name).apt;
  const definition = (signedBy: string): string =>
    joinRows([
      repoHeader,
      ...keyOrigin(key),
      'Types: deb',
      `URIs: ${uri}`,
      `Suites: ${suite}`,
      ...(isFlat ? [] : [`Components: ${components.join(' ')}`]),
      `Signed-By: ${signedBy}`,
    ]);
  return {
    manager: 'apt',
    path,
    keyPath,
    key,
    metadata: sh`${`${prefix}InRelease`} ${`${prefix}Release`}`,
    conflicts: aptConflictsScript({ path, text: definition(keyPath), uris: [uri] }),
    definition,
  };
}

/** Returns the prefix of apt's list files: the escaped URI without scheme and credentials, with `/` as `_` (URItoFileName). */
export function listPrefix(uri: string, suite: string): string {
  const base = `${trimTrailingSlashes(withoutCredentials(uri).replace(/^[a-z+]+:(?:\/\/)?/, ''))}/`;
  const dir = suite === '/' ? base : suite.endsWith('/') ? `${base}${suite}` : `${base}dists/${suite}/`;
  const escaped = dir.replace(/[\\|{}[\]<>"^~_=!@#$%&*]/g, (char) => `%${char.charCodeAt(0).toString(16)}`);
  return `/var/lib/apt/lists/${escaped.replaceAll('/', '_')}`;
}

export function dnfLayout(
  name: string,
  { baseurl, key, exclude = [], repoGpgcheck = false, direct = false }: DnfRepository,
): RepoLayout {
  checkSingleWords(name, baseurl, ...exclude);
  const { path, keyPath } = repoPaths(name).dnf;
  return {
    manager: 'dnf',
    path,
    keyPath,
    key,
    // dnf appends a hash of the URL to the name, so it does not reuse the metadata of a previous URL.
    metadata: sh`/var/cache/dnf/${name}-????????????????/repodata/repomd.xml /var/cache/libdnf5/${name}-????????????????/repodata/repomd.xml`,
    conflicts: dnfConflictsScript(path, [name]),
    definition: (gpgKey) =>
      joinRows([
        repoHeader,
        ...keyOrigin(key),
        `[${name}]`,
        `name=${name}`,
        `baseurl=${baseurl}`,
        ...(direct ? ['proxy=_none_'] : []),
        'enabled=1',
        'gpgcheck=1',
        `repo_gpgcheck=${repoGpgcheck ? 1 : 0}`,
        `gpgkey=file://${gpgKey}`,
        ...(exclude.length === 0 ? [] : [`excludepkgs=${exclude.join(' ')}`]),
      ]),
  };
}

/** Records the key's URL in the definition, so that changing the URL causes a change. */
const keyOrigin = (key: RepositoryKey): readonly string[] =>
  'url' in key ? [`# key: ${withoutCredentials(key.url)}`] : [];

const joinRows = (rows: readonly string[]): string => `${rows.join('\n')}\n`;

function checkSingleWords(name: string, ...values: readonly string[]): void {
  const invalid = values.find((value) => value === '' || /\s/.test(value));
  if (invalid !== undefined)
    throw badInput(`package repository ${name}: '${invalid}' is empty or contains whitespace`, {
      fix: 'use a single word',
    });
}

/** @throws BadInput for an invalid key text, URL or sha256 */
export function checkKey(name: string, key: RepositoryKey): void {
  if ('text' in key) {
    if (key.text.includes('-----BEGIN PGP PUBLIC KEY BLOCK-----')) return;
    throw badInput(`package repository ${name}: the key text is not an armored OpenPGP key`, {
      fix: 'use the output of gpg --armor --export',
    });
  }
  for (const url of [key.url, key.fallbackUrl ?? key.url, ...(key.extraFallbackUrls ?? [])]) {
    if (/^(?:https?|file):\/\/\S+$/.test(url)) continue;
    throw badInput(`package repository ${name}: '${url}' is not an http, https or file URL`, {
      fix: 'use the full URL of the key, including https://',
    });
  }
  if (key.sha256 !== undefined && !isSha256(key.sha256)) {
    throw badInput(`package repository ${name}: '${key.sha256}' is not a sha256 (64 lower-case hex digits)`, {
      fix: 'use the output of sha256sum for the key file',
    });
  }
}

/** Whoever can answer an HTTP request for the key can install packages as root. A fallback must have the same fingerprint. */
export function listKeyFaults(name: string, key: RepositoryKey): readonly Fault[] {
  if ('text' in key || key.sha256 !== undefined || !key.url.startsWith('http://')) return [];
  if (/^(?:localhost|127(?:\.\d+){3}|\[::1\])$/.test(URL.parse(key.url)?.hostname ?? '')) return [];
  return [
    fault('repository-key-unverified', {
      message: `package repository ${name}: nothing verifies the key from ${withoutCredentials(key.url)}`,
      fix: "set the key's sha256, pass its text, or use an https URL",
    }),
  ];
}

/** Compares the desired key with the key file on the host. */
export function keyChange(key: RepositoryKey, current: Buffer | undefined): readonly Change[] {
  const to = 'text' in key ? 'inline key' : withoutCredentials(key.url);
  if (current === undefined || current.length === 0) return [{ path: 'install key', to }];
  return isDesiredKey(key, current) ? [] : [{ path: 'replace key', to }];
}

function isDesiredKey(key: RepositoryKey, current: Buffer): boolean {
  if ('text' in key) return current.toString() === keyText(key.text);
  return key.sha256 === undefined || [current, dearmor(current)].some((bytes) => hash('sha256', bytes) === key.sha256);
}

export const keyText = (text: string): string => `${text.trim()}\n`;

/** Recovers the downloaded bytes of a binary key, which package-repo.ts stores armored (RFC 9580 §6.2). */
function dearmor(armored: Buffer): Buffer {
  const body = /-----BEGIN [^\n]+\n\n([^=-]+=*)/.exec(armored.toString('latin1'))?.[1] ?? '';
  return Buffer.from(body, 'base64');
}
