import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { type UnitOptions, unit } from '../../../../lib/resources/services/unit.ts';
import { fakeSystemd } from '../../../support/fake-systemctl.ts';
import { converge, noPriorChanges, probeOn, shells } from '../../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../../support/sandbox.ts';

const content = '[Service]\nExecStart=/bin/true\n';

async function host(): Promise<Sandbox> {
  const box = await sandbox();
  await fakeSystemd(box);
  await writeFile(join(box.memory, 'unit'), 'LoadState=not-found\nNeedDaemonReload=no\n');
  return box;
}

describe.each(shells)('unit under %s', (shell) => {
  test('writes and loads the unit, and performs a missed daemon-reload', async () => {
    const box = await host();
    const resource = unit('x.service', { content });
    expect(await converge(shell, resource, box.environment)).toMatchObject([{ path: 'create file' }]);
    expect(await box.get('/etc/systemd/system/x.service')).toBe(content);
    expect(await converge(shell, resource, box.environment)).toEqual([]);
    await writeFile(join(box.memory, 'unit'), 'LoadState=loaded\nNeedDaemonReload=yes\n');
    expect(await converge(shell, resource, box.environment)).toEqual([
      { path: 'reload systemd (loaded unit is outdated)' },
    ]);
    await writeFile(join(box.memory, 'unit'), 'LoadState=not-found\nNeedDaemonReload=no\n');
    expect(await converge(shell, resource, box.environment)).toEqual([{ path: 'reload systemd (unit is not loaded)' }]);
    expect(await readFile(join(box.memory, 'log'), 'utf8')).toBe('daemon-reload \n'.repeat(3));
  });

  test('writes a drop-in for a unit that does not exist yet', async () => {
    const box = await host();
    const resource = unit('x.service', { dropIn: 'limits', content: '[Service]\nLimitNOFILE=1\n' });
    await converge(shell, resource, box.environment);
    expect(await box.get('/etc/systemd/system/x.service.d/limits.conf')).toBe('[Service]\nLimitNOFILE=1\n');
    await writeFile(join(box.memory, 'unit'), 'LoadState=not-found\nNeedDaemonReload=no\n');
    expect(resource.diff(await probeOn(shell, resource, box.environment), noPriorChanges)).toEqual([]);
  });

  test('fails if systemd cannot load the unit', async () => {
    const box = await host();
    await writeFile(join(box.memory, 'load'), 'bad-setting');
    await expect(converge(shell, unit('x.service', { content: '[Foo' }), box.environment)).rejects.toMatchObject({
      message: 'systemd cannot load x.service',
      details: { fix: expect.stringContaining('/etc/systemd/system/x.service') },
    });
  });
});

test('unit has the file name as its id and the file as its restart trigger', () => {
  expect(unit('x.service', { content }).id).toBe('x.service');
  const dropIn = unit('x.service', { content, dropIn: 'limits' });
  expect(dropIn.id).toBe('x.service.d/limits.conf');
  expect(dropIn.evidence?.paths).toEqual(['/etc/systemd/system/x.service.d/limits.conf']);
  expect(
    unit('x.service', { content }).diff(
      { file: { type: 'absent' }, load: '', outdated: true, masked: false },
      noPriorChanges,
    ),
  ).toMatchObject([{ path: 'create file' }]);
});

test.each<[string, UnitOptions]>([
  ['x', { content }],
  ['../x.service', { content }],
  ['x.conf', { content }],
  ['x.service', { content, dropIn: '../x' }],
])('unit refuses %s %o', (name, options) => {
  expect(() => unit(name, options)).toThrow(expect.objectContaining({ code: 'BadInput' }));
});

test('the load state is empty if systemctl prints nothing', async () => {
  const box = await host();
  await box.stub('systemctl', ':');
  const state = await probeOn('dash', unit('x.service', { content }), box.environment);
  expect(state).toMatchObject({ load: '', outdated: false, masked: false });
});
