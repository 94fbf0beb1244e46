import { haproxyConfig } from '../../kube/endpoint/haproxy.ts';
import { type AnyResource, lines, precondition, refused, sh, waitFor } from '../../lib/index.ts';
import { named, withQuery } from '../../lib/internal.ts';

/** Refuses to add a listener, given as `*:PORT` or `ADDRESS:PORT`, that another program has. */
export function listenersAreFree(listeners: readonly string[]): AnyResource {
  const checks = listeners.map((listener) => {
    const [address, port] = listener.split(':');
    const filter = `sport = :${port}${address === '*' ? '' : ` and ( src ${address} or src 0.0.0.0/32 )`}`;
    return sh`grep -qsxF ${`    bind ${listener}`} ${haproxyConfig} || ss -Hltnp ${filter} 2>/dev/null || :`;
  });

  return precondition('conflicts', 'ports of haproxy', {
    probe: withQuery(
      { kind: 'fixed', output: '' },
      { script: named('haproxy-ports', lines(...checks)), parse: (out: Buffer) => out.toString() },
    ),
    refuse(sockets) {
      // An address in brackets is an IPv6-only socket, and haproxy listens on IPv4.
      const [, port, program] = /\s[^\s[]+:(\d+)\s.*users:\(\("(?!haproxy")([^"]+)"/.exec(sockets) ?? [];
      if (port === undefined) return undefined;
      return refused(`haproxy cannot listen on port ${port}: ${program} uses it`, {
        fix: `choose another port, or stop ${program}`,
      });
    },
  });
}

/**
 * Fails if every backend that haproxy has checked answers without TLS or with 404. An API server that is down or not
 * ready gives another result, so this never stops the installation or the repair of a cluster.
 */
export const backendsAreApiServers = (livenessPort: number, interval: number): AnyResource =>
  waitFor('the backends of haproxy are API servers', {
    until: sh`results=$(curl -s --noproxy '*' --max-time 2 ${`http://127.0.0.1:${livenessPort}/stats;csv`} 2>/dev/null |
  grep -Eo 'L[467][A-Z]+,[0-9]*,') || exit 0
echo "$results" | grep -qvE '^(L6RSP,|L7STS,404,)' || { echo 'the backends accept connections, but none serves /readyz over TLS'; exit 1; }`,
    // haproxy checks each backend once in an interval.
    seconds: interval + 3,
    fix: 'correct the backends; this role balances only Kubernetes API servers (see node_modules/konverge/docs/extending/built-in-roles.md)',
  });
