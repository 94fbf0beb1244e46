import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { absent } from '../../../../lib/resources/files/absent.ts';
import { converge, shells, tempDir } from '../../../support/resource-harness.ts';

describe.each(shells)('absent, under %s', (shell) => {
  it.each(['file', 'symlink', 'directory'] as const)('removes a %s', async (type) => {
    const dir = await tempDir();
    const path = join(dir, 'x y');
    mkdirSync(join(dir, 'kept'));
    if (type === 'file') writeFileSync(path, '');
    else if (type === 'symlink') symlinkSync('kept', path);
    else mkdirSync(path);
    const from = type === 'symlink' ? 'symlink to kept' : type;
    expect(await converge(shell, absent(path))).toEqual([{ path: 'path', from }]);
    expect(await converge(shell, absent(path))).toEqual([]);
    expect(readdirSync(dir)).toEqual(['kept']);
  });

  it('removes a non-empty directory only with recursive', async () => {
    const path = join(await tempDir(), 'x');
    mkdirSync(join(path, 'y'), { recursive: true });
    await expect(converge(shell, absent(path))).rejects.toMatchObject({
      details: { fix: expect.stringContaining('recursive: true'), touched: false },
    });
    await converge(shell, absent(path, { recursive: true }));
    expect(existsSync(path)).toBe(false);
  });

  it('removes nothing if there is a mount below the path', async () => {
    const path = join(await tempDir(), 'x');
    mkdirSync(join(path, 'mnt'), { recursive: true });
    writeFileSync(join(path, 'data'), '');
    const wrap = ['unshare', '-m', 'sh', '-c', 'mount --bind "$0" "$0" && exec "$@"', join(path, 'mnt')];
    await expect(converge(shell, absent(path, { recursive: true }), { wrap })).rejects.toMatchObject({
      details: { said: `mounted: ${path}/mnt`, touched: false },
    });
    expect(readdirSync(path)).toEqual(['data', 'mnt']);
  });
});

it('absent refuses to remove a top-level directory', () => {
  expect(() => absent('/')).toThrow('top-level');
  expect(() => absent('/etc', { recursive: true })).toThrow('top-level');
  expect(absent('/etc').id).toBe('/etc');
});
