// Recognizes why a transfer failed, from the error output of its program. A failure that no list has is permanent.
// The lists are read by `grep -Ei`, so they use only the syntax of POSIX.

const status = '(408|429|50[0234]|52[0-4])';

/** The server is overloaded, or the connection broke. */
export const transientFailures: readonly string[] = [
  // An HTTP status, as curl, wget, git, dnf, containerd, Helm and skopeo print it. apt puts it between double spaces.
  `(error|status|code|HTTP(/[0-9.]+)?|response|registry):? ${status}([^0-9a-z.]|$)`,
  `  ${status}  `,
  `${status} [(]?(Request Time|Too Many|Internal Server|Bad Gateway|Service|Gateway Time)[a-z -]*`,
  'too ?many ?requests',
  // libcurl's codes for HTTP/2 errors, a partial file, an empty reply, and errors in sending.
  'curl(:| error) [(](16|18|52|55|92)[)]',
  'Recv failure|Failure when receiving|Empty reply|SSL_ERROR_SYSCALL|bad record mac|Operation (too slow|timed out)',
  'connection (reset|closed)|closed (idle )?connection|broken pipe|(unexpected|early|:) EOF',
  // apt, and GnuTLS
  'Connection failed|  Connection timed out|Error (reading from|writing to the) server|Undetermined Error',
  'non-properly terminated|Error in the pu(ll|sh) function',
  // The wget of BusyBox
  'error getting response|download timed out',
  // Programs in Go
  'read tcp|stream error|GOAWAY|connection (lost|broken)|handshake timeout|timeout awaiting|short read',
  // watch-pull.sh has ended a stalled pull, or containerd has.
  'no progress|context canceled',
  // containerd has found the image, and reports only the error of its first mirror, which may never have had it.
  'could not fetch content descriptor|failed open: .*dial tcp',
];

/** These messages can follow a 404 as well as a 503. */
export const ambiguousFailures: readonly string[] = [
  // apt tries several URLs for an index, and reports the status of the first.
  'Failed to fetch [^ ]*/(Packages|Sources|(Translation|Contents|Components|Commands)-[^ /]*)([.][a-z0-9]+)?  404',
  // apt gives no status for Release.gpg, and dnf none for a package.
  ' Release. is (not|no longer) signed',
  'all mirrors were already tried',
];

export const unreachableFailures: readonly string[] = [
  'Connection (refused|time(d )?out)|(Failed to|Could not|Unable to|can.t) connect|No route to host|is unreachable',
  '(Could not|unable to) resolve (host|proxy|[^a-z ])|failure resolving|Resolving timed out|bad address|dial tcp',
];

/** Returns the line with which retry.sh ends a transfer that it has tried several times. */
const findAttempts = (output: string): string | undefined => /^gave up after \d+ attempts.*/m.exec(output)?.[0];

/** Adds that line of `output` to a message, if there is one. */
export const withAttempts = (message: string, output: string): string =>
  [message, findAttempts(output) ?? []].flat().join('; ');

/** The end of a transfer whose failures were transient. It says nothing about what the source has. */
export const failingSource = /attempts: the source keeps failing/;

export const failingSourceFix =
  'the server or a proxy is overloaded, or drops connections: run again later, or use another mirror';

const transferFixes: readonly (readonly [RegExp, string])[] = [
  [
    /destination policy: /,
    'correct the redirect that containerd denies, or turn off enforce_destination_policy; see "Redirects of registries" in node_modules/konverge/docs/operations/upgrade.md',
  ],
  [failingSource, failingSourceFix],
  [
    /SSL certificate problem|x509: |certificate verification failed|certificate of .* is not trusted|cannot verify .*certificate/i,
    "check the server's certificate and the host's clock; if a private CA signed it, make the host trust that CA",
  ],
  [
    /error:? 40[13]\b|40[13] +(?:Unauthorized|Forbidden)|Authentication Failed/i,
    'check the name or URL, and the credentials for this source',
  ],
  [/attempts: the source is unreachable/, 'check the URL, and that the host can reach it (DNS, proxy, firewall)'],
];

/** Returns a fix if the transfer failed because of the connection or the server, and not because of its content. */
export const suggestTransferFix = (output: string): string | undefined =>
  transferFixes.find(([pattern]) => pattern.test(output))?.[1];
