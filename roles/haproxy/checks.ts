import { haproxyConfig } from '../../kube/endpoint/haproxy.ts';
import { type AnyResource, type Context, lines, type Probe, precondition, refused, sh } from '../../lib/index.ts';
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

/** Reads whether a backend has answered the health check without TLS or with 404, and none has passed it. */
const wrongBackendsProbe = (livenessPort: number): Probe<boolean> =>
  withQuery(
    { kind: 'fixed', output: '' },
    {
      script: named(
        'haproxy-checks',
        sh`curl -s --noproxy '*' --max-time 2 ${`http://127.0.0.1:${livenessPort}/stats;csv`} 2>/dev/null; exit 0`,
      ),
      parse: (out: Buffer) => /L6RSP,|L7STS,404,/.test(out.toString()) && !out.includes('L7OK,'),
      assumed: false,
    },
  );

export async function noteWrongBackends({ note, read }: Context, livenessPort: number): Promise<void> {
  if (!(await read(wrongBackendsProbe(livenessPort)))) return;

  note(
    'the backends accept connections, but none serves /readyz over TLS; this role balances only Kubernetes API servers (see node_modules/konverge/docs/extending/built-in-roles.md)',
    { id: 'haproxy-backends' },
  );
}
