// Sends many dry runs over one connection, where dry-run.ts starts kubectl for each.

import { type Probe, scaledTimeout, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { adminConf } from '../paths.ts';
import type { ApiServer } from './kubectl.ts';
import { defineApiReader } from './reader.ts';

export interface CreateRequest {
  /** Without a query. */
  readonly path: string;
  readonly body: object;
  /** kubectl's flags for impersonation. */
  readonly creator?: readonly string[];
}

/** A webhook that hangs ends the whole probe. */
const requestSeconds = 5;
const totalSeconds = 60;

const toHeader = (flag: string): string =>
  flag.replace(/^--as=/, 'Impersonate-User: ').replace(/^--as-group=/, 'Impersonate-Group: ');

/** Returns a section of curl's configuration. JSON text has no control characters, so JSON's quoting is also curl's. */
function toSection(server: string, { path, body, creator = [] }: CreateRequest): string {
  const options = [
    ['url', `${server}${path}?dryRun=All`],
    ...['Content-Type: application/json', ...creator.map(toHeader)].map((header) => ['header', header]),
    ['data-binary', JSON.stringify(body)],
    ['write-out', String.raw`%{http_code}\n`],
    ['output', '/dev/null'],
    ['user-agent', 'konverge'],
    ['noproxy', '*'],
    ['cacert', '/dev/fd/4'],
    ['cert', '/dev/fd/5'],
    ['key', '/dev/fd/6'],
  ];
  return options.map(([name, value]) => `${name} = ${JSON.stringify(value)}\n`).join('');
}

/**
 * Returns the HTTP status of each request, in order. The list ends before the first request without a response, and is
 * empty if curl cannot be used.
 */
export function bulkDryRunProbe(api: ApiServer, requests: readonly CreateRequest[]): Probe<readonly number[]> {
  const server = `https://${api.address}:${api.port}`;
  const sections = requests.map((request) => toSection(server, request));
  const script = sh`${defineApiReader({ kubeconfig: adminConf, server, kubectl: sh`false` })}
[ -n "$server" ] || exit 0
limit="max-time = ${scaledTimeout(requestSeconds)}" separator=
for section in ${sections}; do
  printf '%s\n%s%s\n' "$separator" "$section" "$limit"
  separator=next
done | timeout ${scaledTimeout(totalSeconds)} curl -q -s --fail-early -K - 2>/dev/null 4<<CA 5<<CERT 6<<KEY
$ca
CA
$cert
CERT
$key
KEY
exit 0`;
  return {
    script: named('bulk-dry-run', script),
    parse: (out) => (out.toString('utf8').match(/^[1-5]\d\d$/gm) ?? []).map(Number),
  };
}
