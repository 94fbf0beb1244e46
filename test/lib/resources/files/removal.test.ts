import { describe, expect, it } from 'vitest';
import { absent } from '../../../../lib/resources/files/absent.ts';
import { removal } from '../../../../lib/resources/files/removal.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { converge, type RunEnvironment, runOn, shells } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

/** What is mounted where, and how the path that is to go is called. */
const cases: readonly (readonly [string, string, string])[] = [
  ['a blank in the name', '/mnt/b x/sub', '/mnt/b x'],
  ['the path itself, with a digit after the blank', '/mnt/b 1', '/mnt/b 1'],
  ['a tab and a backslash', '/mnt/t\tb\\040/sub', '/mnt/t\tb\\040'],
  ['signs that are patterns', '/mnt/[a]*?/sub', '/mnt/[a]*?'],
  ['a link on the way', '/mnt/real/sub/m', '/mnt/link/sub'],
  ['not UTF-8 is as good', '/mnt/é#/sub', '/mnt/é#'],
];

/** A tmpfs with `/mnt/link -> real`, and one with a file in it at `target`. */
async function mounted(target: string, how: string): Promise<RunEnvironment> {
  const { environment: surroundings } = await sandbox({ layers: ['/opt'] });
  const script = sh`
mount -t tmpfs tmpfs /mnt && mkdir -p /mnt/real /mnt/data ${target} && ln -s real /mnt/link && : >/mnt/data/kept || exit
case ${how} in bind) mount --bind /mnt/data ${target} ;; *) mount -t tmpfs tmpfs ${target} && : >${target}/kept ;; esac`;
  expect((await runOn('dash', script, surroundings)).code).toBe(0);
  return surroundings;
}

describe.each(shells)('what is mounted below is seen, under %s', (shell) => {
  it.each(cases)('%s', async (_, target, path) => {
    const surroundings = await mounted(target, shell === 'dash' ? 'bind' : 'tmpfs');
    await expect(converge(shell, absent(path, { recursive: true }), surroundings)).rejects.toMatchObject({
      message: `something is mounted at or below ${path}: nothing was removed`,
      details: { touched: false },
    });
    expect((await runOn(shell, sh`ls ${target}`, surroundings)).stdout.toString()).toBe('kept\n');
    await runOn(shell, sh`umount ${target}`, surroundings);
    await converge(shell, absent(path, { recursive: true }), surroundings);
    expect((await runOn(shell, sh`cat /mnt/data/kept`, surroundings)).code).toBe(0);
  });

  it('not what is beside it, above it or behind a link', async () => {
    const surroundings = await mounted('/mnt/x-too', 'tmpfs');
    const script = sh`${removal}
mkdir -p /mnt/x/y && ln -s /mnt/x-too /mnt/x/link && ln -s /mnt/x-too /mnt/to
unmounted /mnt/x /mnt/none /mnt/none/below; echo $?
remove_tree /mnt/x /mnt/to /mnt/none; echo $?
ls /mnt /mnt/x-too`;
    const { stdout, stderr } = await runOn(shell, script, surroundings);
    expect([stdout.toString(), stderr.toString()]).toEqual([
      '0\n0\n/mnt:\ndata\nlink\nreal\nx-too\n\n/mnt/x-too:\nkept\n',
      '',
    ]);
  });

  // Of /opt the sandbox has a layer of its own.
  it('no top-level folder, whatever leads there', async () => {
    const surroundings = await mounted('/mnt/m', 'tmpfs');
    await runOn(shell, sh`ln -s / /mnt/top`, surroundings);
    await expect(converge(shell, absent('/mnt/top/opt', { recursive: true }), surroundings)).rejects.toMatchObject({
      message: '/mnt/top/opt leads to a top-level folder: nothing was removed',
      details: { touched: false },
    });
  });

  it('several are looked at before the first one goes', async () => {
    const surroundings = await mounted('/mnt/b/m', 'tmpfs');
    const script = sh`${removal}
mkdir /mnt/a; remove_tree /mnt/a /mnt/b; echo $?; ls -d /mnt/a`;
    const { stdout, stderr } = await runOn(shell, script, surroundings);
    expect([stdout.toString(), stderr.toString()]).toEqual(['69\n/mnt/a\n', 'mounted: /mnt/b/m\n']);
  });
});
