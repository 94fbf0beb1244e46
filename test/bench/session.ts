// Benchmarks SSH sessions against sshd on loopback. Run as root: node --import tsx test/bench/session.ts
import { connect, type Session } from '../../lib/connection/index.ts';
import { sh } from '../../lib/script/sh.ts';
import { prepareMachine, startSshd, users } from '../support/sshd.ts';

prepareMachine();
const sshd = await startSshd();

/** Returns the median duration of `times` runs, in milliseconds. */
async function median(times: number, work: () => Promise<unknown>): Promise<number> {
  const taken: number[] = [];
  for (let i = 0; i < times; i++) {
    const started = performance.now();
    await work();
    taken.push(performance.now() - started);
  }
  return taken.toSorted((a, b) => a - b)[Math.floor(times / 2)] ?? 0;
}

function report(what: string, ms: number): void {
  process.stdout.write(`${what.padEnd(52)} ${ms.toFixed(2).padStart(9)} ms\n`);
}

const close = (sessions: readonly Session[]): Promise<unknown> => Promise.all(sessions.map((item) => item.close()));
const five = async (): Promise<readonly Session[]> =>
  Promise.all(Array.from({ length: 5 }, () => connect(sshd.target())));

report('connect, first (ssh -G included)', await median(1, async () => close([await connect(sshd.target())])));
report('connect and close', await median(9, async () => close([await connect(sshd.target())])));
report(
  'connect and close, with sudo',
  await median(9, async () => close([await connect(sshd.target({ user: users.trusted }))])),
);
report('connect and close, 5 hosts at once', await median(5, async () => close(await five())));

const session = await connect(sshd.target());
const probe = sh`stat -c '%F %a %U %G %s' /etc/passwd; sha256sum /etc/passwd`;
const forty = Array.from({ length: 40 }, () => probe);
const nothing = Array.from({ length: 40 }, () => sh`:`);
report('framed command (builtin)', await median(1000, () => session.run([sh`:`])));
report('framed command (stat and sha256sum)', await median(100, () => session.run([probe])));
report('40 builtins in one round trip', await median(50, () => session.run(nothing)));
report('40 probes (80 processes) in one round trip', await median(20, () => session.run(forty)));
report(
  'the same 40 probes, one round trip each',
  await median(5, async () => {
    for (const command of forty) await session.run([command]);
  }),
);
report(
  'stdin 30 kB (inside the frame)',
  await median(20, () => session.run([sh`cat >/dev/null`], { stdin: Buffer.alloc(30_000) })),
);
report(
  'stdin 20 MB (streamed)',
  await median(3, () => session.run([sh`cat >/dev/null`], { stdin: Buffer.alloc(20_000_000) })),
);
report(
  'timeout until the host is clean and usable again',
  await median(3, async () => {
    await session.run([sh`sleep 60`], { timeoutMs: 1 }).catch(() => undefined);
    await session.run([sh`:`]);
  }),
);
await session.close();
await sshd.remove();
