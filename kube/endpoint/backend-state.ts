import { type Context, command, type Probe, type Resource, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import { named, poll, withQuery } from '../../lib/internal.ts';

export const adminPaths = {
  /** haproxy's admin socket. Only root can use it. */
  socket: '/var/lib/haproxy/konverge.sock',
  /** Holds a marker file per server that konverge drained. Like haproxy's own state, it does not survive a reboot. */
  markers: '/run/konverge/out-of-service',
};

/**
 * Defines shell functions. `admin` sends a command to haproxy. `read_state` sets `up` (2 if haproxy has marked the server
 * as up) and `out` (nonzero if it is drained or in maintenance), and fails if haproxy does not respond. `is_down` asks
 * the server itself. `has_other_server` succeeds if another server can take clients. For the format, see
 * `show servers state` in the haproxy management guide, section 9.3: in field 7, 1 means maintenance and 8 means drain.
 */
const defineHelpers = (socket: string): Script => sh`
admin() { printf '%s\n' "$1" | socat -t 5 - ${`UNIX-CONNECT:${socket}`}; }
read_state() {
  state=$(admin 'show servers state apiservers' | awk -v name="$1" '$4 == name { print $6, $7, $5 ":" $19 }')
  [ -n "$state" ] || return 1
  set -- $state
  up=$1 out=$(($2 & 9)) address=$3
}
is_down() { read_state "$1" && ! curl -fsk --noproxy '*' --max-time ${scaledTimeout(3)} -o /dev/null "https://$address/readyz"; }
has_other_server() {
  admin 'show servers state apiservers' |
    awk -v name="$1" '$4 != name && $6 == 2 && $7 % 2 == 0 && int($7 / 8) % 2 == 0 { n++ } END { exit n == 0 }'
}`;

/**
 * Drains an API server in this host's haproxy: it gets no new connections and keeps existing ones. Its health check is
 * suspended, because haproxy would close those connections as soon as the stopping server fails /readyz. A marker file
 * lets the next run restore it after an interruption. Nothing is done if haproxy is not running or an operator has
 * already disabled the server. The last available server is never drained: a short wait is better than a refused
 * connection, and kubeadm itself connects through haproxy.
 */
export function backendDrained(server: string, { socket, markers } = adminPaths): Resource<unknown> {
  return command(`drain haproxy backend ${server}`, {
    changes: [{ path: 'state', from: 'ready', to: 'drain' }],
    unless: sh`${defineHelpers(socket)}
read_state ${server} || exit 0
[ "$out" -ne 0 ] || ! has_other_server ${server}`,
    run: sh`${defineHelpers(socket)}
mkdir -p ${markers} && : >${`${markers}/${server}`} || exit 1
admin ${`set server apiservers/${server} state drain; disable health apiservers/${server}`}`,
  });
}

/**
 * Re-enables an API server that konverge drained, and waits until haproxy reports it as up. With `onlyIfUp`, one that
 * is down stays drained.
 */
export function backendRestored(server: string, { socket, markers } = adminPaths, onlyIfUp = false): Resource<unknown> {
  const marker = `${markers}/${server}`;
  const waitUntil = (condition: Script): Script => sh`${poll(condition, { seconds: 120 })} ||
  { echo ${`haproxy still reports the API server of ${server} as down`} >&2; exit 1; }`;
  return command(`enable haproxy backend ${server}`, {
    changes: [{ path: 'state', from: 'drain', to: 'ready' }],
    unless: onlyIfUp
      ? sh`${defineHelpers(socket)}
[ ! -e ${marker} ] || is_down ${server}`
      : sh`[ ! -e ${marker} ]`,
    run: sh`${defineHelpers(socket)}
${waitUntil(sh`! is_down ${server}`)}
admin ${`enable health apiservers/${server}; set server apiservers/${server} state ready`} || :
${waitUntil(sh`! { read_state ${server} && [ "$up" -ne 2 ]; }`)}
rm -f ${marker}`,
    timeout: 300,
  });
}

/** Closes all client connections of the haproxy behind a virtual IP. */
export const closeSessions: Script = sh`${defineHelpers(adminPaths.socket)}
admin "$(admin 'show servers state apiservers' | awk '$2 == "apiservers" { printf "shutdown sessions server apiservers/%s;", $4 }')"`;

/** Lists the servers that are drained by konverge and down. A marker can outlast its drain, if the node was replaced. */
export const downBackendsProbe = ({ socket, markers } = adminPaths): Probe<readonly string[]> =>
  withQuery(
    { kind: 'fixed', output: '' },
    {
      script: named(
        'down-backends',
        sh`${defineHelpers(socket)}
for marker in ${markers}/*; do
  if [ -e "$marker" ] && is_down "\${marker##*/}" && [ "$out" -ne 0 ]; then echo "down \${marker##*/}"; fi
done`,
      ),
      parse: (out) => [...out.toString('utf8').matchAll(/^down (\S+)$/gm)].map(([, name = '']) => name),
      assumed: [],
    },
  );

/** Re-enables the backends that an interrupted run left drained, and notes those that are still down. */
export async function restoreBackends(
  { ensure, read, note }: Context,
  backends: readonly { readonly name: string }[],
  paths = adminPaths,
): Promise<void> {
  await ensure(backends.map(({ name }) => backendRestored(name, paths, true)));
  for (const name of await read(downBackendsProbe(paths))) {
    note(`the haproxy backend ${name} stays disabled, because its API server is down; run site again once it is up`);
  }
}
