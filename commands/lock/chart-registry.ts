// Charts in OCI registries: https://github.com/opencontainers/distribution-spec, "Pull".

import { readFileSync } from 'node:fs';
import { type ZodType, z } from 'zod';
import { type ChartAccess, type RepositoryChart } from '../../kube/helm/chart.ts';
import { commandFailed } from '../../lib/core/errors.ts';
import { trimTrailingSlashes } from '../../lib/core/paths.ts';
import { parseUrlCredentials, type UrlCredentials } from '../../lib/core/url-credentials.ts';
import { hashFile } from '../../lib/local/hash-file.ts';
import { parseOrThrow } from '../../lib/resources/parse.ts';
import { downloadUrl, type Network, type RequestOptions, request, requireBody } from './http.ts';

export type ChartVersion = Omit<RepositoryChart, keyof ChartAccess>;

const accept = 'Accept: application/vnd.oci.image.manifest.v1+json';

/** The second type is that of charts pushed by Helm before 3.7. */
const chartLayerTypes = ['application/vnd.cncf.helm.chart.content.v1.tar+gzip', 'application/tar+gzip'];

const manifestSchema = z.object({
  layers: z.array(z.object({ mediaType: z.string(), digest: z.string().regex(/^sha256:[0-9a-f]{64}$/) })),
});

const tokenSchema = z.object({ token: z.string().optional(), access_token: z.string().optional() });

/** Returns the path of the downloaded archive. @throws NotFound or CommandFailed */
export async function downloadRegistryChart(
  network: Network,
  { repository, name, version, plainHttp }: ChartVersion,
  given: UrlCredentials | undefined,
): Promise<string> {
  const asUrl = repository.replace(/^oci:/, plainHttp === true ? 'http:' : 'https:');
  const { protocol, host, pathname } = new URL(asUrl);
  const server = `${protocol}//${host === 'docker.io' ? 'registry-1.docker.io' : host}`;
  const base = `${server}/v2${trimTrailingSlashes(pathname)}/${name}`;
  // A tag cannot contain +, so Helm writes _.
  const url = `${base}/manifests/${version.replaceAll('+', '_')}`;
  const first = await request(network, url, { headers: [accept] });
  const login = parseUrlCredentials(asUrl) ?? given;
  const access = first.status === 401 ? await authorize(network, url, first.headers, login) : undefined;
  const file =
    access === undefined
      ? requireBody(url, first)
      : await downloadUrl(network, url, { ...access, headers: [accept, ...(access.headers ?? [])] });
  const layer = readJson(file, manifestSchema, `${url} is not the manifest of a chart`).layers.find(({ mediaType }) =>
    chartLayerTypes.includes(mediaType),
  );
  if (layer === undefined) throw commandFailed(`${url} is not the manifest of a chart: it has no chart layer`);
  const archive = await downloadUrl(network, `${base}/blobs/${layer.digest}`, access);
  if (`sha256:${await hashFile(archive)}` === layer.digest) return archive;
  throw commandFailed(`${base}: the chart does not have the digest that its manifest states`);
}

/** Answers the registry's challenge: https://distribution.github.io/distribution/spec/auth/token/ */
async function authorize(
  network: Network,
  url: string,
  headers: string,
  login: UrlCredentials | undefined,
): Promise<RequestOptions> {
  const [, challenge] = /^www-authenticate:\s*bearer\s(.*)$/im.exec(headers) ?? [];
  if (challenge === undefined) return { login };
  const parameters = new URLSearchParams(
    [...challenge.matchAll(/(\w+)=(?:"([^"]*)"|([^\s,]+))/g)].map(([, key = '', quoted, bare]): [string, string] => [
      key,
      quoted ?? bare ?? '',
    ]),
  );
  const realm = parameters.get('realm') ?? '';
  if (!URL.canParse(realm) || !(realm.startsWith('https:') || url.startsWith('http:'))) {
    throw commandFailed(`${url}: the registry names no token service with TLS`);
  }
  const service = new URL(realm);
  for (const [key, value] of parameters)
    if (key === 'service' || key === 'scope') service.searchParams.append(key, value);
  const reply = readJson(
    await downloadUrl(network, service.href, { login }),
    tokenSchema,
    `${realm} returned no token`,
  );
  return { headers: [`Authorization: Bearer ${reply.token ?? reply.access_token ?? ''}`] };
}

/** The cause is dropped, because it quotes the text, which may contain a token. */
const readJson = <T>(file: string, schema: ZodType<T>, problem: string): T =>
  parseOrThrow(
    () => schema.parse(JSON.parse(readFileSync(file, 'utf8'))),
    () => commandFailed(problem),
  );
