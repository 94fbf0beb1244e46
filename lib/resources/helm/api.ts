import { commandFailed, probeFailed } from '../../core/errors.ts';
import { getAtPath } from '../../core/objects.ts';
import { type Script, sh } from '../../script/sh.ts';
import { scaledTimeout } from '../../script/timeout.ts';
import type { Reader } from '../contract.ts';
import { defineApiReader } from '../manifests/api-reader.ts';

export interface Response {
  readonly status: number;
  /** Undefined unless the status is 200. */
  readonly body: unknown;
}

export interface Responses {
  /** Why the API server could not be asked. */
  readonly problem: string | undefined;
  get(path: string): Response | undefined;
}

export const missingKubeconfig = (kubeconfig: string): string => `${kubeconfig} is missing`;

/** Defines `api_read`. Without the kubeconfig, the script reports that as the problem and ends. */
export function requireApiReader(kubeconfig: string): Script {
  const kubectl = sh`kubectl --kubeconfig "$kubeconfig" --cache-dir /proc/konverge --request-timeout ${scaledTimeout(15)}s`;
  return sh`if [ ! -r ${kubeconfig} ]; then echo ${`#problem ${missingKubeconfig(kubeconfig)}`}; exit 0; fi
${defineApiReader({ kubeconfig, kubectl })}`;
}

/** @throws ProbeFailed if a response is not JSON */
export function parseResponses(out: Buffer): Responses {
  const texts = new Map<string, { readonly status: number; readonly text: string }>();
  let problem: string | undefined;
  let text = '';
  for (const line of out.toString('utf8').split('\n')) {
    if (!line.startsWith('#')) {
      text += line;
      continue;
    }
    const [, status, path] = /^#(\d{3}) (?:https?:\/\/[^/]+.*?)?(\/(?:apis?\/.*|version))$/.exec(line) ?? [];
    if (line.startsWith('#problem ')) problem = line.slice('#problem '.length);
    else if (path !== undefined) texts.set(normalizePath(path), { status: Number(status), text });
    text = '';
  }
  return {
    problem,
    get(path) {
      const found = texts.get(normalizePath(path));
      return found && { status: found.status, body: found.status === 200 ? parseBody(found.text, path) : undefined };
    },
  };
}

/** Versions of curl differ in the case of the percent-encoding that they print. */
const normalizePath = (path: string): string => path.replaceAll(/%../g, (code) => code.toUpperCase());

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
