// What a run costs that finds nothing to do. The lab must be up and converged; with --bare its hosts are wiped before each run.
// See CONTRIBUTING.md.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { lab } from '../e2e/site.ts';
import { hosts as machines } from '../lab/layout.ts';
import { delayed, silent } from './fleet/delay.ts';
import { type Figures, measure, silentPort, type Way } from './fleet/measure.ts';
import { nowhere } from './fleet/nowhere.ts';

const shift = 10_000;
const root = join(import.meta.dirname, '../..');
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    hosts: { type: 'string', default: '5,50,500' },
    delay: { type: 'string', default: '0,50,150' },
    dead: { type: 'string', default: '0' },
    times: { type: 'string', default: '5' },
    bare: { type: 'boolean', default: false },
    against: { type: 'string' },
  },
});
/** More names than machines cannot all be as wished, nor all be locked, nor pass preflight; and the lab's networks have no room for so many. */
const many = [
  '--check',
  '--skip-tags',
  'preflight',
  '-e',
  `cluster.nodeNetwork=${nowhere}`,
  '-e',
  "kubeadm.controllerManagerExtraArgs.node-cidr-mask-size='26'",
];
const numbers = (text: string): readonly number[] => text.split(',').map(Number);

/** The same program of another commit, ready to run beside ours. */
function cloneOf(commit: string): { readonly folder: string; readonly remove: () => void } {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-against-'));
  const git = (...args: readonly string[]) => execFileSync('git', args, { cwd: root, stdio: 'ignore' });
  git('worktree', 'add', '--force', '--detach', folder, commit);
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  // The same measure, and the versions that today's lab has.
  for (const ours of ['test/bench', 'test/lab']) cpSync(join(root, ours), join(folder, ours), { recursive: true });
  execFileSync('npm', ['run', '--silent', 'build'], { cwd: folder, stdio: 'inherit' });
  return { folder, remove: () => git('worktree', 'remove', '--force', folder) };
}

const median = (all: readonly number[]): number => all.toSorted((a, b) => a - b)[Math.floor(all.length / 2)] ?? 0;

function line(name: string, all: readonly Figures[]): string {
  const of = (key: keyof Figures): number => median(all.map((each) => each[key]));
  const [wall, cpu, memory] = [of('wall').toFixed(2), of('cpu').toFixed(0), of('memory').toFixed(0)];
  return `  ${name.padEnd(10)} ${wall} s, ${of('trips')} trips a host, ${cpu} ms of processor time, ${memory} MB, ${of('changed')} changes, the event loop held for ${of('held').toFixed(0)} ms\n`;
}

/**
 * What a host asks at its own address must not leave this machine when that address is made up: this machine takes it, and refuses at
 * once. The lab's own network is more precise. Of a route that is `unreachable` Linux tells one asker a second, and the others wait.
 */
function fence(): () => void {
  const route = (what: string): Buffer =>
    execFileSync('ip', ['route', what, 'local', nowhere, 'dev', 'lo', 'table', 'main']);
  route('replace');
  return () => route('del');
}

function once(folder: string, way: Way): Promise<Figures> {
  if (values.bare) lab('reset', ...Object.keys(machines));
  return measure(folder, way);
}

const unfence = fence();
const hanging = await silent(silentPort);
const other = values.against === undefined ? undefined : cloneOf(values.against);
try {
  for (const delay of numbers(values.delay)) {
    const proxies = await Promise.all(Object.values(machines).map(({ port }) => delayed(port, shift, delay)));
    for (const hosts of numbers(values.hosts)) {
      const flags = [...(hosts > Object.keys(machines).length ? many : []), ...positionals];
      const way = { hosts, dead: Number(values.dead), shift: delay === 0 ? 0 : shift, flags };
      const [ours, theirs]: [Figures[], Figures[]] = [[], []];
      for (let i = 0; i < Number(values.times); i++) {
        // Ours last, so that the hosts are left as this commit wishes them.
        if (other !== undefined) theirs.push(await once(other.folder, way));
        ours.push(await once(root, way));
      }
      process.stdout.write(`${hosts} hosts, ${delay} ms a round trip\n${line('this', ours)}`);
      if (other !== undefined) process.stdout.write(line(values.against ?? '', theirs));
    }
    for (const proxy of proxies) proxy.close();
  }
} finally {
  hanging.close();
  unfence();
  other?.remove();
}
