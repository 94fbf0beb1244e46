// Finds releases of Kubernetes in the package index, because a release is of no use before its packages exist.

import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { type MirrorVars, resolveOnlineMirror } from '../../cluster/core/mirrors.ts';
import { errorMessage } from '../../lib/core/errors.ts';
import { publicUrl } from '../../lib/core/pins.ts';
import { compareVersions, isAtLeast, minorVersion } from '../../lib/core/version.ts';
import { fetchContent, type Unavailable } from '../lock/content.ts';
import type { Network } from '../lock/http.ts';
import type { Patches } from './patches.ts';

type Source = Pick<MirrorVars, 'mirror'>;

/** Returns the versions of kubeadm in apt's `Packages`, without pre-releases. */
export const parseDebIndex = (text: string): readonly string[] =>
  text
    .split('\n\n')
    .filter((entry) => /^Package: kubeadm$/m.test(entry))
    .flatMap((entry) => /^Version: (\d+\.\d+\.\d+)-/m.exec(entry)?.[1] ?? []);

/** The same for dnf's `primary.xml`. */
export const parseRpmIndex = (text: string): readonly string[] =>
  text
    .split('</package>')
    .filter((entry) => entry.includes('<name>kubeadm</name>'))
    .flatMap((entry) => /<version [^>]*\bver="(\d+\.\d+\.\d+)"/.exec(entry)?.[1] ?? []);

async function readIndex(network: Network, ...urls: readonly [string, ...string[]]): Promise<string | Unavailable> {
  const content = await fetchContent(
    network,
    urls.map((url) => ({ url })),
    undefined,
  );
  if (content.file === undefined) return content;
  const data = readFileSync(content.file);
  try {
    return (data.toString('hex', 0, 2) === '1f8b' ? gunzipSync(data) : data).toString('utf8');
  } catch (error) {
    return { failures: [`${publicUrl(urls[0])}: ${errorMessage(error)}`], isAbsent: false };
  }
}

async function readRpmIndex(network: Network, base: string): Promise<string | Unavailable> {
  const url = `${base}/repodata/repomd.xml`;
  const metadata = await readIndex(network, url);
  if (typeof metadata !== 'string') return metadata;
  const [, path] = /href="(repodata\/[\w-]*primary\.xml(?:\.gz)?)"/.exec(metadata) ?? [];
  if (path === undefined) return { failures: [`${publicUrl(url)} names no primary.xml.gz`], isAbsent: false };
  return readIndex(network, `${base}/${path}`);
}

const repositoryUrl = (source: Source, minor: string): string =>
  `${resolveOnlineMirror(source).kubernetesPackages}/v${minor}`;

/** Lists the releases of a minor version, oldest first. A mirror may have only one of the two package formats. */
export async function listKubernetesReleases(
  network: Network,
  source: Source,
  minor: string,
): Promise<readonly string[] | Unavailable> {
  const base = repositoryUrl(source, minor);
  const select = (versions: readonly string[]): readonly string[] =>
    [...new Set(versions)].filter((version) => minorVersion(version) === minor).toSorted(compareVersions);
  const deb = await readIndex(network, `${base}/deb/Packages`, `${base}/deb/Packages.gz`);
  if (typeof deb === 'string') return select(parseDebIndex(deb));
  if (!deb.isAbsent) return deb;
  const rpm = await readRpmIndex(network, `${base}/rpm`);
  return typeof rpm === 'string'
    ? select(parseRpmIndex(rpm))
    : { ...rpm, failures: [...deb.failures, ...rpm.failures] };
}

export async function findKubernetesPatches(network: Network, source: Source, version: string): Promise<Patches> {
  const minor = minorVersion(version);
  const releases = await listKubernetesReleases(network, source, minor);
  if ('failures' in releases) return { newer: [], failures: releases.failures };
  if (!releases.some((release) => isAtLeast(release, version)))
    return { newer: [], failures: [`${publicUrl(repositoryUrl(source, minor))} lists no kubeadm ${version} or later`] };
  return { newer: releases.filter((release) => !isAtLeast(version, release)), failures: [] };
}
