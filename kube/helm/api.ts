import { commandFailed, probeFailed } from '../../lib/core/errors.ts';
import { getAtPath } from '../../lib/core/objects.ts';
import type { Reader } from '../../lib/resources/contract.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import { probeKubectl } from '../api/kubectl.ts';
import { defineApiReader } from '../api/reader.ts';

export interface Response {
  readonly status: number;
  /** Undefined unless the status is 200. */
  readonly body: unknown;
  /** The request, the status and the API server's message. Undefined if the status is 200. */
  readonly error: string | undefined;
}

export interface Responses {
  /** Why the API server could not be asked. */
  readonly problem: string | undefined;
  get(path: string): Response | undefined;
}

export const missingKubeconfig = (kubeconfig: string): string => `${kubeconfig} is missing`;

/** Defines `api_read`. Without the kubeconfig, the script reports that as the problem and ends. */
export function requireApiReader(kubeconfig: string): Script {
  const kubectl = probeKubectl(sh`"$kubeconfig"`);
  return sh`if [ ! -r ${kubeconfig} ]; then echo ${`#problem ${missingKubeconfig(kubeconfig)}`}; exit 0; fi
${defineApiReader({ kubeconfig, kubectl })}`;
}

/** @throws ProbeFailed if a response is not JSON */
export function parseResponses(out: Buffer): Responses {
  const texts = new Map<string, { readonly status: number; readonly pages: readonly string[] }>();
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
    const [, status, path] = /^#(\d{3}) (.*)$/.exec(line) ?? [];
    if (line.startsWith('#problem ')) problem = line.slice('#problem '.length);
    else if (path !== undefined) texts.set(path, { status: Number(status), pages });
    pages = [];
  }
  return {
    problem,
    get(path) {
      const found = texts.get(path);
      return found && toResponse(path, found.status, found.pages);
    },
  };
}

function toResponse(path: string, status: number, pages: readonly string[]): Response {
  if (status !== 200) {
    return { status, body: undefined, error: `GET ${path}: HTTP ${status}: ${statusMessage(pages.join(''))}` };
  }
  const bodies = pages.map((page) => parseBody(page, path));
  const body = bodies.length === 1 ? bodies[0] : { items: bodies.flatMap((page) => listAt(page, 'items')) };
  return { status, body, error: undefined };
}

/** Returns the message of a Status. Some errors, such as the 429 of priority and fairness, are plain text. */
function statusMessage(text: string): string {
  try {
    return stringAt(JSON.parse(text), 'message') ?? text;
  } catch {
    return text;
  }
}

/** Returns undefined only if the path does not exist. @throws CommandFailed if the read failed */
export function bodyIfFound(responses: Responses, path: string): unknown {
  const response = responses.get(path);
  if (response?.status === 200 || response?.status === 404) return response.body;
  throw unreadableCluster(describeFailure(responses, path));
}

/** Returns why a path has no body. */
export const describeFailure = (responses: Responses, path: string): string =>
  responses.problem ?? responses.get(path)?.error ?? `GET ${path}: no response`;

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

/** Reads paths of the API in one round trip. @throws CommandFailed if the API server does not respond */
export async function readApi(host: Reader, kubeconfig: string, paths: readonly string[]): Promise<Responses> {
  if (paths.length === 0) return parseResponses(Buffer.alloc(0));
  const script = sh`${requireApiReader(kubeconfig)}
api_read application/json ${[...new Set(paths)]} || :`;
  const responses = parseResponses((await host.run(script, { what: 'read the cluster', secret: true })).stdout);
  if (responses.problem !== undefined) throw unreadableCluster(responses.problem);
  return responses;
}

export const unreadableCluster = (problem: string): Error =>
  commandFailed(`cannot read the cluster: ${problem}`, {
    fix: 'check that the cluster is running and that the kubeconfig is valid, then run again',
  });

/** Encodes one segment of a path, or one value of a query. */
export const encodeSegment = (text: string): string =>
  encodeURIComponent(text).replaceAll(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16)}`);

export function stringAt(value: unknown, ...path: readonly string[]): string | undefined {
  const found = getAtPath(value, path);
  return typeof found === 'string' ? found : undefined;
}

export function listAt(value: unknown, ...path: readonly string[]): readonly unknown[] {
  const found = getAtPath(value, path);
  return Array.isArray(found) ? found : [];
}
