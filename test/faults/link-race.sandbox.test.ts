/* evidence
needs: no lab
covers: [lib/resources/files]
proves:
  File resources, while a user swaps links: hosts without a cluster
*/

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, lchownSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { attributes, directory, file, line, tree } from '../../lib/resources/files/index.ts';
import { makeTree, modeAndOwner, readTree } from '../support/file-trees.ts';
import { converge, runOn, tempDir } from '../support/resource-harness.ts';

const user = 4242;
const mine = { owner: String(user) };

/** Exchanges two paths atomically, over and over, for at most two minutes. See renameat2(2). */
const exchange = `
import ctypes, os, sys, time
libc, end = ctypes.CDLL(None), time.time() + 120
while time.time() < end:
    libc.renameat2(-100, os.fsencode(sys.argv[1]), -100, os.fsencode(sys.argv[2]), 2)
    time.sleep(0.0002)
`;

test.each([
  { shell: 'dash', path: 'sub', target: 'vault' },
  { shell: 'dash', path: 'sub/f', target: 'vault/f' },
  { shell: 'bash --posix', path: 'sub', target: 'vault' },
  { shell: 'bash --posix', path: 'sub/f', target: 'vault/f' },
] as const)(
  'a user who keeps exchanging $path with a link gains nothing, under $shell',
  async ({ shell, path, target }) => {
    const dir = makeTree(await tempDir(), { 'home/sub/f': 'own\n', 'vault/f': 'secret\n', 'source/f': 'new\n' });
    const [sub, vault] = [`${dir}/home/sub`, `${dir}/vault`];
    makeTree(dir, { 'home/link': `-> ${dir}/${target}` });
    chmodSync(dir, 0o755);
    for (const owned of [`${dir}/home`, sub, `${sub}/f`]) chownSync(owned, user, user);
    lchownSync(`${dir}/home/link`, user, user);
    const child = spawn('/usr/bin/python3', ['-c', exchange, `${dir}/home/${path}`, `${dir}/home/link`], {
      uid: user,
      cwd: '/',
    });
    onTestFinished(async () => {
      if (child.kill()) await once(child, 'exit');
    });
    const outcomes = new Set<string>();
    for (let i = 0; i < 15; i++) {
      const edit = line(`${sub}/f`, { line: `line ${i}` });
      expect((await runOn(shell, edit.probe.script)).stdout.toString()).not.toContain('secret');
      const mode = i % 2 === 0 ? 0o666 : 0o664;
      const resources = [
        directory(sub, { mode: mode | 0o111, ...mine }),
        attributes(`${sub}/f`, { mode, ...mine }),
        attributes(sub, { mode: mode ^ 0o002, recursive: true, ...mine }),
        edit,
        // These two replace a link at the file's own path, which would end the exchange.
        ...(path === 'sub'
          ? [file(`${sub}/f`, { content: `${i}`, ...mine }), tree(sub, { from: `${dir}/source`, prune: true, ...mine })]
          : []),
      ];
      for (const resource of resources)
        outcomes.add(
          await converge(shell, resource).then(
            () => 'done',
            () => 'failed',
          ),
        );
      expect([readTree(vault), modeAndOwner(vault), modeAndOwner(vault, 'f')]).toEqual([
        { f: 'secret\n' },
        '755 0:0',
        '644 0:0',
      ]);
    }
    expect(outcomes).toContain('failed');
  },
);
