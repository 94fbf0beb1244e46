import { hash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { badInput } from '../../lib/core/errors.ts';
import { checkHostData } from '../../lib/core/host-data.ts';
import type { Secret } from '../../lib/core/secret.ts';
import { withoutCredentials } from '../../lib/core/url-credentials.ts';
import { localTree } from '../../lib/local/local-tree.ts';
import { type LocalPath, resolveSource } from '../../lib/local/role-files.ts';
import { isLocalDirectory, localFile, readOptionalFile } from '../../lib/local/sources.ts';
import { tarStream } from '../../lib/resources/files/tar-stream.ts';
import { exclusionMatcher } from '../../lib/resources/files/tree-probe.ts';
import { isSha256 } from '../../lib/schema/fields.ts';

/** How to download a chart. */
export interface ChartAccess {
  /** The hex checksum of the chart's archive. Another archive is refused. */
  readonly sha256?: string | undefined;
  readonly username?: string | undefined;
  readonly password?: string | Secret<string> | undefined;
  /** The certificates (PEM) to trust instead of those of the host. */
  readonly ca?: string | undefined;
}

export interface RepositoryChart extends ChartAccess {
  /** `https://host/path` for a chart repository, `oci://host/path` for a registry. */
  readonly repository: string;
  readonly name: string;
  /** An exact version. */
  readonly version: string;
  /** Set for a registry without TLS. */
  readonly plainHttp?: boolean | undefined;
}

export interface UrlChart extends ChartAccess {
  /** The URL of an archive, or several that are tried in order. */
  readonly url: string | readonly string[];
}

export type RemoteChart = RepositoryChart | UrlChart;

/** A chart in a repository or registry, at a URL, or in a folder or archive on the controller. */
export type ChartSource = RemoteChart | { readonly path: LocalPath };

export interface LocalChart {
  /** The sha256 of an archive, or of the content of a folder. */
  readonly digest: string;
  /** Absolute. */
  readonly path: string;
  archive(): Promise<Buffer>;
}

export interface Chart {
  /** For messages, such as `podinfo-6.7.1`. */
  readonly title: string;
  /** Identifies the content, if that is known without a download. */
  readonly digest: string | undefined;
  /** Identifies the source. */
  readonly sourceDigest: string;
  readonly source: RemoteChart | LocalChart;
}

export const urlsOf = (source: RemoteChart): readonly string[] =>
  'repository' in source ? [source.repository] : [source.url].flat();

/** @throws BadInput */
export function resolveChart(what: string, source: ChartSource): Chart {
  const kinds = ['repository', 'url', 'path'].filter((key) => Object.hasOwn(source ?? {}, key));
  if (kinds.length !== 1) {
    throw badInput(`${what}: chart must have exactly one of repository, url and path`, {
      fix: 'use { repository, name, version }, { url } or { path }',
    });
  }
  if ('path' in source) {
    const local = localChart(what, source.path);
    return { title: lastSegment(String(source.path)), digest: local.digest, sourceDigest: local.digest, source: local };
  }
  checkAccess(what, source);
  const [first = ''] = urlsOf(source).map(withoutCredentials);
  if (!('repository' in source))
    return { title: lastSegment(first), digest: source.sha256, sourceDigest: hash('sha256', first), source };
  checkNameAndVersion(what, source);
  const title = `${source.name}-${source.version}`;
  return {
    title,
    digest: source.sha256,
    sourceDigest: hash('sha256', `${first.replace(/\/+$/, '')} ${title}`),
    source,
  };
}

const lastSegment = (path: string): string => path.replace(/[?#].*|\/+$/, '').replace(/.*\//, '');

function checkAccess(what: string, source: RemoteChart): void {
  checkHostData(`${what}: chart`, source);
  const urls = urlsOf(source);
  const [pattern, schemes] =
    'repository' in source
      ? [/^(?:https?|oci):\/\/\S+$/, 'https://, http:// or oci://']
      : [/^https?:\/\/\S+$/, 'https:// or http://'];
  if (urls.some((url) => /^oci:\/\/[^/]*@/.test(url)))
    throw badInput(`${what}: an oci:// URL cannot hold credentials`, { fix: 'set username and password instead' });
  const invalid = urls.length === 0 ? [''] : urls.filter((url) => !pattern.test(url) || !URL.canParse(url));
  if (invalid.length > 0) {
    throw badInput(`${what}: ${JSON.stringify(invalid[0])} is not a valid URL for the chart`, {
      fix: `use a full URL that starts with ${schemes}`,
    });
  }
  if (source.sha256 !== undefined && !isSha256(source.sha256)) {
    throw badInput(`${what}: ${JSON.stringify(source.sha256)} is not a sha256 (64 lower-case hex digits)`, {
      fix: "use the checksum of the chart's .tgz file, without a prefix",
    });
  }
  if ((source.username === undefined) !== (source.password === undefined))
    throw badInput(`${what}: the chart has only one of username and password`, { fix: 'set both, or neither' });
  if (source.ca?.includes('-----BEGIN CERTIFICATE-----') === false)
    throw badInput(`${what}: ca is not a certificate`, { fix: 'give the text of a PEM file, not its path' });
}

function checkNameAndVersion(what: string, { name, version }: RepositoryChart): void {
  if (!/^\w[\w.-]*$/.test(name ?? '')) {
    throw badInput(`${what}: ${JSON.stringify(name)} is not the name of a chart`, {
      fix: 'give the name alone, and any path before it in repository',
    });
  }
  if (!/^v?\d+\.\d+\.\d+(?:[-+][\w.+-]+)?$/.test(version)) {
    throw badInput(`${what}: ${JSON.stringify(version)} is not an exact version of a chart`, {
      fix: "use a version such as '1.2.3'; a range would change without notice",
    });
  }
}

/** Hashes a chart's folder or archive on the controller. @throws BadInput if it cannot be read or is not a chart */
export function localChart(what: string, path: LocalPath): LocalChart {
  if (!isLocalDirectory(what, path)) {
    const file = localFile(what, path);
    return { digest: file.sha256, path: file.path, archive: () => buffer(file.chunks()) };
  }
  // Helm applies .helmignore only when it reads a folder.
  const ignored = (readOptionalFile(what, path, '.helmignore') ?? '')
    .split('\n')
    .map((line) => line.trim().replace(/\/$/, ''))
    .filter((line) => /^[^#!]/.test(line));
  const isExcluded = exclusionMatcher([...ignored, '.git', '/templates/.?*']);
  const { entries, digest } = localTree(what, path, { isExcluded, followLinks: true });
  if (!entries.some((entry) => entry.path === 'Chart.yaml'))
    throw badInput(`${what}: ${String(path)} has no Chart.yaml`, { fix: 'name the folder that contains Chart.yaml' });
  const members = entries.flatMap((entry) =>
    entry.type === 'file' ? [{ ...entry, path: `chart/${entry.path}`, mode: 0o644 }] : [],
  );
  return {
    digest,
    path: resolveSource(what, path),
    archive: async () => gzipSync(await buffer(tarStream(members).chunks())),
  };
}
