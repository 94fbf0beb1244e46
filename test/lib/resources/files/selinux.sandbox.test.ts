import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { directory } from '../../../../lib/resources/files/directory.ts';
import { file } from '../../../../lib/resources/files/file.ts';
import { symlink } from '../../../../lib/resources/files/symlink.ts';
import { converge, shells, tempDir } from '../../../support/resource-harness.ts';

// A stub reports SELinux as enabled. The lab's virtual machine tests it for real.

it.each(
  shells.flatMap((shell) => [
    { shell, kind: 'file', make: (path: string) => file(path, { content: '' }) },
    { shell, kind: 'directory', make: (path: string) => directory(path) },
    { shell, kind: 'symlink', make: (path: string) => symlink(path, '/nowhere') },
  ]),
)('missing parents of a $kind are created with policy labels, under $shell', async ({ shell, make }) => {
  const dir = await tempDir();
  const [bin, log, path] = [join(dir, 'bin'), join(dir, 'log'), join(dir, 'a/b/c')];
  mkdirSync(bin);
  const programs = { selinuxenabled: '', restorecon: '', mkdir: `echo "$@" >>${log}; PATH=/usr/bin:/bin mkdir "$@"` };
  for (const [name, body] of Object.entries(programs)) {
    writeFileSync(join(bin, name), `#!/bin/sh\n${body}\n`);
    chmodSync(join(bin, name), 0o755);
  }
  await converge(shell, make(path), { path: [bin] });
  expect(readFileSync(log, 'utf8').split('\n')[0]).toBe('-pZ ./a');
});
