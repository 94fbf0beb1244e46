import { chmodSync, lstatSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { directory } from '../../../../lib/resources/files/directory.ts';
import { converge, shells, tempDir } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

const modeOf = (path: string): number => statSync(path).mode & 0o7777;

describe.each(shells)('directory, under %s', (shell) => {
  it('makes it and its parents', async () => {
    const path = join(await tempDir(), 'a b/c');
    const wish = directory(path, { mode: 0o700, owner: 'daemon', group: 'daemon' });
    expect(await converge(shell, wish)).toEqual([{ path: 'directory', to: '0700 daemon:daemon' }]);
    expect([modeOf(path), modeOf(join(path, '..')), statSync(path).uid]).toEqual([0o700, 0o755, 1]);
    expect(await converge(shell, wish)).toEqual([]);
  });

  it('sets mode and owner of one that is there, and leaves its contents', async () => {
    const path = await tempDir();
    writeFileSync(join(path, 'x'), '', { mode: 0o600 });
    expect(await converge(shell, directory(`${path}/`))).toEqual([{ path: 'mode', from: '0700', to: '0755' }]);
    expect(modeOf(join(path, 'x'))).toBe(0o600);
  });

  it('takes a symlink to a directory for that directory', async () => {
    const folder = await tempDir();
    mkdirSync(join(folder, 'big-disk'), { mode: 0o755 });
    symlinkSync('big-disk', join(folder, 'data'));
    const wish = directory(join(folder, 'data'), { mode: 0o711 });
    expect(await converge(shell, wish)).toEqual([{ path: 'mode', from: '0755', to: '0711' }]);
    expect(modeOf(join(folder, 'big-disk'))).toBe(0o711);
    expect(lstatSync(join(folder, 'data')).isSymbolicLink()).toBe(true);
  });

  it.each([
    [0o2775, 0o755],
    [0o6755, 0o755],
    [0o1777, 0o700],
    [0o755, 0o2775],
    [0o2755, 0o2750],
  ])('%o becomes %o', async (is, mode) => {
    const path = await tempDir();
    chmodSync(path, is);
    await converge(shell, directory(path, { mode }));
    expect(modeOf(path)).toBe(mode);
  });

  it('an owner and a group with a blank in the name', async () => {
    const box = await sandbox();
    await box.put('/etc/passwd', 'root:x:0:0::/:/bin/sh\nada l:x:4001:4002::/:/bin/sh\n');
    await box.put('/etc/group', 'root:x:0:\ndomain users:x:4002:\n');
    const wish = directory('/var/lib/theirs', { owner: 'ada l', group: 'domain users' });
    expect(await converge(shell, wish, box.environment)).toHaveLength(1);
    expect(await converge(shell, wish, box.environment)).toEqual([]);
  });

  it('refuses a link to a folder of the system', async () => {
    const path = join(await tempDir(), 'x');
    symlinkSync('/var/lib', path);
    const { environment: surroundings } = await sandbox();
    await expect(converge(shell, directory(path, { mode: 0o700 }), surroundings)).rejects.toMatchObject({
      details: { fix: 'let the link lead to a folder of its own', touched: false },
    });
  });

  it.each(['file', 'dangling link', 'below a file'])('refuses what is a %s', async (what) => {
    const folder = await tempDir();
    const path = join(folder, what === 'below a file' ? 'x/y' : 'x');
    if (what === 'dangling link') symlinkSync('nowhere', path);
    else writeFileSync(join(folder, 'x'), '');
    await expect(converge(shell, directory(path))).rejects.toThrow(
      what === 'below a file' ? 'cannot be made' : 'is not a directory',
    );
  });
});

it.each(['/', '/etc', '/etc/', '/usr', '/usr/local/bin', '/var', '/var/lib', '/home', '/tmp', '/opt', '/root'])(
  'never one of the system: %s',
  (path) => {
    expect(() => directory(path, { owner: 'root' })).toThrow("is the system's");
    expect(() => directory(path, { mode: 0o700 })).toThrow("is the system's");
  },
);
it.each(['/etc/kubernetes', '/data', '/var/lib/etcd', '/opt/cni', '/home/ada'])('one below is: %s', (path) => {
  expect(directory(path).id).toBe(path);
});
