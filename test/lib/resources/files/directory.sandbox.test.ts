import { chmodSync, lstatSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { directory } from '../../../../lib/resources/files/directory.ts';
import { converge, shells, tempDir } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

const readMode = (path: string): number => statSync(path).mode & 0o7777;

describe.each(shells)('directory, under %s', (shell) => {
  it('creates the directory and its parents', async () => {
    const path = join(await tempDir(), 'a b/c');
    const resource = directory(path, { mode: 0o700, owner: 'daemon', group: 'daemon' });
    expect(await converge(shell, resource)).toEqual([{ path: 'create directory', to: '0700 daemon:daemon' }]);
    expect([readMode(path), readMode(join(path, '..')), statSync(path).uid]).toEqual([0o700, 0o755, 1]);
    expect(await converge(shell, resource)).toEqual([]);
  });

  it('sets the mode of an existing directory but not of its contents', async () => {
    const path = await tempDir();
    writeFileSync(join(path, 'x'), '', { mode: 0o600 });
    expect(await converge(shell, directory(`${path}/`, { mode: 0o755 }))).toEqual([
      { path: 'mode', from: '0700', to: '0755' },
    ]);
    expect(readMode(join(path, 'x'))).toBe(0o600);
  });

  it('follows a symlink to a directory', async () => {
    const dir = await tempDir();
    mkdirSync(join(dir, 'big-disk'), { mode: 0o755 });
    symlinkSync('big-disk', join(dir, 'data'));
    const resource = directory(join(dir, 'data'), { mode: 0o711 });
    expect(await converge(shell, resource)).toEqual([{ path: 'mode', from: '0755', to: '0711' }]);
    expect(readMode(join(dir, 'big-disk'))).toBe(0o711);
    expect(lstatSync(join(dir, 'data')).isSymbolicLink()).toBe(true);
  });

  it.each([
    [0o2775, 0o755],
    [0o6755, 0o755],
    [0o1777, 0o700],
    [0o755, 0o2775],
    [0o2755, 0o2750],
  ])('changes mode %o to %o', async (current, mode) => {
    const path = await tempDir();
    chmodSync(path, current);
    await converge(shell, directory(path, { mode }));
    expect(readMode(path)).toBe(mode);
  });

  it('accepts owner and group names with spaces', async () => {
    const box = await sandbox();
    await box.put('/etc/passwd', 'root:x:0:0::/:/bin/sh\nada l:x:4001:4002::/:/bin/sh\n');
    await box.put('/etc/group', 'root:x:0:\ndomain users:x:4002:\n');
    const resource = directory('/var/lib/theirs', { owner: 'ada l', group: 'domain users' });
    expect(await converge(shell, resource, box.environment)).toHaveLength(1);
    expect(await converge(shell, resource, box.environment)).toEqual([]);
  });

  it('refuses a symlink to a system directory', async () => {
    const path = join(await tempDir(), 'x');
    symlinkSync('/var/lib', path);
    const { environment } = await sandbox();
    await expect(converge(shell, directory(path, { mode: 0o700 }), environment)).rejects.toMatchObject({
      details: { fix: expect.stringContaining('symlink'), touched: false },
      message: expect.stringContaining(`${path} resolves to a system directory`),
    });
  });

  it.each(['file', 'dangling link', 'below a file'])('refuses the path: %s', async (kind) => {
    const dir = await tempDir();
    const path = join(dir, kind === 'below a file' ? 'x/y' : 'x');
    if (kind === 'dangling link') symlinkSync('nowhere', path);
    else writeFileSync(join(dir, 'x'), '');
    await expect(converge(shell, directory(path))).rejects.toThrow(
      kind === 'below a file' ? 'cannot create directory' : 'is not a directory',
    );
  });
});

it.each(['/', '/etc', '/etc/', '/usr', '/usr/local/bin', '/var', '/var/lib', '/home', '/tmp', '/opt', '/root'])(
  'directory refuses a mode or owner for the system directory %s',
  (path) => {
    expect(() => directory(path, { owner: 'root' })).toThrow('of a system directory');
    expect(() => directory(path, { mode: 0o700 })).toThrow('of a system directory');
  },
);
it.each(['/etc/kubernetes', '/data', '/var/lib/etcd', '/opt/cni', '/home/ada'])('directory accepts %s', (path) => {
  expect(directory(path).id).toBe(path);
});
