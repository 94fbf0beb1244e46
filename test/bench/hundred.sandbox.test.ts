import { spawn, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import { sh } from '../../lib/script/sh.ts';
import { root } from '../architecture/imports.ts';
import { createLoopbackInventory } from '../support/loopback.ts';
import { prepareMachine, type Sshd, startSshd } from '../support/sshd.ts';

let sshd: Sshd;
let inventory: ReturnType<typeof createLoopbackInventory>;

/** Gives each connection a private /run, which holds the lock and everything that the playbook writes. */
const withPrivateRun = `/usr/bin/unshare --mount --propagation private /bin/sh -c 'mount -t tmpfs tmpfs /run && exec /bin/sh -c "$SSH_ORIGINAL_COMMAND"'`;

beforeAll(async () => {
  prepareMachine();
  const allowed = spawnSync('chrt', ['--fifo', '1', 'true'], { encoding: 'utf8' });
  if (allowed.status !== 0) throw new Error(`the measurement needs CAP_SYS_NICE: ${allowed.stderr}`);
  sshd = await startSshd({ config: `ForceCommand ${withPrivateRun}` });
  const { port, key: identity, knownHosts } = sshd;
  const names = Array.from({ length: 100 }, (_, i) => `host${String(i).padStart(3, '0')}`);
  inventory = createLoopbackInventory(
    names.map((name) => ({ name, groups: [], user: 'root', port, identity, knownHosts })),
  );
}, 300_000);
afterAll(async () => {
  inventory.remove();
  await sshd.remove();
});

const severalCores = availableParallelism() > 1;
const watch = z.object({
  late: z.number(),
  busy: z.number(),
  busiest: z.number(),
  busyInAll: z.number(),
  wallInAll: z.number(),
});

interface RunResult {
  readonly code: number | null;
  readonly screen: string;
  readonly loop: z.output<typeof watch>;
}

/** Runs the playbook in a child process on a 200 × 50 terminal. */
function runHundred(): Promise<RunResult> {
  const file = join(dirname(inventory.file), 'loop.json');
  const typescript = join(dirname(inventory.file), 'typescript');
  const playbook = join(import.meta.dirname, 'hundred/playbook.ts');
  const args = [process.execPath, '--import', 'tsx', playbook, '--inventory', inventory.file, '--forks', '100'];
  const command = sh`stty cols 200 rows 50; exec ${args}`.text;
  const env = { ...process.env, TERM: 'xterm-256color', KONVERGE_LOOP_FILE: file };
  return new Promise((resolve) => {
    const scheduler = severalCores ? ['chrt', '--fifo', '1'] : ['env'];
    const child = spawn('env', [...scheduler, 'script', '-qec', command, typescript], {
      cwd: root,
      env,
      stdio: 'ignore',
    });
    child.once('close', (code) => {
      const screen = readFileSync(typescript, 'utf8');
      resolve({ code, screen, loop: watch.parse(JSON.parse(readFileSync(file, 'utf8'))) });
    });
  });
}

// The simulated hosts compete with konverge for the CPUs, so konverge and its terminal run under SCHED_FIFO (sched(7)), which
// makes wall time meaningful. With a single CPU that would starve the hosts, so only CPU time is checked there. A virtual
// machine can stall for 100 ms a few times a minute, so some stalls are allowed. A real defect would occur for every host or
// every frame: at least a hundred times.
const maxStalls = 25;

it('a run on 100 hosts does not block the event loop for 50 ms', { retry: 2, timeout: 180_000 }, async () => {
  const { code, screen, loop } = await runHundred();
  expect(code).toBe(0);
  expect(stripVTControlCharacters(screen.slice(-400))).toContain('600 changes on 100 of 100 hosts');
  // The live view showed host rows, the count of hidden hosts, and the output of the long command.
  const drawn = [
    /Run a verbose command.*of 100 hosts done/,
    /… 5\d more hosts: /,
    /line 299 of the output of a long command/,
  ];
  expect(drawn.filter((part) => !part.test(screen))).toEqual([]);
  // Make sure that the measurement covered real work.
  expect(loop.busyInAll).toBeGreaterThan(300);
  expect(loop.wallInAll).toBeGreaterThan(loop.busyInAll);
  expect(loop.busy, `the longest took ${loop.busiest} ms`).toBeLessThanOrEqual(maxStalls);
  expect(severalCores ? loop.late : 0).toBeLessThanOrEqual(maxStalls);
});
