import { expect, test } from 'vitest';
import { file, type Script, sh, waitFor, withRollback } from '../../../../lib/index.ts';
import { sandboxHost } from '../../../support/sandbox-host.ts';

const check = (id: string, until: Script) => waitFor(id, { until, seconds: 0, fix: 'correct it' });

test('the error names a check that passed before the change, and fails after the rollback', async () => {
  const { run, shell } = await sandboxHost();
  await shell(sh`echo good >/etc/a`);
  const deploy = (until: Script) =>
    run(({ ensure }) => ensure(withRollback(file('/etc/a', { content: 'bad\n' }), check('it works', until))));

  await expect(deploy(sh`grep -q good /etc/a`)).rejects.toThrow(/rolled back file \/etc\/a$/);
  await expect(deploy(sh`grep -q new /etc/a`)).rejects.toThrow(/rolled back file \/etc\/a$/);
  // The change does lasting damage.
  await expect(deploy(sh`grep -q good /etc/a || touch /etc/damage; [ ! -e /etc/damage ]`)).rejects.toThrow(
    'rolled back file /etc/a; a check that passed before the change still fails: it works',
  );
});

test.each([
  ['fails', sh`false`, 'good\n'],
  ['passes', sh`true`, 'bad\n'],
])('a group with a new first file finds the state of a killed run, and its check %s', async (_, until, content) => {
  const { run, shell } = await sandboxHost();
  await shell(sh`echo good >/etc/a`);
  const a = file('/etc/a', { content: 'bad\n' });
  const state = '/var/lib/konverge/rollback';

  // What a kill during the check would have left.
  const copyState = check('copy', sh`grep -q bad /etc/a && { [ -e /etc/state ] || cp -a ${state} /etc/state; }`);
  await run(({ ensure }) => ensure(withRollback(a, copyState)));
  await shell(sh`cp -a /etc/state/. ${state}`);

  const group = withRollback(file('/etc/b', { content: '' }), a, check('it works', until));
  await run(({ ensure }) => ensure(group)).catch(() => undefined);
  expect(await shell(sh`cat /etc/a; ls ${state}`)).toBe(content);
});
