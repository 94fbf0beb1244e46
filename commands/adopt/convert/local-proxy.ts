// Replaces Kubespray's proxy at localhost with node-local haproxy, without a refused connection.

import { getBalancer } from '../../../cluster/features/endpoint/modes.ts';
import { type AnyResource, absent, command, type Script, sh, waitFor } from '../../../lib/index.ts';
import { localHaproxy } from '../../../roles/local-haproxy/index.ts';
import { listLocalProxies } from '../kubespray.ts';
import { type Conversion, previewed } from './steps.ts';

/** The port at localhost that changes its owner, and where haproxy listens already. */
interface Handover {
  readonly localhostPort: number;
  readonly address: string;
  readonly port: number;
}

/** A reload of haproxy reports no error if a port is in use. It can share the port with another haproxy. */
const waitForFreePort = (port: number): AnyResource =>
  waitFor(`the previous proxy has closed port ${port}`, {
    until: sh`! ss -Hltnp sport = :${port} | grep -v '"haproxy"'`,
    seconds: 180,
    every: 0.2,
    fix: 'stop that process, and run adopt again',
  });

const waitForHaproxy = (port: number): AnyResource =>
  waitFor(`haproxy listens on port ${port}`, {
    until: sh`ss -Hltnp sport = :${port} | grep '"haproxy"'`,
    seconds: 30,
    every: 0.2,
    fix: 'see `journalctl -u konverge-haproxy`, and run adopt again',
  });

/** Checks, inserts or deletes the rule that sends new connections for localhost to haproxy's own port. */
const redirectRule = (action: '-C' | '-I' | '-D', { localhostPort, address, port }: Handover): Script =>
  sh`iptables -w -t nat ${action} OUTPUT -d 127.0.0.1 -p tcp --dport ${localhostPort} -j DNAT --to-destination ${`${address}:${port}`}`;

/** The two proxies cannot listen at once. The rule covers the time between them, also if the run is killed then. */
const redirected = (handover: Handover): AnyResource =>
  command('redirect of localhost', {
    what: `send port ${handover.localhostPort} to haproxy until it listens there`,
    // Without iptables, the port is closed for some seconds.
    unless: sh`! iptables -w -t nat -S OUTPUT || ${redirectRule('-C', handover)}`,
    run: redirectRule('-I', handover),
  });

const notRedirected = (handover: Handover): AnyResource =>
  command('end of the redirect of localhost', {
    what: `stop redirecting port ${handover.localhostPort}`,
    unless: sh`! ${redirectRule('-C', handover)}`,
    run: redirectRule('-D', handover),
  });

function findHandover({ host, vars }: Conversion): Handover | undefined {
  if (getBalancer(host) !== 'node-local') return undefined;
  const { localhostPort, address, port } = vars.localHaproxy(host);
  return localhostPort === undefined || port === undefined ? undefined : { localhostPort, address, port };
}

/** Runs node-local haproxy. It can listen at localhost only once the previous proxy is gone. */
export async function runLocalHaproxy(conversion: Conversion, hasOldProxy: boolean): Promise<void> {
  const { context, host, vars } = conversion;
  if (getBalancer(host) !== 'node-local') return;
  const handover = hasOldProxy ? undefined : findHandover(conversion);
  if (handover !== undefined) await context.ensure(waitForFreePort(handover.localhostPort));
  await context.use(localHaproxy({ ...vars.localHaproxy(host), localhostPort: handover?.localhostPort }));
  if (handover !== undefined) await context.ensure(waitForHaproxy(handover.localhostPort), notRedirected(handover));
}

export async function replaceLocalProxy(conversion: Conversion): Promise<void> {
  const { context, survey } = conversion;
  const proxies = listLocalProxies(survey);
  if (proxies.length === 0) return;
  const handover = findHandover(conversion);
  await previewed(
    conversion,
    'proxy',
    proxies.map((path) => `replace ${path} with haproxy`),
    async () => {
      await context.ensure(
        handover !== undefined && redirected(handover),
        proxies.map((path) => absent(path)),
      );
      await runLocalHaproxy(conversion, false);
    },
  );
}
