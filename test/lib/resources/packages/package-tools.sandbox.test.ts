import { describe, expect, test } from 'vitest';
import { runTools } from '../../../../lib/resources/packages/package-tools.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { localWriter, shells } from '../../../support/resource-harness.ts';

describe.each(shells)('%s', (shell) => {
  // The private mount hides the locks of this machine. `sleep` is a stub.
  const wrap = [
    'unshare',
    '--mount',
    'sh',
    '-c',
    'mount -t tmpfs tmpfs /var && mount -t tmpfs tmpfs /proc && : >/proc/locks && exec "$@"',
    'sh',
  ];
  const run = (script: Script) => runTools(localWriter(shell, { wrap }), sh`sleep() { echo slept; }; ${script}`, {});

  test.each([
    ['apt', 'E: Could not get lock /var/lib/dpkg/lock', 100],
    ['dpkg', 'dpkg: error: dpkg frontend lock was locked by another process', 2],
    ['dnf', '', 200],
  ])('a command is repeated if %s loses the race for a lock', async (_, message, code) => {
    const { stdout } = await run(sh`tries=0
install() { tries=$((tries + 1)); [ $tries -gt 2 ] || { echo ${message} >&2; return ${code}; }; echo installed; }
tool install install || fail`);
    expect(stdout.toString()).toBe('slept\nslept\ninstalled\n');
  });

  test('all commands share the time limit', async () => {
    const script = sh`tries=0
busy() { tries=$((tries + 1)); [ $tries = "$1" ] || return 200; }
tool first busy 300 && tool second busy 303`;
    await expect(run(script)).rejects.toThrow('waiting to run second: another process holds a lock');
  });

  test('`fail` reports the last command that failed, and `$stderr` is that of the last command', async () => {
    const script = sh`tool first sh -c 'echo one >&2; exit 3'
tool second sh -c 'echo two >&2'
[ "$stderr" != two ] || fail`;
    await expect(run(script)).rejects.toThrow('first failed (exit 3)');
  });
});
