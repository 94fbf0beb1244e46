import { execFileSync, execSync } from 'node:child_process';
import { statSync, truncateSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { z } from 'zod';
import { makeTree, readTree } from '../support/file-trees.ts';
import { tempDir } from '../support/resource-harness.ts';
import { prepareMachine, type Sshd, startSshd } from '../support/sshd.ts';

let sshd: Sshd;
beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd();
});
afterAll(() => sshd.remove());

const cost = z.object({ ms: z.number(), megabytes: z.number(), trips: z.number() });

/** The time includes the login, as that of `ssh` does. */
function copy(kind: 'tree' | 'file' | 'fetch', from: string, to: string): z.infer<typeof cost> {
  const args = [
    '--import',
    'tsx',
    'test/bench/transfer/copy.ts',
    kind,
    from,
    to,
    String(sshd.port),
    sshd.key,
    sshd.knownHosts,
  ];
  const output = execFileSync(process.execPath, args, { encoding: 'utf8' });
  process.stdout.write(`${kind}: ${output}\n`);
  return cost.parse(JSON.parse(output));
}

test('500 small files take at most twice as long as tar over ssh, and one round trip if they are there', async () => {
  const dir = await tempDir();
  const files = Object.fromEntries(
    Array.from({ length: 500 }, (_, i) => [`d${i % 20}/f${i}`, `file ${i}\n`.repeat(200)]),
  );
  makeTree(`${dir}/source`, files);
  const ssh = `ssh -F /dev/null -p ${sshd.port} -i ${sshd.key} -o UserKnownHostsFile=${sshd.knownHosts} root@127.0.0.1`;
  // The best of five alternating rounds, because other load on the machine only ever adds time.
  const rounds = [0, 1, 2, 3, 4].map((i) => {
    const startedAt = performance.now();
    execSync(`tar -C ${dir}/source -cf - . | ${ssh} 'mkdir ${dir}/tar${i} && tar -C ${dir}/tar${i} -xf -'`);
    const tar = performance.now() - startedAt;
    process.stdout.write(`tar over ssh: ${tar} ms\n`);
    return { tar, tree: copy('tree', `${dir}/source`, `${dir}/tree${i}`).ms };
  });
  expect(copy('tree', `${dir}/source`, `${dir}/tree0`).trips).toBe(1);
  expect(readTree(`${dir}/tree0`)).toEqual(files);
  expect(Math.min(...rounds.map(({ tree }) => tree))).toBeLessThan(2 * Math.min(...rounds.map(({ tar }) => tar)));
});

test.each(['file', 'fetch'] as const)(
  "%s of 1 GB raises the controller's memory by less than 100 MB",
  { timeout: 600_000 },
  async (kind) => {
    const dir = makeTree(await tempDir(), { big: '' });
    truncateSync(`${dir}/big`, 1e9);
    expect(copy(kind, `${dir}/big`, `${dir}/copy`).megabytes).toBeLessThan(100);
    expect(statSync(`${dir}/copy`).size).toBe(1e9);
  },
);
