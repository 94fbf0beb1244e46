import { describe, expect, test } from 'vitest';
import { timezone } from '../../../../lib/resources/system/timezone.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { converge, localWriter, noPriorChanges, runOn, shells } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

describe.each(shells)('timezone under %s', (shell) => {
  test('sets /etc/localtime and an existing /etc/timezone', async () => {
    const box = await sandbox();
    await box.put('/etc/timezone', 'Etc/UTC\n');
    await runOn(shell, sh`ln -sfn /usr/share/zoneinfo/Etc/UTC /etc/localtime`, box.environment);
    const resource = timezone('Asia/Shanghai');
    expect(await converge(shell, resource, box.environment)).toEqual([
      { path: '/etc/localtime', from: 'Etc/UTC', to: 'Asia/Shanghai' },
      { path: '/etc/timezone', from: 'Etc/UTC', to: 'Asia/Shanghai' },
    ]);
    expect(await box.get('/etc/timezone')).toBe('Asia/Shanghai\n');
    const { stdout } = await runOn(shell, sh`readlink /etc/localtime; date -d @0 +%Z`, box.environment);
    expect(stdout.toString()).toBe('../usr/share/zoneinfo/Asia/Shanghai\nCST\n');
    await box.put('/etc/timezone', 'Asia/Shanghai');
    expect(await converge(shell, resource, box.environment)).toEqual([]);
    await box.put('/etc/timezone', 'Europe/Berlin\n');
    expect(await converge(shell, resource, box.environment)).toMatchObject([{ path: '/etc/timezone' }]);
    expect(await converge(shell, resource, box.environment)).toEqual([]);
  });

  test.each([
    ['12.11', ['/etc/localtime', '/etc/timezone']],
    ['trixie/sid', ['/etc/localtime', '/etc/timezone']],
    ['13.8', ['/etc/localtime']],
  ])('creates /etc/timezone only if Debian %s uses it', async (version, paths) => {
    const box = await sandbox();
    await box.put('/etc/debian_version', `${version}\n`);
    await runOn(shell, sh`rm -f /etc/timezone; ln -sfn /usr/share/zoneinfo/Etc/UTC /etc/localtime`, box.environment);
    const resource = timezone('Asia/Shanghai');
    expect((await converge(shell, resource, box.environment)).map(({ path }) => path)).toEqual(paths);
    expect(await converge(shell, resource, box.environment)).toEqual([]);
  });

  test.each(['etc/gmt+5', 'asia/Kolkata', 'Utc', 'leapseconds'])(
    'fails for %s, which is not a tzdata zone',
    async (name) => {
      const box = await sandbox();
      await expect(converge(shell, timezone(name), box.environment)).rejects.toMatchObject({
        details: { fix: expect.stringContaining('case-sensitive'), touched: false },
      });
    },
  );

  test('suggests the correct spelling', async () => {
    const box = await sandbox();
    await expect(converge(shell, timezone('etc/gmt+5'), box.environment)).rejects.toMatchObject({
      details: { said: 'did you mean Etc/GMT+5' },
    });
  });

  test('fails for a zone that is not installed', async () => {
    const box = await sandbox();
    await expect(converge(shell, timezone('Asia/Nowhere'), box.environment)).rejects.toMatchObject({
      message: expect.stringContaining('time zone Asia/Nowhere is not installed'),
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
])('timezone computes the changes for the probe output %j', (out, changes) => {
  const resource = timezone('Asia/Shanghai');
  expect(resource.diff(resource.probe.parse(Buffer.from(out)), noPriorChanges)).toEqual(changes);
});

test('timezone sets only the symlink on a host without /etc/timezone, such as RHEL', async () => {
  const resource = timezone('Etc/UTC');
  const box = await sandbox();
  await runOn('dash', sh`rm -f /etc/timezone; ln -sfn /nowhere /etc/localtime`, box.environment);
  await resource.apply(localWriter('dash', box.environment), { link: '', timezoneFile: undefined }, noPriorChanges);
  const { stdout } = await runOn('dash', sh`readlink /etc/localtime; ls /etc/timezone`, box.environment);
  expect(stdout.toString()).toBe('../usr/share/zoneinfo/Etc/UTC\n');
});

test.each(['', '../x', 'Asia/', 'a b'])('timezone refuses %s', (name) => {
  expect(() => timezone(name)).toThrow(expect.objectContaining({ code: 'BadInput' }));
});

test.each([
  ['Asia/shanghai', 'Asia/Shanghai'],
  ['asia/shanghai', 'Asia/Shanghai'],
  ['EUROPE/BERLIN', 'Europe/Berlin'],
  ['America/port-au-prince', 'America/Port-au-Prince'],
])('timezone refuses the misspelled %s before connecting', (name, correct) => {
  const error = { code: 'BadInput', details: expect.objectContaining({ fix: `use ${correct}` }) };
  expect(() => timezone(name)).toThrow(expect.objectContaining(error));
});
test.each(['UTC', 'Etc/UTC', 'Asia/Kolkata', 'Asia/Calcutta', 'US/Pacific', 'Etc/GMT+3', 'EST5EDT', 'Europe/Kyiv'])(
  'timezone accepts %s',
  (name) => {
    expect(timezone(name).id).toBe(name);
  },
);
