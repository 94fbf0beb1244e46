// Requests to the Kubernetes API from a host: request.sh sends them, and this module parses the responses.

import { probeFailed } from '../../lib/core/errors.ts';
import { getAtPath } from '../../lib/core/objects.ts';
import type { Probe } from '../../lib/resources/contract.ts';
import { curlOption } from '../../lib/resources/fetch-url.ts';
import { named } from '../../lib/script/sections.ts';
import { lines, type Script, sh } from '../../lib/script/sh.ts';
import { shellFile } from '../../lib/script/shell-file.ts';
import { adminConf } from '../paths.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';

const defineRequests = shellFile(new URL('./request.sh', import.meta.url));

export interface ApiAccess {
  readonly kubeconfig: string;
  /** A URL to use instead of the server in the kubeconfig. */
  readonly server?: string;
  /** The kubectl command for the same server and credentials. */
  readonly kubectl: Script;
}

/** Defines the shell functions `api_read` and `api_send`. */
export const defineApiClient = ({ kubeconfig, server, kubectl }: ApiAccess): Script => sh`kubeconfig=${kubeconfig}
${defineRequests()}
run_kubectl() { ${kubectl} "$@"; }
if read_credentials 2>/dev/null <"$kubeconfig"; then server=${server ?? sh`$server`}; else server=; fi`;

const toUrl = ({ address, port }: ApiServer): string => `https://${address}:${port}`;

/** `defineApiClient` for the cluster admin on a control-plane node. It needs `k`. */
export const defineAdminClient = (api: ApiServer): Script =>
  defineApiClient({ kubeconfig: adminConf, server: toUrl(api), kubectl: sh`k` });

export interface ApiResponse {
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  /** The body of a successful read. The pages of a list are joined as `{ items }`. */
  readonly body?: unknown;
  /** Why the request failed. Empty if it succeeded. */
  readonly message: string;
}

interface RawResponse {
  readonly status: number;
  /** Empty unless the request was a read. */
  readonly path: string;
  readonly pages: readonly string[];
}

interface Output {
  readonly responses: readonly RawResponse[];
  /** Why the remaining requests have no response. */
  readonly problem: string | undefined;
}

/** Splits the output of `api_read` or `api_send`, without parsing the bodies. */
export function splitResponses(out: Buffer): Output {
  const responses: RawResponse[] = [];
  let problem: string | undefined;
  let pages: string[] = [];
  let text = '';
  for (const line of out.toString('utf8').split('\n')) {
    if (!line.startsWith('#')) {
      text += line;
      continue;
    }
    pages.push(text);
    text = '';
    if (line === '#page') continue;
    const [, status, path = ''] = /^#([2-5]\d\d)(?: (.*))?$/.exec(line) ?? [];
    if (line.startsWith('#problem ')) problem = line.slice('#problem '.length);
    else if (status !== undefined) responses.push({ status: Number(status), path, pages });
    pages = [];
  }
  return { responses, problem };
}

/** @throws ProbeFailed if the body of a successful read is not JSON */
export function parseResponse({ status, path, pages }: RawResponse): ApiResponse {
  if (status >= 300) return { status, message: statusMessage(pages.join('')) };
  if (path === '') return { status, message: '' };
  const bodies = pages.map((page) => parseBody(page, path));
  const body = bodies.length === 1 ? bodies[0] : { items: bodies.flatMap((page) => getAtPath(page, ['items']) ?? []) };
  return { status, body, message: '' };
}

/** Returns the message of a Status. Some errors, such as the 429 of priority and fairness, are plain text. */
function statusMessage(text: string): string {
  try {
    const message = getAtPath(JSON.parse(text), ['message']);
    return typeof message === 'string' ? message : text;
  } catch {
    return text;
  }
}

function parseBody(text: string, path: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // The parser's error quotes the text, which may be a Secret.
    throw probeFailed(`the API server's response to ${path} is not valid JSON`, {
      fix: 'check that the kubeconfig names an API server, and that curl and kubectl are not wrapped by scripts',
    });
  }
}

/** Returns a probe that gives one response for each of `count` requests, in order. */
const responsesProbe = (name: string, api: ApiServer, call: Script, count: number): Probe<readonly ApiResponse[]> => ({
  script: named(name, lines(defineKubectl(api), defineAdminClient(api), sh`${call} || :`)),
  parse(out) {
    const { responses, problem = 'no response' } = splitResponses(out);
    const parsed = responses.map(parseResponse);
    return Array.from({ length: count }, (_, i) => parsed[i] ?? { status: 0, message: problem });
  },
});

/** Returns a probe that gives `parse` the body of each path, or undefined after a 404. Any other failure is an error. */
export function readsProbe<State>(
  name: string,
  api: ApiServer,
  paths: readonly string[],
  parse: (bodies: readonly unknown[]) => State,
): Probe<State> {
  const probe = responsesProbe(name, api, sh`api_read application/json ${paths}`, paths.length);
  function toBody({ status, body, message }: ApiResponse, i: number): unknown {
    if (status === 200 || status === 404) return body;
    throw probeFailed(`cannot read the cluster: GET ${paths[i]}: ${status === 0 ? '' : `HTTP ${status}: `}${message}`, {
      fix: 'check the API server with npx konverge status, then run again',
    });
  }
  return { script: probe.script, parse: (out) => parse(probe.parse(out).map(toBody)) };
}

export interface ApiRequest {
  /** The body of a PATCH is a JSON merge patch. */
  readonly method: 'POST' | 'PATCH';
  readonly path: string;
  readonly body: object;
  readonly headers?: readonly string[];
}

function toCurlSection(api: ApiServer, { method, path, body, headers = [] }: ApiRequest): string {
  const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  return [
    curlOption('url', toUrl(api) + path),
    curlOption('request', method),
    ...[`Content-Type: ${contentType}`, ...headers].map((header) => curlOption('header', header)),
    curlOption('data-binary', JSON.stringify(body)),
  ].join('\n');
}

/** curl before 8.2 rejects a line of configuration that is longer than 100 KiB. */
export const isTooLarge = ({ body }: ApiRequest): boolean =>
  Buffer.byteLength(curlOption('data-binary', JSON.stringify(body))) > 100_000;

/**
 * Returns a probe that sends the requests in order, until one has no response within `seconds`. No error shows their
 * bodies. Outside `apply`, each path needs the query `dryRun=All`.
 */
export function requestsProbe(
  name: string,
  api: ApiServer,
  requests: readonly ApiRequest[],
  seconds = 20,
): Probe<readonly ApiResponse[]> {
  const sections = requests.map((request) => toCurlSection(api, request));
  const probe = responsesProbe(name, api, sh`api_send ${seconds} ${sections}`, requests.length);
  return { ...probe, script: { ...probe.script, isSecret: true } };
}
