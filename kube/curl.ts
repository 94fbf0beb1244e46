import { type UrlCredentials, withoutCredentials } from '../lib/core/url-credentials.ts';
import { curlOption } from '../lib/resources/fetch-url.ts';

/** The options of curl that end a download which does not start, or which stalls. */
export const curlLimits: readonly string[] = ['--connect-timeout', '20', '--speed-limit', '1000', '--speed-time', '60'];

/** Returns the two lines of configuration for a request. The second is empty without a login. */
export const curlRequest = (url: string, login: UrlCredentials | undefined): readonly string[] => [
  curlOption('url', withoutCredentials(url)),
  login === undefined ? '' : curlOption('user', `${login.user}:${login.password}`),
];

/** Parallel requests hide the latency of small files. More than this would be unfair to public mirrors. */
export const maxDownloads = 4;
