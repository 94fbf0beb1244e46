import { type UrlCredentials, withoutCredentials } from '../lib/core/url-credentials.ts';

/** The options of curl that end a download which does not start, or which stalls. */
export const curlLimits: readonly string[] = ['--connect-timeout', '20', '--speed-limit', '1000', '--speed-time', '60'];

/** Formats one line of the configuration that `curl -K -` reads, which keeps its value out of the arguments. */
export const curlOption = (name: string, value: string): string =>
  `${name} = "${value.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"`;

/** Returns the two lines of configuration for a request. The second is empty without a login. */
export const curlRequest = (url: string, login: UrlCredentials | undefined): readonly string[] => [
  curlOption('url', withoutCredentials(url)),
  login === undefined ? '' : curlOption('user', `${login.user}:${login.password}`),
];

/** Parallel requests hide the latency of small files. More than this would be unfair to public mirrors. */
export const maxDownloads = 4;
