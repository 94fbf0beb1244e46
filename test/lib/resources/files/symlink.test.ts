import { mkdirSync, readdirSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { symlink } from '../../../../lib/resources/files/symlink.ts';
import { converge, shells, tempDir } from '../../../support/resource-harness.ts';

describe.each(shells)('symlink, under %s', (shell) => {
  it('creates and updates a symlink, and is idempotent', async () => {
    const path = join(await tempDir(), 'new folder/link');
    expect(await converge(shell, symlink(path, '../a target'))).toEqual([
      { path: 'create symlink', to: '../a target' },
    ]);
    expect(await converge(shell, symlink(path, '../a target'))).toEqual([]);
    expect(await converge(shell, symlink(path, '/b'))).toEqual([{ path: 'target', from: '../a target', to: '/b' }]);
    expect(readlinkSync(path)).toBe('/b');
    expect(readdirSync(join(path, '..'))).toEqual(['link']);
  });

  it('replaces a symlink to a directory instead of writing into it', async () => {
    const dir = await tempDir();
    mkdirSync(join(dir, 'old'));
    symlinkSync('old', join(dir, 'link'));
    await converge(shell, symlink(join(dir, 'link'), 'new'));
    expect([readlinkSync(join(dir, 'link')), readdirSync(join(dir, 'old'))]).toEqual(['new', []]);
  });

  it('replaces a file and refuses a directory', async () => {
    const path = join(await tempDir(), 'x');
    writeFileSync(path, '');
    expect(await converge(shell, symlink(path, 'y'))).toEqual([{ path: 'type', from: 'file', to: 'symlink to y' }]);
    await expect(converge(shell, symlink(join(path, '..'), 'y'))).rejects.toThrow('is a directory');
  });
});

it.each(['', 'a\nb'])('symlink refuses the target %j', (target) => {
  expect(() => symlink('/x', target)).toThrow('is not a valid target');
});
