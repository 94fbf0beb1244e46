import { badInput } from '../../core/errors.ts';
import { checkHostData } from '../../core/host-data.ts';
import { composedSecret, containsSecret, isSecret, type Secret } from '../../core/secret.ts';
import { isSha256 } from '../../schema/fields.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import type { ExitCodeErrors } from '../exit-codes.ts';
import { defineFetchUrl } from '../fetch-url.ts';
import { formatHeaders, type HttpHeaders } from '../http-headers.ts';
import type { Source } from '../needs.ts';
import { defineRetry, defineTimer, type RetryOptions } from '../transfers/retry.ts';

/** A source whose checksum may be unknown. */
export interface FetchSource extends Pick<Source, 'urls'> {
  readonly sha256: string | false;
}

/** Downloads are limited by a minimum speed. This timeout, in seconds, only ends one that hangs regardless. */
export const fetchTimeout = 3600;

/** @throws BadInput unless there is at least one http(s) URL */
export function checkUrls(what: string, urls: readonly string[]): void {
  checkHostData(`${what}: urls`, urls);
  if (urls.length === 0) throw badInput(`${what}: urls is empty`, { fix: 'set at least one URL' });
  const invalid = urls.find((url) => !/^https?:\/\/[^\s]+$/.test(url));
  if (invalid !== undefined)
    throw badInput(`${what}: ${JSON.stringify(invalid)} is not an http or https URL`, {
      fix: 'use a full URL that starts with http:// or https://',
    });
}

/** @throws BadInput unless there is at least one http(s) URL and a full sha256 */
export function checkSource(what: string, { urls, sha256 }: Source): void {
  checkUrls(what, urls);
  if (!isSha256(sha256)) {
    throw badInput(`${what}: ${JSON.stringify(sha256)} is not a sha256 (64 lower-case hex digits)`, {
      fix: 'copy the checksum from the publisher of the file',
    });
  }
}

const defineFetch = shellFile(new URL('./fetch.sh', import.meta.url));
const defineHeaders = shellFile(new URL('./fetch-headers.sh', import.meta.url));

/** Like curl, it keeps these from other servers even if they are plain text. */
const ownHeaders = /^(authorization|cookie|host):/i;

/** Returns the stdin of `fetchScript`. A secret header does not follow a redirect to another origin. @throws BadInput */
export function headersInput(what: string, headers: HttpHeaders): Secret<string> | undefined {
  const values = Object.values(headers);
  const rows = formatHeaders(what, headers).map((line, i) => {
    const isOwn = isSecret(values[i]) || containsSecret(line) || ownHeaders.test(line);
    return `${isOwn ? 'own' : 'any'} ${line}`;
  });
  return rows.length === 0 ? undefined : composedSecret(rows.join('\n'));
}

/**
 * Downloads to `$part`, which the caller sets, and verifies the checksum. On failure it exits with a code from
 * `fetchErrors`. An interrupted download is resumed, and data with a wrong checksum is discarded. Each failed source is
 * reported on stderr with the reason. `sum_of` remains defined. A source fails after `stallSeconds` below 1000 bytes per
 * second. Without a checksum, nothing is resumed. With `hasHeaders`, it reads `headersInput` from stdin, and needs curl.
 */
export const fetchScript = (
  { urls, sha256, hasFallback }: FetchSource & RetryOptions,
  stallSeconds = 60,
  hasHeaders = false,
): Script => sh`
${defineSumOf}
${defineFetchUrl}
${defineRetry({ hasFallback })}
${defineTimer()}
${defineFetch()}
${hasHeaders ? lines(defineHeaders(), sh`command -v curl >/dev/null 2>&1 || exit 84`) : sh``}
fetch "$part" ${sha256 || ''} ${stallSeconds} ${hasHeaders ? sh`"$(cat)"` : ''} ${urls}`;

export const fetchErrors = (what: string): ExitCodeErrors => ({
  80: { message: `${what}: neither curl nor wget is installed`, fix: 'install curl on the host', touched: false },
  81: {
    message: `${what}: no space left on the device`,
    fix: 'free space on that file system (df -h), then run again',
  },
  82: {
    message: `${what}: no source provided the expected file`,
    fix: 'check the version, URL and sha256 of each source; test the URL on the host with curl -v',
    isTransfer: true,
    touched: false,
  },
  84: { message: `${what}: headers need curl`, fix: "install it with pkg('curl')", touched: false },
  83: { message: `${what}: cannot write the download on the host`, touched: false },
});

/**
 * Defines `sum_of FILE`, which prints the sha256 of a large file and fails if it is unreadable. openssl(1) uses the
 * CPU's SHA extensions and is three to six times as fast as coreutils on Debian 12.
 */
export const defineSumOf: Script = sh`sum_of() {
  digest=$(openssl dgst -sha256 -r <"$1" 2>/dev/null || sha256sum <"$1") && echo "\${digest%% *}"
}`;
