import { publicUrl } from '../../core/pins.ts';
import { named } from '../../script/sections.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import type { Probe } from '../contract.ts';
import type { Availability } from '../downloads.ts';
import { defineFetchUrl } from '../fetch-url.ts';
import { nonEmptyLines } from '../parse.ts';
import { withQuery } from '../query.ts';
import { defineQuietRetry } from '../transfers/retry.ts';

const defineFunctions = shellFile(new URL('./url-status.sh', import.meta.url));

/** Defines `url_status` and `curl_url`. */
export const defineUrlStatus = (): Script => lines(defineFetchUrl, defineQuietRetry(), defineFunctions());

export const notFoundCodes: readonly number[] = [404, 410];

/** Asks the URLs of one file in order. The file is missing only if each of them answers with one of `missingCodes`. */
export function urlsProbe(urls: readonly string[], missingCodes = notFoundCodes): Probe<Availability> {
  const script = sh`${defineUrlStatus()}
for url in ${urls}; do
  status=$(url_status "$url")
  echo "$status"
  case $status in 2??) break ;; esac
done`;
  const parse = (out: Buffer): Availability => toAvailability(urls, nonEmptyLines(out.toString()), missingCodes);
  return withQuery({ kind: 'fixed', output: '200\n' }, { script: named('url-status', script), parse });
}

function toAvailability(
  urls: readonly string[],
  statuses: readonly string[],
  missingCodes: readonly number[],
): Availability {
  if (statuses.some((status) => /^2\d\d$/.test(status))) return { status: 'available' };
  if (statuses.includes('none')) return { status: 'unknown', reason: 'curl is not installed' };
  const answers = urls.map((url, i) => ({ url: publicUrl(url), code: Number(statuses[i]) }));
  return {
    status: answers.every(({ code }) => missingCodes.includes(code)) ? 'missing' : 'unknown',
    reason: answers.map(({ url, code }) => `${url} ${code > 0 ? `returns ${code}` : 'cannot be reached'}`).join(', '),
  };
}
