import { spawnSync } from 'node:child_process';
import { ssh } from '../e2e/site.ts';
import { type HostName, hostNames, hosts } from '../lab/layout.ts';

/** Checks the TCP ports of the lab's hosts with curl, from a lab host or from an external source address. */

/** A documentation address (RFC 5737) outside the lab's networks. */
const externalAddress = '198.51.100.7';

function runLocally(command: string): string {
  const result = spawnSync('sh', ['-c', command], { encoding: 'utf8' });
  if (result.status !== 0) throw new Error(`${command}: exit ${result.status}: ${result.stderr}`);
  return result.stdout.trim();
}

/** Returns the ports on which any host listens, excluding loopback. */
export function listeningPorts(): readonly number[] {
  const ports = hostNames.flatMap((name) =>
    [...ssh(name, 'ss -Hltn').matchAll(/^(?:\S+ +){3}(\S+):(\d+) /gm)].flatMap(([, address = '', port]) =>
      /^(127\.|\[::1\])/.test(address) ? [] : Number(port),
    ),
  );
  return [...new Set(ports)].toSorted((a, b) => a - b);
}

/**
 * The ports that each host's firewall allows, such as `22 6443`. A refused connection counts as allowed; a blocked one
 * gets "no route to host" or times out.
 */
export type ReachablePorts = Readonly<Partial<Record<HostName, string>>>;

export function scanFromHost(host: HostName, ports: readonly number[]): ReachablePorts {
  return scan({ ports, targets: hostNames.filter((name) => name !== host), run: (command) => ssh(host, command) });
}

export function scanFromOutside(ports: readonly number[]): ReachablePorts {
  runLocally(`ip address replace ${externalAddress}/32 dev lo`);
  try {
    return scan({ ports, targets: hostNames, run: runLocally, curlArgs: `--interface ${externalAddress}` });
  } finally {
    runLocally(`ip address del ${externalAddress}/32 dev lo`);
  }
}

interface Scan {
  readonly ports: readonly number[];
  readonly targets: readonly HostName[];
  readonly run: (command: string) => string;
  readonly curlArgs?: string;
}

function scan({ ports, targets, run, curlArgs = '' }: Scan): ReachablePorts {
  const at = (name: HostName, port: number): string => `${hosts[name].address}:${port}`;
  const all = targets.flatMap((name) => ports.map((port) => at(name, port)));
  const probe = `curl -sv ${curlArgs} --connect-timeout 3 -m 4 http://{}/ 2>&1 | grep -qE "Connected to|refused" && echo {} || :`;
  const reachable = new Set(run(`printf '%s\\n' ${all.join(' ')} | xargs -P 20 -I{} sh -c '${probe}'`).split('\n'));
  return Object.fromEntries(
    targets.map((name) => [name, ports.filter((port) => reachable.has(at(name, port))).join(' ')]),
  );
}
