import { describe, expect, test } from 'vitest';
import { timezone } from '../../../../lib/resources/system/timezone.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { converge, noPriorChanges, runOn, shells } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

describe.each(shells)('in %s', (shell) => {
  test('the link and, where it is in use, the name', async () => {
    const it = await sandbox();
    await it.put('/etc/timezone', 'Etc/UTC\n');
    await runOn(shell, sh`ln -sfn /usr/share/zoneinfo/Etc/UTC /etc/localtime`, it.environment);
    const wish = timezone('Asia/Shanghai');
    expect(await converge(shell, wish, it.environment)).toEqual([
      { path: '/etc/localtime', from: 'Etc/UTC', to: 'Asia/Shanghai' },
      { path: '/etc/timezone', from: 'Etc/UTC', to: 'Asia/Shanghai' },
    ]);
    expect(await it.get('/etc/timezone')).toBe('Asia/Shanghai\n');
    const { stdout } = await runOn(shell, sh`readlink /etc/localtime; date -d @0 +%Z`, it.environment);
    expect(stdout.toString()).toBe('../usr/share/zoneinfo/Asia/Shanghai\nCST\n');
    await it.put('/etc/timezone', 'Asia/Shanghai');
    expect(await converge(shell, wish, it.environment)).toEqual([]);
    await it.put('/etc/timezone', 'Europe/Berlin\n');
    expect(await converge(shell, wish, it.environment)).toMatchObject([{ path: '/etc/timezone' }]);
    expect(await converge(shell, wish, it.environment)).toEqual([]);
  });

  test.each([
    ['12.11', ['/etc/localtime', '/etc/timezone']],
    ['trixie/sid', ['/etc/localtime', '/etc/timezone']],
    ['13.8', ['/etc/localtime']],
  ])('where there is no name yet, Debian %s', async (version, paths) => {
    const it = await sandbox();
    await it.put('/etc/debian_version', `${version}\n`);
    await runOn(shell, sh`rm -f /etc/timezone; ln -sfn /usr/share/zoneinfo/Etc/UTC /etc/localtime`, it.environment);
    const wish = timezone('Asia/Shanghai');
    expect((await converge(shell, wish, it.environment)).map(({ path }) => path)).toEqual(paths);
    expect(await converge(shell, wish, it.environment)).toEqual([]);
  });

  test.each(['us/pacific', 'asia/Kolkata', 'Utc', 'leapseconds'])(
    'not a zone as tzdata spells it: %s',
    async (name) => {
      const it = await sandbox();
      await expect(converge(shell, timezone(name), it.environment)).rejects.toMatchObject({
        details: { fix: expect.stringContaining('capitals count'), touched: false },
      });
    },
  );

  test('it says how it is spelt', async () => {
    const it = await sandbox();
    await expect(converge(shell, timezone('us/pacific'), it.environment)).rejects.toMatchObject({
      details: { said: 'there is US/Pacific' },
    });
  });

  test('a zone that the host does not know', async () => {
    const it = await sandbox();
    await expect(converge(shell, timezone('Asia/Nowhere'), it.environment)).rejects.toMatchObject({
      message: expect.stringContaining('does not know the time zone Asia/Nowhere'),
      details: { fix: expect.stringContaining('install tzdata'), touched: false },
    });
  });
});

test.each([
  ['../usr/share/zoneinfo/Asia/Shanghai\n', []],
  ['/usr/share/zoneinfo/Asia/Shanghai\ndebian\nAsia/Shanghai\n', []],
  ['\n', [{ path: '/etc/localtime', from: undefined, to: 'Asia/Shanghai' }]],
  ['', [{ path: '/etc/localtime', from: undefined, to: 'Asia/Shanghai' }]],
  ['/usr/share/zoneinfo/Asia/Shanghai\ndebian\n', [{ path: '/etc/timezone', from: undefined, to: 'Asia/Shanghai' }]],
  ['/usr/share/zoneinfo/Asia/Shanghai\ndebian', [{ path: '/etc/timezone', from: undefined, to: 'Asia/Shanghai' }]],
])('%j', (out, changes) => {
  const wish = timezone('Asia/Shanghai');
  expect(wish.diff(wish.probe.parse(Buffer.from(out)), noPriorChanges)).toEqual(changes);
});

// A link on a host that has no /etc/timezone (RHEL) gets none.
test('only the link', async () => {
  const wish = timezone('Etc/UTC');
  const it = await sandbox();
  await runOn('dash', sh`ln -sfn /nowhere /etc/localtime`, it.environment);
  const ran: string[] = [];
  await wish.apply(
    {
      host: 'h',
      run: async ({ text }) => (ran.push(text), { code: 0, stdout: Buffer.of(), stderr: Buffer.of(), ms: 0 }),
      upload: async () => {},
    },
    { link: '', named: undefined },
    noPriorChanges,
  );
  expect(ran).toHaveLength(1);
});

test.each(['', '../x', 'Asia/', 'a b'])('refused: %s', (name) => {
  expect(() => timezone(name)).toThrow(expect.objectContaining({ code: 'BadInput' }));
});

test.each([
  ['Asia/shanghai', 'Asia/Shanghai'],
  ['asia/shanghai', 'Asia/Shanghai'],
  ['EUROPE/BERLIN', 'Europe/Berlin'],
  ['America/port-au-prince', 'America/Port-au-Prince'],
])('refused before a host is asked: %s', (name, spelt) => {
  const wrong = { code: 'BadInput', details: expect.objectContaining({ fix: `it is spelt ${spelt}` }) };
  expect(() => timezone(name)).toThrow(expect.objectContaining(wrong));
});
test.each(['UTC', 'Etc/UTC', 'Asia/Kolkata', 'Asia/Calcutta', 'US/Pacific', 'Etc/GMT+3', 'EST5EDT', 'Europe/Kyiv'])(
  'accepted: %s',
  (name) => {
    expect(timezone(name).id).toBe(name);
  },
);
