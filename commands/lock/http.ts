import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { curlLimits, curlRequest } from '../../kube/curl.ts';
import { badInput, commandFailed, KonvergeError } from '../../lib/core/errors.ts';
import { tryReadFile } from '../../lib/core/paths.ts';
import { publicUrl } from '../../lib/core/pins.ts';
import { parseUrlCredentials, type UrlCredentials } from '../../lib/core/url-credentials.ts';
import { runLocal } from '../../lib/local/local-shell.ts';
import { curlOption } from '../../lib/resources/fetch-url.ts';
import { failingSource, withAttempts } from '../../lib/resources/transfers/failures.ts';
import { defineQuietRetry, type RetryOptions } from '../../lib/resources/transfers/retry.ts';
import { lines, type Script, sh } from '../../lib/script/sh.ts';

export interface RequestOptions {
  /** Credentials in the URL take precedence. */
  readonly login?: UrlCredentials | undefined;
  readonly headers?: readonly string[];
}

export interface Response {
  readonly status: number;
  /** The headers of every response, including redirects. */
  readonly headers: string;
  /** The file that holds the body. */
  readonly file: string;
}

/** The exit code for a status of 400 or above, as with `curl --fail`. */
const httpErrorCode = 22;

/**
 * Sends a GET request with curl, with the same limits and retries as a host's downloads. Everything that may be secret is
 * passed on stdin. After a redirect to another host, curl sends no credentials.
 * @throws CommandFailed if there is no complete response, or the server stays overloaded
 */
export async function request(network: Network, url: string, options: RequestOptions = {}): Promise<Response> {
  const file = join(network.workDir, randomUUID());
  const headers = (options.headers ?? []).map((header) => curlOption('header', header));
  const config = [...curlRequest(url, parseUrlCredentials(url) ?? options.login), ...headers];
  const { code, stdout, stderr } = await runLocal(sh`${network.exports}
${defineQuietRetry(network)}
send() {
  : >${file}
  status=$(printf '%s\n' ${config} | curl -gsSLN ${curlLimits} --proto =http,https -D ${`${file}.headers`} -o ${file} -w '%{http_code}' -K -) || return
  echo "$status"
  [ "$status" -lt 400 ] || { print_with_retry_after "HTTP $status" "$(cat ${`${file}.headers`})"; return ${httpErrorCode}; }
}
retry send`);
  if (code === 127) throw badInput('curl is not installed on this machine', { fix: 'install curl' });
  if (code !== 0 && (code !== httpErrorCode || failingSource.test(stderr)))
    throw commandFailed(withAttempts(`${publicUrl(url)}: ${stderr.split('\n', 1).join('')}`, stderr));
  return {
    status: Number(stdout.trim().split('\n').at(-1)),
    headers: tryReadFile(`${file}.headers`)?.toString('latin1') ?? '',
    file,
  };
}

/** The code of an error which says that the server is reachable, but does not have the content. */
export const notFound = 'NotFound';

/** Returns the file with the body. @throws NotFound or CommandFailed unless the status is 200 */
export function requireBody(url: string, { status, file }: Response): string {
  if (status === 200) return file;
  const reason = status === 401 || status === 403 ? ' (the login is missing or was rejected)' : '';
  throw new KonvergeError(status === 404 ? notFound : 'CommandFailed', `${publicUrl(url)}: HTTP ${status}${reason}`);
}

/** Returns the path of the downloaded file. @throws NotFound or CommandFailed */
export const downloadUrl = async (network: Network, url: string, options?: RequestOptions): Promise<string> =>
  requireBody(url, await request(network, url, options));

// How programs on the controller reach upstream.

export interface NetworkSettings {
  readonly proxy?: { readonly http: string; readonly https: string; readonly except: readonly string[] } | undefined;
  /** CA certificates in PEM format, in addition to those of this machine. */
  readonly trustedCAs?: string | undefined;
}

/** The environment of a series of downloads. */
export interface Network extends RetryOptions {
  /** A directory for temporary files. */
  readonly workDir: string;
  /** Exports the proxy and the CAs for curl, git and Go programs. */
  readonly exports: Script;
}

export const openNetwork = ({ proxy, trustedCAs }: NetworkSettings, workDir: string): Network => ({
  workDir,
  exports: lines(proxyExports(proxy), trustedCAs === undefined ? sh`` : caExports(trustedCAs, workDir)),
});

const proxyVariables = ['http_proxy', 'https_proxy', 'HTTPS_PROXY', 'all_proxy', 'ALL_PROXY'];

/** The environment takes precedence, even if it is empty, because the controller may be in another network than the hosts. */
function proxyExports(proxy: NetworkSettings['proxy']): Script {
  if (proxy === undefined || proxyVariables.some((name) => process.env[name] !== undefined)) return sh``;
  const except = [...proxy.except, process.env['no_proxy'] ?? process.env['NO_PROXY'] ?? ''].filter(Boolean).join(',');
  return sh`export http_proxy=${proxy.http} https_proxy=${proxy.https} no_proxy=${except} NO_PROXY=${except}`;
}

const systemCaFiles = ['/etc/ssl/certs/ca-certificates.crt', '/etc/pki/tls/certs/ca-bundle.crt', '/etc/ssl/cert.pem'];

/** These variables replace the system's CAs, so the file repeats them. */
function caExports(trustedCAs: string, workDir: string): Script {
  const candidates = [process.env['CURL_CA_BUNDLE'], process.env['SSL_CERT_FILE'], ...systemCaFiles];
  const system = candidates.map((path) => tryReadFile(path ?? '')).find((content) => content !== undefined);
  const file = join(workDir, 'ca.pem');
  writeFileSync(file, `${system?.toString('utf8') ?? rootCertificates.join('\n')}\n${trustedCAs}\n`);
  return sh`export CURL_CA_BUNDLE=${file} SSL_CERT_FILE=${file} GIT_SSL_CAINFO=${file}`;
}
