import { describe, expect, it } from 'vitest';
import { absent } from '../../../../lib/resources/files/absent.ts';
import { removal } from '../../../../lib/resources/files/removal.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { converge, type RunEnvironment, runOn, shells } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

/** Each case has a title, the mount point and the path to remove. */
const cases: readonly (readonly [string, string, string])[] = [
  ['a space in the name', '/mnt/b x/sub', '/mnt/b x'],
  ['a mount on the path itself, with a digit after the space', '/mnt/b 1', '/mnt/b 1'],
  ['a tab and a backslash', '/mnt/t\tb\\040/sub', '/mnt/t\tb\\040'],
  ['glob characters', '/mnt/[a]*?/sub', '/mnt/[a]*?'],
  ['a symlink in the path', '/mnt/real/sub/m', '/mnt/link/sub'],
  ['non-ASCII characters', '/mnt/é#/sub', '/mnt/é#'],
];

/** Mounts a tmpfs on /mnt with `/mnt/link -> real`, and a file system that contains one file on `target`. */
async function withMount(target: string, mountType: string): Promise<RunEnvironment> {
  const { environment } = await sandbox({ layers: ['/opt'] });
  const script = sh`
mount -t tmpfs tmpfs /mnt && mkdir -p /mnt/real /mnt/data ${target} && ln -s real /mnt/link && : >/mnt/data/kept || exit
case ${mountType} in bind) mount --bind /mnt/data ${target} ;; *) mount -t tmpfs tmpfs ${target} && : >${target}/kept ;; esac`;
  expect((await runOn('dash', script, environment)).code).toBe(0);
  return environment;
}

describe.each(shells)('mount detection under %s', (shell) => {
  it.each(cases)('refuses a path with a mount below it: %s', async (_, target, path) => {
    const environment = await withMount(target, shell === 'dash' ? 'bind' : 'tmpfs');
    await expect(converge(shell, absent(path, { recursive: true }), environment)).rejects.toMatchObject({
      message: expect.stringContaining(`a mount at or below ${path};`),
      details: { touched: false },
    });
    expect((await runOn(shell, sh`ls ${target}`, environment)).stdout.toString()).toBe('kept\n');
    await runOn(shell, sh`umount ${target}`, environment);
    await converge(shell, absent(path, { recursive: true }), environment);
    expect((await runOn(shell, sh`cat /mnt/data/kept`, environment)).code).toBe(0);
  });

  it('ignores mounts next to the path, above it or behind a symlink', async () => {
    const environment = await withMount('/mnt/x-too', 'tmpfs');
    const script = sh`${removal}
mkdir -p /mnt/x/y && ln -s /mnt/x-too /mnt/x/link && ln -s /mnt/x-too /mnt/to
unmounted /mnt/x /mnt/none /mnt/none/below; echo $?
remove_tree /mnt/x /mnt/to /mnt/none; echo $?
ls /mnt /mnt/x-too`;
    const { stdout, stderr } = await runOn(shell, script, environment);
    expect([stdout.toString(), stderr.toString()]).toEqual([
      '0\n0\n/mnt:\ndata\nlink\nreal\nx-too\n\n/mnt/x-too:\nkept\n',
      '',
    ]);
  });

  // The sandbox covers /opt with an overlay.
  it('refuses a path that resolves to a top-level directory', async () => {
    const environment = await withMount('/mnt/m', 'tmpfs');
    await runOn(shell, sh`ln -s / /mnt/top`, environment);
    await expect(converge(shell, absent('/mnt/top/opt', { recursive: true }), environment)).rejects.toMatchObject({
      message: expect.stringContaining('/mnt/top/opt resolves to a top-level directory'),
      details: { touched: false },
    });
  });

  it('checks all paths before it removes the first', async () => {
    const environment = await withMount('/mnt/b/m', 'tmpfs');
    const script = sh`${removal}
mkdir /mnt/a; remove_tree /mnt/a /mnt/b; echo $?; ls -d /mnt/a`;
    const { stdout, stderr } = await runOn(shell, script, environment);
    expect([stdout.toString(), stderr.toString()]).toEqual(['69\n/mnt/a\n', 'mounted: /mnt/b/m\n']);
  });
});
