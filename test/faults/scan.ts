import { spawnSync } from 'node:child_process';
import { on } from '../e2e/site.ts';
import { type HostName, hostNames, hosts } from '../lab/layout.ts';

/** TCP ports of the lab's hosts, tried by curl: from one of them, and from this machine in the name of a stranger. */

/** An address of no network of the lab's (RFC 5737). */
const stranger = '198.51.100.7';

function here(command: string): string {
  const done = spawnSync('sh', ['-c', command], { encoding: 'utf8' });
  if (done.status !== 0) throw new Error(`${command}: exit ${done.status}: ${done.stderr}`);
  return done.stdout.trim();
}

/** Ports on which any host listens, other than for itself alone. */
export function listened(): readonly number[] {
  const found = hostNames.flatMap((name) =>
    [...on(name, 'ss -Hltn').matchAll(/^(?:\S+ +){3}(\S+):(\d+) /gm)].flatMap(([, address = '', port]) =>
      /^(127\.|\[::1\])/.test(address) ? [] : Number(port),
    ),
  );
  return [...new Set(found)].toSorted((one, other) => one - other);
}

/**
 * `22 6443` by host: the ports that let one in, whether somebody listens there (one is connected) or not (one is refused). What a
 * firewall keeps out hears of no route, or nothing.
 */
export type LetIn = Readonly<Partial<Record<HostName, string>>>;

export function letInFrom(host: HostName, ports: readonly number[]): LetIn {
  return tried({ ports, targets: hostNames.filter((name) => name !== host), run: (command) => on(host, command) });
}

export function letInStranger(ports: readonly number[]): LetIn {
  here(`ip address replace ${stranger}/32 dev lo`);
  try {
    return tried({ ports, targets: hostNames, run: here, words: `--interface ${stranger}` });
  } finally {
    here(`ip address del ${stranger}/32 dev lo`);
  }
}

interface Scan {
  readonly ports: readonly number[];
  readonly targets: readonly HostName[];
  readonly run: (command: string) => string;
  /** more words for curl */
  readonly words?: string;
}

function tried({ ports, targets, run, words = '' }: Scan): LetIn {
  const at = (name: HostName, port: number): string => `${hosts[name].address}:${port}`;
  const all = targets.flatMap((name) => ports.map((port) => at(name, port)));
  const ask = `curl -sv ${words} --connect-timeout 3 -m 4 http://{}/ 2>&1 | grep -qE "Connected to|refused" && echo {} || :`;
  const answered = new Set(run(`printf '%s\\n' ${all.join(' ')} | xargs -P 20 -I{} sh -c '${ask}'`).split('\n'));
  return Object.fromEntries(
    targets.map((name) => [name, ports.filter((port) => answered.has(at(name, port))).join(' ')]),
  );
}
