import { randomUUID } from 'node:crypto';
import { createReadStream, rmSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { badInput, commandFailed, KonvergeError } from '../../lib/core/errors.ts';
import { gitLoginEnv } from '../../lib/core/git-login.ts';
import { chartPinName, type PinSource, publicUrl, type RemoteChart } from '../../lib/core/pins.ts';
import { isSecret, reveal } from '../../lib/core/secret.ts';
import { withoutCredentials } from '../../lib/core/url-credentials.ts';
import { hashFile } from '../../lib/local/hash-file.ts';
import { runLocal } from '../../lib/local/local-shell.ts';
import { defineQuietRetry } from '../../lib/resources/transfers/retry.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import { downloadRegistryChart } from './chart-registry.ts';
import { downloadRepositoryChart } from './chart-repository.ts';
import { downloadUrl, type Network, notFound, request, requireBody } from './http.ts';

export interface Content {
  readonly file: string;
  readonly sha256: string;
}

export interface Unavailable {
  readonly file?: undefined;
  /** The error of each source. */
  readonly failures: readonly string[];
  /** Whether a source answered that it has no such file, and none failed otherwise. */
  readonly isAbsent: boolean;
}

/**
 * Returns the content of the first source that has `expected`. Otherwise it returns that of the first source that has any.
 * @throws BadInput if a program is missing
 */
export async function fetchContent(
  network: Network,
  sources: readonly PinSource[],
  expected: string | undefined,
): Promise<Content | Unavailable> {
  const errors: KonvergeError[] = [];
  let different: Content | undefined;
  for (const [i, source] of sources.entries()) {
    try {
      const file = await fetchSource(i < sources.length - 1 ? { ...network, hasFallback: true } : network, source);
      await checkContent(file, source);
      const content = { file, sha256: await hashFile(file) };
      if (expected === undefined || content.sha256 === expected) return content;
      different ??= content;
    } catch (error) {
      errors.push(asSourceError(error));
    }
  }
  return different ?? toUnavailable(errors);
}

/** Returns undefined if one of the URLs has a file. It asks only for the first bytes. @throws BadInput without curl */
export async function checkAvailability(network: Network, urls: readonly string[]): Promise<Unavailable | undefined> {
  const errors: KonvergeError[] = [];
  for (const url of urls) {
    try {
      const response = await request(network, url, { headers: ['Range: bytes=0-255'] });
      await checkContent(response.status === 206 ? response.file : requireBody(url, response), { url });
      rmSync(response.file);
      return undefined;
    } catch (error) {
      errors.push(asSourceError(error));
    }
  }
  return toUnavailable(errors);
}

/** @throws the error, unless it is the failure of one source */
function asSourceError(error: unknown): KonvergeError {
  if (!(error instanceof KonvergeError) || error.code === 'BadInput') throw error;
  return error;
}

const toUnavailable = (errors: readonly KonvergeError[]): Unavailable => ({
  failures: errors.map(({ message }) => message),
  isAbsent: errors.every(({ code }) => code === notFound),
});

function fetchSource(network: Network, source: PinSource): Promise<string> {
  if (source.kustomization !== undefined) return renderKustomization(network, source.kustomization);
  return source.chart === undefined ? downloadUrl(network, source.url) : downloadChart(network, source.chart);
}

function downloadChart(network: Network, chart: RemoteChart): Promise<string> {
  const login = chart.login && { user: chart.login.user, password: reveal(chart.login.password) };
  if ('url' in chart) return downloadUrl(network, chart.url, { login });
  const download = chart.repository.startsWith('oci://') ? downloadRegistryChart : downloadRepositoryChart;
  return download(network, chart, login);
}

/** A login page or a page about the file comes with status 200, and must not be pinned in its place. */
async function checkContent(file: string, source: PinSource): Promise<void> {
  const head = await buffer(createReadStream(file, { end: 255 }));
  const problem = findProblem(head, source.chart !== undefined);
  if (problem !== undefined) throw commandFailed(`${describeSource(source)} ${problem}`);
}

function findProblem(head: Buffer, isChart: boolean): string | undefined {
  if (head.length === 0) return 'is empty';
  if (/^\s*<(?:!doctype html|html)\b/i.test(head.toString('utf8'))) return 'is a web page; use the URL of the raw file';
  return isChart && head.toString('hex', 0, 2) !== '1f8b' ? 'is not a chart archive (.tgz)' : undefined;
}

function describeSource(source: PinSource): string {
  if (source.kustomization !== undefined) return publicUrl(source.kustomization);
  return source.chart === undefined ? publicUrl(source.url) : chartPinName(source.chart);
}

/** Renders a remote kustomization, and returns the path of the output. @throws CommandFailed, or BadInput without kubectl */
async function renderKustomization(network: Network, url: string): Promise<string> {
  const file = join(network.workDir, randomUUID());
  const { code, stderr } = await runLocal(sh`${network.exports}
${exportGitLogin(url)}
if command -v kubectl >/dev/null; then set -- kubectl kustomize
elif command -v kustomize >/dev/null; then set -- kustomize build
else exit 127; fi
command -v git >/dev/null || exit 127
${defineQuietRetry(network)}
build() { "$@" -- ${withoutCredentials(url)} >${file}; }
cd ${network.workDir} && retry build "$@"`);
  if (code === 0) return file;
  if (code !== 127) throw commandFailed(`${publicUrl(url)}: ${stderr}`);
  throw badInput(`${publicUrl(url)} is a kustomization, which needs git and kubectl on this machine`, {
    fix: "install git, and the kubectl of your cluster's Kubernetes version",
  });
}

const exportGitLogin = (url: string): Script =>
  sh`export ${Object.entries(gitLoginEnv(url)).map(([name, value]) => `${name}=${isSecret<string>(value) ? reveal(value) : value}`)}`;
