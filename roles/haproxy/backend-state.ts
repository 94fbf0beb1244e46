import { command, type Resource, type Script, scaledTimeout, sh } from '../../lib/index.ts';

interface Controls {
  /** where haproxy takes orders; of root alone */
  readonly socket: string;
  /** one file a server that konverge took out; in memory, as haproxy's own states are: a reboot ends both */
  readonly leases: string;
}

export const adminPaths: Controls = {
  socket: '/var/lib/haproxy/konverge.sock',
  leases: '/run/konverge/out-of-service',
};

/**
 * Defines `ask`; `look`, which sets `up` (2 = it gets clients) and `out` (not 0 = somebody took it out) of a server, and fails
 * when no haproxy answers; and `others`, which succeeds when clients can be sent to another one. Source of the format:
 * `show servers state`, haproxy management guide, 9.3; in its 7th field 1 is maintenance and 8 is drain.
 */
const defineLook = (socket: string): Script => sh`
ask() { printf '%s\n' "$1" | socat -t 5 - ${`UNIX-CONNECT:${socket}`}; }
look() {
  state=$(ask 'show servers state apiservers' | awk -v name="$1" '$4 == name { print $6, $7 }')
  [ -n "$state" ] || return 1
  up=\${state% *} out=$((\${state#* } & 9))
}
others() {
  ask 'show servers state apiservers' |
    awk -v name="$1" '$4 != name && $6 == 2 && $7 % 2 == 0 && int($7 / 8) % 2 == 0 { n++ } END { exit n == 0 }'
}`;

/**
 * The haproxy of the host that is asked sends no new client to this API server; connections that stand are left alone. It is a
 * lease: whichever run comes next gives back what a killed one took. What an operator took out counts, and stays his.
 * A host whose haproxy does not run sends nobody anywhere. The last one that clients can be sent to stays: a short wait is better
 * than a refusal, and kubeadm itself asks the API by this way.
 */
export function backendDrained(server: string, { socket, leases } = adminPaths): Resource<unknown> {
  return command(`haproxy sends no new clients to ${server}`, {
    changes: [{ path: 'backend', from: 'in service', to: 'out of service for a while' }],
    unless: sh`${defineLook(socket)}
look ${server} || exit 0
[ "$out" -ne 0 ] || ! others ${server}`,
    run: sh`${defineLook(socket)}
mkdir -p ${leases} && : >${`${leases}/${server}`} || exit 1
ask ${`set server apiservers/${server} state drain`}`,
  });
}

/** haproxy sends clients to this API server again, if it was konverge that took it out, and has found it ready. */
export function backendRestored(server: string, { socket, leases } = adminPaths): Resource<unknown> {
  const lease = `${leases}/${server}`;
  return command(`haproxy sends clients to ${server} again`, {
    changes: [{ path: 'backend', from: 'out of service for a while', to: 'in service' }],
    unless: sh`[ ! -e ${lease} ]`,
    run: sh`${defineLook(socket)}
ask ${`set server apiservers/${server} state ready`}
n=0
while look ${server} && [ "$up" -ne 2 ]; do
  n=$((n + 1)); [ $n -lt ${scaledTimeout(60)} ] || { echo ${`haproxy does not find the API server of ${server} ready`} >&2; exit 1; }
  sleep 1
done
rm -f ${lease}`,
    timeout: 120,
  });
}
