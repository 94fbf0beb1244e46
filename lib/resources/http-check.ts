import { isIP } from 'node:net';
import { badInput, type KonvergeError } from '../core/errors.ts';
import type { Secret } from '../core/secret.ts';
import { hasUrlCredentials } from '../core/url-credentials.ts';
import { lines, type Script, sh } from '../script/sh.ts';
import type { Resource } from './contract.ts';
import { runWithExitCodes } from './exit-codes.ts';
import { absolutePath } from './files/paths.ts';
import { formatHeaders } from './http-headers.ts';
import type { ConditionState } from './unless.ts';
import { waitFor } from './wait-for.ts';

export interface HttpCheckOptions {
  /** The accepted status codes. Redirects are not followed. Default: 200. */
  readonly status?: number | readonly number[];
  /** Text that the body must contain. */
  readonly contains?: string;
  /** Connects to this IP address in place of the URL's host, which still selects the site and the certificate. */
  readonly address?: string;
  /** Request headers. A Secret appears in no command line. */
  readonly headers?: Readonly<Record<string, string | Secret<string>>>;
  /** A file on the host with the certificates to trust. Default: those of the system. */
  readonly caFile?: string;
  /** Accepts any certificate. */
  readonly insecure?: boolean;
  /** The maximum time to wait. Default: 60. */
  readonly seconds?: number;
}

/**
 * Sends GET requests from the host, with curl, until one gets the expected response. Like `waitFor`, it changes nothing
 * and is skipped under `--check`.
 * @throws BadInput for an invalid option; TimedOut with the last response
 * @example
 * ```ts
 * await ensure(httpCheck('http://localhost:8080/health', { contains: 'ok', seconds: 30 }));
 * ```
 */
export function httpCheck(url: string, options: HttpCheckOptions = {}): Resource<ConditionState> {
  const { status = 200, address, headers = {}, seconds = 60 } = options;
  const codes = typeof status === 'number' ? [status] : status;
  checkOptions(url, codes, { ...options, seconds });
  const wait = waitFor(address === undefined ? url : `${url} at ${address}`, {
    until: requestScript(url, codes, options),
    env: Object.fromEntries(Object.values(headers).map((value, i) => [`header_${i}`, value])),
    seconds,
    fix: 'check that the service is running and listens on this address, and read its log',
  });
  const noCurl = { message: 'curl is not installed', fix: "install it with pkg('curl')", touched: false };
  return {
    ...wait,
    async apply(host, state, prior) {
      await runWithExitCodes(host, sh`command -v curl >/dev/null || exit 80`, { 80: noCurl }, { what: 'find curl' });
      await wait.apply(host, state, prior);
    },
  };
}

function requestScript(url: string, codes: readonly number[], options: HttpCheckOptions): Script {
  const { contains, address, headers = {}, caFile, insecure = false } = options;
  const isLoopback = /^(localhost|127(\.\d+){3}|\[::1\])$/.test(new URL(url).hostname);
  const flags = [
    ...(contains === undefined ? ['-o', '/dev/null'] : []),
    ...(caFile === undefined ? [] : ['--cacert', absolutePath(`httpCheck ${url}: caFile`, caFile)]),
    ...(insecure ? ['-k'] : []),
    ...(address === undefined ? [] : ['--connect-to', `::${isIP(address) === 6 ? `[${address}]` : address}:`]),
    ...(isLoopback || address !== undefined ? ['--noproxy', '*'] : []),
  ];
  // A custom probe that includes this script gets no secret variables, and must not send the request without them.
  const addHeaders = Object.keys(headers).map(
    (name, i) => sh`eval ${`value=$header_${i}`}; [ "$value" ] || exit 1
headers=$headers${`${name}: `}$value${'\n'}`,
  );
  return sh`headers=
${lines(...addHeaders)}
response=$(printf %s "$headers" | curl -q -gsS --connect-timeout 10 -H @- -w '\n%{http_code}' ${flags} --url ${url}) || exit
code=\${response##*[!0-9]}
expected=${codes.join(' or ')} text=${contains ?? ''}
case " $expected " in *" $code "*) ;; *) echo "the status is $code, not $expected"; exit 1 ;; esac
case \${response%?"$code"} in *"$text"*) ;; *) printf 'the body does not contain: %s\n' "$text"; exit 1 ;; esac`;
}

function checkOptions(
  url: string,
  codes: readonly number[],
  { address, headers = {}, seconds }: HttpCheckOptions,
): void {
  const invalid = (what: string, fix: string): KonvergeError => badInput(`httpCheck: ${what}`, { fix });
  if (!/^https?:\/\/\S+$/.test(url) || !URL.canParse(url)) {
    throw invalid('the URL is not valid', 'use a full URL that starts with http:// or https://');
  }
  if (hasUrlCredentials(url)) throw invalid('the URL has credentials', 'send an Authorization header as a Secret');
  if (address !== undefined && isIP(address) === 0)
    throw invalid(`${address} is not an IP address`, "write one such as '127.0.0.1'; a port belongs in the URL");
  if (codes.length === 0 || !codes.every((code) => Number.isInteger(code) && code >= 100 && code <= 599)) {
    throw invalid(`[${codes.join(', ')}] is not a list of status codes`, 'use numbers from 100 to 599');
  }
  if (!Number.isSafeInteger(seconds) || Number(seconds) < 0)
    throw invalid(`seconds is ${seconds}`, 'use a whole number');
  formatHeaders('httpCheck', headers);
}
