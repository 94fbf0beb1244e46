import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { printComparison } from '../../../kube/etcd/comparison.ts';
import { sh } from '../../../lib/index.ts';
import { tempDir } from '../../support/resource-harness.ts';

const run = async (program: string, ...args: string[]) => (await promisify(execFile)(program, args)).stdout;
const client = (n: number) => `http://127.58.81.${n}:12379`;
const peer = (n: number) => `http://127.58.81.${n}:12380`;
const etcdctl = (...args: string[]) => run('etcdctl', '--endpoints', client(1), '--command-timeout=60s', ...args);
const all = [1, 2, 3];

test('the first member is odd after it has started empty, with the same IDs, and followed the others', async () => {
  const folder = await tempDir();
  const running: ChildProcess[] = [];
  const killAll = () =>
    Promise.all(running.splice(0).map(async (child) => child.kill('SIGKILL') && once(child, 'exit')));
  onTestFinished(async () => {
    await killAll();
  });
  /** As with kubeadm, each member lists those before it, and itself. */
  function start(n: number): void {
    const flags = {
      name: `m${n}`,
      'data-dir': join(folder, `m${n}`),
      'listen-client-urls': client(n),
      'advertise-client-urls': client(n),
      'listen-peer-urls': peer(n),
      'initial-advertise-peer-urls': peer(n),
      'initial-cluster': all
        .slice(0, n)
        .map((each) => `m${each}=${peer(each)}`)
        .join(),
      'initial-cluster-state': n === 1 ? 'new' : 'existing',
      'strict-reconfig-check': false,
    };
    running.push(
      spawn(
        'etcd',
        Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
        { stdio: 'ignore' },
      ),
    );
  }
  const write = (key: string) => expect.poll(() => etcdctl('put', key, 'x'), { timeout: 60_000 }).toBe('OK\n');
  start(1);
  for (const key of 'abcdef') await write(key);
  for (const n of [2, 3]) {
    await etcdctl('member', 'add', `m${n}`, '--peer-urls', peer(n));
    start(n);
    await expect.poll(() => run('etcdctl', '--endpoints', client(n), 'get', 'a'), { timeout: 60_000 }).toBe('a\nx\n');
  }
  await killAll();

  rmSync(join(folder, 'm1'), { recursive: true });
  start(1);
  // These entries of its log take the place of the first writes.
  for (const key of 'xyz') await etcdctl('del', key);
  start(2);
  start(3);
  await expect.poll(() => etcdctl('get', 'f'), { timeout: 60_000 }).toBe('f\nx\n');
  expect(await etcdctl('get', 'b')).toBe('');

  const compare = () => run('sh', '-c', printComparison(sh`etcdctl`, all.map(client)).text);
  await expect.poll(compare, { timeout: 60_000 }).toMatch(new RegExp(`${client(1)} odd [^]*verdict diverged`));
});
