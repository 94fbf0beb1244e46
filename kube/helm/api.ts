import { commandFailed } from '../../lib/core/errors.ts';
import { getAtPath } from '../../lib/core/objects.ts';
import type { Reader } from '../../lib/resources/contract.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import { probeKubectl } from '../api/kubectl.ts';
import { type ApiResponse, defineApiClient, parseResponse, splitResponses } from '../api/request.ts';

export interface Responses {
  /** Why the API server could not be asked. */
  readonly problem: string | undefined;
  get(path: string): ApiResponse | undefined;
}

export const missingKubeconfig = (kubeconfig: string): string => `${kubeconfig} is missing`;

/** Defines `api_read`. Without the kubeconfig, the script reports that as the problem and ends. */
export function requireApiReader(kubeconfig: string): Script {
  const kubectl = probeKubectl(sh`"$kubeconfig"`);
  return sh`if [ ! -r ${kubeconfig} ]; then echo ${`#problem ${missingKubeconfig(kubeconfig)}`}; exit 0; fi
${defineApiClient({ kubeconfig, kubectl })}`;
}

/** @throws ProbeFailed if a response is not JSON */
export function parseResponses(out: Buffer): Responses {
  const { responses, problem } = splitResponses(out);
  const byPath = new Map(responses.map((response) => [response.path, response]));
  return {
    problem,
    get(path) {
      const found = byPath.get(path);
      return found && parseResponse(found);
    },
  };
}

/** Returns undefined only if the path does not exist. @throws CommandFailed if the read failed */
export function bodyIfFound(responses: Responses, path: string): unknown {
  const response = responses.get(path);
  if (response?.status === 200 || response?.status === 404) return response.body;
  throw unreadableCluster(describeFailure(responses, path));
}

/** Returns why a path has no body. */
export function describeFailure(responses: Responses, path: string): string {
  const response = responses.get(path);
  const reason = response === undefined ? 'no response' : `HTTP ${response.status}: ${response.message}`;
  return responses.problem ?? `GET ${path}: ${reason}`;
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
