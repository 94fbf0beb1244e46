import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { type UnitOptions, unit } from '../../../../lib/resources/services/unit.ts';
import { fakeSystemd } from '../../../support/fake-systemctl.ts';
import { converge, noPriorChanges, probeOn, runOn, shells } from '../../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../../support/sandbox.ts';

const content = '[Service]\nExecStart=/bin/true\n';

async function host(): Promise<Sandbox> {
  const it = await sandbox();
  await fakeSystemd(it);
  await writeFile(join(it.memory, 'unit'), 'LoadState=not-found\nNeedDaemonReload=no\n');
  return it;
}

describe.each(shells)('in %s', (shell) => {
  test('written and loaded, then quiet; a forgotten reload is made up for', async () => {
    const it = await host();
    const wish = unit('x.service', { content });
    expect(await converge(shell, wish, it.environment)).toMatchObject([{ path: 'file' }]);
    expect(await it.get('/etc/systemd/system/x.service')).toBe(content);
    expect(await converge(shell, wish, it.environment)).toEqual([]);
    await writeFile(join(it.memory, 'unit'), 'LoadState=loaded\nNeedDaemonReload=yes\n');
    expect(await converge(shell, wish, it.environment)).toEqual([
      { path: 'loaded', from: 'an older version', to: 'current' },
    ]);
    await writeFile(join(it.memory, 'unit'), 'LoadState=not-found\nNeedDaemonReload=no\n');
    expect(await converge(shell, wish, it.environment)).toEqual([
      { path: 'loaded', from: 'not known to systemd', to: 'current' },
    ]);
    expect(await readFile(join(it.memory, 'log'), 'utf8')).toBe('daemon-reload \n'.repeat(3));
  });

  test('a drop-in; its unit may be unknown still', async () => {
    const it = await host();
    const wish = unit('x.service', { dropIn: 'limits', content: '[Service]\nLimitNOFILE=1\n' });
    await converge(shell, wish, it.environment);
    expect(await it.get('/etc/systemd/system/x.service.d/limits.conf')).toBe('[Service]\nLimitNOFILE=1\n');
    await writeFile(join(it.memory, 'unit'), 'LoadState=not-found\nNeedDaemonReload=no\n');
    expect(wish.diff(await probeOn(shell, wish, it.environment), noPriorChanges)).toEqual([]);
  });

  test('what systemd cannot load is an error', async () => {
    const it = await host();
    await writeFile(join(it.memory, 'load'), 'bad-setting');
    await expect(converge(shell, unit('x.service', { content: '[Foo' }), it.environment)).rejects.toMatchObject({
      message: 'systemd cannot load x.service',
      details: { fix: expect.stringContaining('/etc/systemd/system/x.service') },
    });
  });
});

test('named for what it is, and evidence for a service', () => {
  expect(unit('x.service', { content }).id).toBe('x.service');
  const dropIn = unit('x.service', { content, dropIn: 'limits' });
  expect(dropIn.id).toBe('x.service.d/limits.conf');
  expect(dropIn.evidence?.paths).toEqual(['/etc/systemd/system/x.service.d/limits.conf']);
  expect(
    unit('x.service', { content }).diff(
      { file: { type: 'absent' }, load: '', outdated: true, masked: false },
      noPriorChanges,
    ),
  ).toMatchObject([{ path: 'file' }]);
});

test.each<[string, UnitOptions]>([
  ['x', { content }],
  ['../x.service', { content }],
  ['x.conf', { content }],
  ['x.service', { content, dropIn: '../x' }],
])('refused: %s %o', (name, options) => {
  expect(() => unit(name, options)).toThrow(expect.objectContaining({ code: 'BadInput' }));
});

test('a systemctl that says nothing of a unit leaves its state of loading empty', async () => {
  const it = await host();
  await writeFile(join(it.memory, 'unit'), '');
  const { probe } = unit('x.service', { content });
  const { stdout } = await runOn('dash', probe.script, it.environment);
  const silent = Buffer.from(stdout.toString().replaceAll(/^LoadState=.*\n/gm, ''));
  expect(probe.parse(silent)).toMatchObject({ load: '', outdated: false, masked: false });
});
