// Helm's HTTP repositories: https://helm.sh/docs/topics/chart_repository/

import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { manifestDocuments } from '../../kube/manifests/documents.ts';
import { commandFailed, errorMessage } from '../../lib/core/errors.ts';
import { getOwn } from '../../lib/core/objects.ts';
import { trimTrailingSlashes } from '../../lib/core/paths.ts';
import { publicUrl } from '../../lib/core/pins.ts';
import { didYouMean } from '../../lib/core/suggest.ts';
import { parseUrlCredentials, type UrlCredentials, withoutCredentials } from '../../lib/core/url-credentials.ts';
import { type ChartVersion, downloadRegistryChart } from './chart-registry.ts';
import { downloadUrl, type Network } from './http.ts';

const indexSchema = z.object({ entries: z.record(z.string(), z.unknown()) });

// Like Helm, this skips invalid entries instead of rejecting the repository.
const versionsSchema = z
  .array(
    z
      .object({ version: z.coerce.string(), urls: z.tuple([z.string()], z.string()) })
      .optional()
      .catch(undefined),
  )
  .catch([]);

/** Returns the path of the downloaded archive. @throws NotFound or CommandFailed */
export async function downloadRepositoryChart(
  network: Network,
  chart: ChartVersion,
  given: UrlCredentials | undefined,
): Promise<string> {
  const login = parseUrlCredentials(chart.repository) ?? given;
  const repository = withoutCredentials(chart.repository);
  const index = await downloadUrl(network, resolveUrl(repository, 'index.yaml'), { login });
  const url = resolveUrl(repository, findArchive(readFileSync(index, 'utf8'), chart));
  // An index may point to any server, and only the repository's own may receive the login.
  const { protocol, host } = new URL(repository);
  const [, registry, name, version = chart.version] =
    /^(oci:\/\/.+)\/([^/:@]+)(?::([^/@]+))?(?:@\S+)?$/.exec(url) ?? [];
  if (registry !== undefined && name !== undefined) {
    const inRegistry = { ...chart, repository: registry, name, version };
    return downloadRegistryChart(network, inRegistry, new URL(url).host === host ? login : undefined);
  }
  return downloadUrl(network, url, { login: new URL(url).origin === `${protocol}//${host}` ? login : undefined });
}

/** Resolves a reference as Helm does: a relative one starts in the repository's directory and keeps its query. */
export function resolveUrl(repository: string, reference: string): string {
  if (URL.canParse(reference)) return reference;
  const base = new URL(repository);
  base.pathname = `${trimTrailingSlashes(base.pathname)}/`;
  const url = new URL(reference, base);
  url.search = base.search;
  return url.href;
}

/** Helm compares versions by SemVer, which ignores a leading v and build metadata. */
const comparable = (version: string): string => version.replace(/^v/, '').replace(/\+.*/, '');

/** Returns the URL of a chart's archive as the index states it. @throws CommandFailed */
export function findArchive(index: string, { repository, name, version }: ChartVersion): string {
  const shown = publicUrl(repository);
  const entries = parseIndex(index, shown);
  if (!Object.hasOwn(entries, name)) {
    throw commandFailed(
      [`${shown} has no chart ${name}`, didYouMean(name, Object.keys(entries)) ?? []].flat().join('; '),
    );
  }
  const versions = versionsSchema.parse(getOwn(entries, name)).filter((entry) => entry !== undefined);
  const match =
    versions.find((entry) => entry.version === version) ??
    versions.find((entry) => comparable(entry.version) === comparable(version));
  if (match !== undefined) return match.urls[0];
  const some = versions.slice(0, 5).map((entry) => entry.version);
  throw commandFailed(
    `${shown} has no version ${version} of ${name}; its versions include ${some.join(', ') || 'none'}`,
  );
}

function parseIndex(text: string, repository: string): Readonly<Record<string, unknown>> {
  try {
    const [document] = manifestDocuments(text);
    return indexSchema.parse(document).entries;
  } catch (cause) {
    const reason =
      cause instanceof z.ZodError ? 'it has no entries' : errorMessage(cause).replace('the manifest', 'it');
    throw commandFailed(`index.yaml of ${repository} is not the index of a chart repository: ${reason}`);
  }
}
