import { readdir, readFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { sh } from '../../../../lib/script/sh.ts';
import { shellFile } from '../../../../lib/script/shell-file.ts';
import { runOn, shells } from '../../../support/resource-harness.ts';
import { createFileTree, stubCommands } from '../../../support/stub-commands.ts';

const defineWrapper = shellFile(new URL('../../../../lib/resources/packages/systemctl-wrapper.sh', import.meta.url));

describe.each(shells)('%s', (shell) => {
  // Before each case, `stopped.service` and `broken.service` are recorded as stopped for their upgrade.
  const recorded = ['broken.service', 'stopped.service'];

  test.each([
    ['daemon-reload', 0, 'daemon-reload\n', recorded],
    ['--quiet start new', 0, '', recorded],
    ['--quiet restart new other.socket', 0, '--quiet try-restart new other.socket\n', recorded],
    ['stop --quiet active idle', 0, 'stop --quiet active idle\n', ['active.service', ...recorded]],
    ['stop active.timer', 0, 'stop active.timer\n', ['active.timer', ...recorded]],
    ['start new stopped', 0, 'start stopped.service\n', ['broken.service']],
    ['restart stopped.service', 0, 'start stopped.service\ntry-restart stopped.service\n', ['broken.service']],
    ['start broken', 5, 'start broken.service\n', recorded],
  ])('systemctl %s', async (args, exitCode, calls, markers) => {
    const root = await createFileTree({ calls: '', 'markers/stopped.service': '', 'markers/broken.service': '' });
    const systemctl = `case $* in '-q is-active active'*) exit 0 ;; '-q is-active'*) exit 3 ;; esac
echo "$*" >>${root}/calls
[ "$*" != 'start broken.service' ] || exit 5`;
    const script = sh`${defineWrapper()}; wrap_systemctl ${root}/markers ${args.split(' ')}`;
    const { code } = await runOn(shell, script, { path: [await stubCommands({ systemctl })] });
    expect([code, await readFile(`${root}/calls`, 'utf8'), await readdir(`${root}/markers`)]).toEqual([
      exitCode,
      calls,
      markers,
    ]);
  });
});
