import { readFile, rm, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { AnyResource, Change, PriorChanges } from '../../../../lib/resources/contract.ts';
import { file } from '../../../../lib/resources/files/file.ts';
import { stampPath } from '../../../../lib/resources/handlers/watch.ts';
import { collectDependencies, loadedVersions } from '../../../../lib/resources/services/pending-restart.ts';
import { type ServiceOptions, service } from '../../../../lib/resources/services/service.ts';
import { type ServiceState } from '../../../../lib/resources/services/service-probe.ts';
import { unit as unitFile } from '../../../../lib/resources/services/unit.ts';
import { fakeSystemd } from '../../../support/fake-systemctl.ts';
import {
  changedOnly,
  converge,
  localWriter,
  noPriorChanges,
  probeOn,
  shells,
  tempDir,
} from '../../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../../support/sandbox.ts';

const state = (current: Partial<ServiceState>): ServiceState => ({
  id: 'chrony.service',
  load: 'loaded',
  active: 'active',
  sub: 'running',
  file: 'enabled',
  generatedFrom: undefined,
  invocation: 'one',
  started: 1000,
  record: undefined,
  modified: new Map(),
  ...current,
});
const describeChanges = (changes: readonly Change[]): readonly string[] => changes.map(({ path }) => path);
const diff = (
  options: ServiceOptions,
  current: Partial<ServiceState>,
  prior: PriorChanges = noPriorChanges,
): readonly string[] => describeChanges(service('chrony.service', options).diff(state(current), prior));

test('refuses to disable a generated unit', () => {
  const generated = { file: 'generated', generatedFrom: '/etc/fstab' };
  const refusal = service('x.service', { enabled: false }).refuse?.(state(generated));
  expect(refusal?.message).toContain('generated from /etc/fstab');
  expect(diff({ enabled: true }, generated)).toEqual([]);
});

describe('service diff for enabled, running and masked', () => {
  test.each<[string, ServiceOptions, Partial<ServiceState>, readonly string[]]>([
    ['up to date', { enabled: true, running: true }, {}, []],
    ['no options', {}, { active: 'failed', file: 'disabled' }, []],
    ...(['static', 'indirect', 'alias', 'generated', 'transient'] as const).map(
      (fileState): [string, ServiceOptions, Partial<ServiceState>, readonly string[]] => [
        `${fileState} counts as enabled`,
        { enabled: true },
        { file: fileState },
        [],
      ],
    ),
    ['disabled', { enabled: true }, { file: 'disabled' }, ['enable']],
    ['enabled until reboot', { enabled: true }, { file: 'enabled-runtime' }, ['enable (currently enabled-runtime)']],
    ['linked', { enabled: true }, { file: 'linked' }, ['enable (currently linked)']],
    ['to disable', { enabled: false }, { file: 'enabled-runtime' }, ['disable (currently enabled-runtime)']],
    ['static cannot be disabled', { enabled: false }, { file: 'static' }, []],
    ['start', { running: true }, { active: 'inactive' }, ['start']],
    ['start a failed unit', { running: true }, { active: 'failed' }, ['start (currently failed)']],
    [
      'crash loop',
      { running: true },
      { active: 'activating', sub: 'auto-restart' },
      ['start (currently activating, auto-restart)'],
    ],
    ['reloading counts as running', { running: true }, { active: 'reloading' }, []],
    ['stop', { running: false }, {}, ['stop']],
    ['failed counts as stopped', { running: false }, { active: 'failed' }, []],
    ['any', { running: 'any' }, { active: 'failed' }, []],
    ['mask', { masked: true, running: false }, {}, ['mask', 'stop']],
    ['masked already', { masked: true }, { load: 'masked', file: 'masked', active: 'inactive' }, []],
    ['unmask', { masked: false }, { load: 'masked', file: 'masked-runtime' }, ['unmask']],
    ['stays masked', { enabled: false }, { load: 'masked', file: 'masked', active: 'inactive' }, []],
    [
      'a masked unit that must run',
      { enabled: true, running: true },
      { load: 'masked', file: 'masked', active: 'inactive' },
      ['unmask', 'enable (currently masked)', 'start'],
    ],
    [
      'not installed yet',
      { enabled: true, running: true },
      { load: 'not-found', file: '', active: 'inactive' },
      ['enable (currently not installed)', 'start (currently not installed)'],
    ],
    ['never installed', { enabled: false, running: false }, { load: 'not-found', file: '', active: 'inactive' }, []],
  ])('%s', (_name, options, current, expected) => {
    expect(diff(options, current)).toEqual(expected);
  });

  // Under --check the unit is still masked or missing. A real run sees it after an earlier step has restored it.
  const daemon = unitFile('chrony.service', { content: '' });
  const managed: ServiceOptions = { enabled: true, running: true, restartOn: [daemon] };
  const packaged: ServiceOptions = { enabled: true, running: true };
  const missing: Partial<ServiceState> = { load: 'not-found', file: '' };
  const masked: Partial<ServiceState> = { load: 'masked', file: 'masked' };
  test.each<[string, ServiceOptions, Partial<ServiceState>, readonly AnyResource[], readonly (string | undefined)[]]>([
    ['the unit file was deleted', managed, missing, [daemon], ['unit chrony.service']],
    [
      'the unit file was deleted and systemd has not reloaded',
      managed,
      { file: 'bad' },
      [daemon],
      ['unit chrony.service'],
    ],
    [
      'the unit file was deleted and the unit is stopped',
      managed,
      { ...missing, active: 'inactive' },
      [daemon],
      ['unit chrony.service', undefined],
    ],
    ['masked, and `unit` unmasks it', managed, masked, [daemon], ['unit chrony.service', 'unit chrony.service']],
    ['masked, and no earlier step unmasks it', packaged, masked, [], [undefined, undefined]],
    ['a package provides the unit', packaged, missing, [], ['the package that provides chrony.service']],
    [
      'a package provides the unit, which is stopped',
      packaged,
      { ...missing, active: 'inactive' },
      [],
      ['the package that provides chrony.service', undefined],
    ],
    ['disabled manually', managed, { file: 'disabled' }, [], [undefined]],
    ['disabled manually, with an edited unit file', managed, { file: 'disabled' }, [daemon], [undefined]],
  ])('sets dependsOn: %s', (_name, options, current, before, expected) => {
    const changes = service('chrony.service', options).diff(state(current), changedOnly(...before));
    const stateChanges = changes.filter(({ path }) => !path.startsWith('restart'));
    expect(stateChanges.map(({ dependsOn }) => dependsOn)).toEqual(expected);
  });

  test.each<[string, ServiceOptions]>([
    ['--now', {}],
    ['a b', {}],
    ['chrony', { masked: true, running: true }],
    ['chrony', { masked: true, enabled: true }],
  ])('refuses %s %o', (unit, options) => {
    expect(() => service(unit, options)).toThrow(expect.objectContaining({ code: 'BadInput' }));
  });
});

describe('pending restarts and reloads', () => {
  const conf = file('/etc/chrony.conf', { content: 'new' });
  const keys = file('/etc/chrony.keys', { content: 'keys' });
  const options: ServiceOptions = { running: true, restartOn: [conf], reloadOn: [keys] };
  const reloadOnly: ServiceOptions = { running: 'any', reloadOn: [keys] };
  const matching = {
    invocation: 'one',
    writtenAt: 900,
    restartDigest: collectDependencies('restart', [conf]).digest,
    reloadDigest: collectDependencies('reload', [keys]).digest,
    loaded: new Map(),
  };
  const times = (confTime: number | undefined, keysTime: number) =>
    new Map([...(confTime === undefined ? [] : [[conf.id, confTime] as const]), [keys.id, keysTime]]);
  /** Each file was written by konverge, directly after its stamp. */
  const written = (confTime: number, keysTime: number) =>
    new Map([...times(confTime, keysTime), [stampPath(conf), confTime], [stampPath(keys), keysTime]]);
  /** The record of a release that wrote no stamps for files. */
  const unstamped = (content: string, invocation: string) => {
    const dependencies = collectDependencies('restart', [file(conf.id, { content })]);
    const loaded = [...loadedVersions([dependencies], state({ modified: times(800, 800) }), false)].slice(0, 1);
    return { ...matching, invocation, loaded: new Map(loaded) };
  };
  const restart = ['restart to load /etc/chrony.conf'];
  const reload = ['reload to load /etc/chrony.keys'];

  test.each<[string, Partial<ServiceState>, readonly AnyResource[], readonly string[]]>([
    ['no record and no newer file', { modified: times(900, 900) }, [], []],
    ['changed in this run', { modified: times(900, 900) }, [conf], restart],
    ['changed by a run that was interrupted', { modified: written(1001, 900) }, [], restart],
    ['changed by someone else', { modified: times(1001, 1001) }, [], []],
    [
      'changed by konverge before the start, and by someone else after it',
      { modified: new Map([...written(900, 900), ...times(1001, 1001)]) },
      [],
      [],
    ],
    ['a write that failed', { modified: new Map([...written(1001, 1001), ...times(900, 900)]) }, [], []],
    [
      'an interrupted run of an earlier release',
      { modified: times(1001, 800), record: unstamped('old', 'one') },
      [],
      restart,
    ],
    ['the same after a reboot', { modified: times(1001, 800), record: unstamped('old', 'before') }, [], restart],
    ['the same before a reboot', { modified: times(900, 800), record: unstamped('old', 'before') }, [], []],
    [
      'touched after a run of an earlier release',
      { modified: times(1001, 800), record: unstamped('new', 'one') },
      [],
      [],
    ],
    ['only a reload is needed', { modified: written(900, 1001) }, [], reload],
    ['a restart includes the reload', { modified: written(1001, 1001) }, [keys], restart],
    ['the file does not exist yet', { modified: times(undefined, 900) }, [conf], restart],
    [
      'matching record after a manual edit was reverted',
      { modified: times(2000, 2000), record: matching },
      [conf, keys],
      restart,
    ],
    [
      'outdated record under --check, before the file is written',
      { modified: times(900, 900), record: { ...matching, restartDigest: 'other' } },
      [conf],
      restart,
    ],
    [
      'an earlier release recorded the files of another role',
      { modified: times(900, 900), record: { ...matching, restartDigest: 'other', reloadDigest: 'other' } },
      [],
      [],
    ],
    [
      'a file that is newer than the last reload',
      { modified: times(900, 901), record: { ...matching, reloadDigest: 'other' } },
      [],
      reload,
    ],
    [
      'restarted manually, then changed',
      { modified: times(1001, 900), record: { ...matching, invocation: 'before' } },
      [conf],
      restart,
    ],
    [
      'crash loop with a record from after the last change',
      { modified: times(800, 800), record: { ...matching, invocation: 'before' } },
      [],
      [],
    ],
    [
      'record from before the last change',
      { modified: times(950, 800), record: { ...matching, invocation: 'before' } },
      [conf],
      restart,
    ],
    [
      'record with a missing file',
      { modified: times(undefined, 800), record: { ...matching, invocation: 'before' } },
      [conf],
      restart,
    ],
    [
      'record without a start time',
      { modified: times(800, 800), started: undefined, record: { ...matching, invocation: 'before' } },
      [conf],
      restart,
    ],
    [
      'rebooted with an outdated record',
      { modified: times(800, 800), record: { ...matching, invocation: 'before', restartDigest: 'x' } },
      [],
      [],
    ],
    [
      'not running',
      { active: 'activating', sub: 'auto-restart', modified: times(2000, 2000) },
      [],
      ['start (currently activating, auto-restart)'],
    ],
  ])('%s', (_name, current, changed, expected) => {
    expect(diff(options, current, changedOnly(...changed))).toEqual(expected);
  });

  test('acts only on the listed dependencies, and not when stopping', () => {
    expect(diff(reloadOnly, { modified: written(900, 1001) })).toEqual(reload);
    expect(diff({ running: false, restartOn: [conf] }, { active: 'active', modified: written(1001, 900) })).toEqual([
      'stop',
    ]);
  });

  test('does not restart a crash-looping unit again for the change that it has just loaded', () => {
    const chrony = service('chrony.service', options);
    const current = state({ modified: times(800, 800), record: { ...matching, invocation: 'before' } });
    expect(chrony.diff(current, changedOnly(conf, chrony))).toEqual([]);
  });
});

describe.each(shells)('service with a systemd stub, under %s', (shell) => {
  const host = async (): Promise<{ box: Sandbox; log: () => Promise<string> }> => {
    const box = await sandbox();
    await fakeSystemd(box);
    const unit = 'Id=x.service\nLoadState=loaded\nActiveState=inactive\nSubState=dead\nUnitFileState=disabled\n';
    await writeFile(join(box.memory, 'unit'), unit);
    return { box, log: () => readFile(join(box.memory, 'log'), 'utf8') };
  };

  test('starts and records the unit, and restarts it once after a change', async () => {
    const { box, log } = await host();
    const path = join(await tempDir(), 'x.conf');
    const with1 = file(path, { content: '1' });
    const options = (conf: AnyResource): ServiceOptions => ({ enabled: true, running: true, restartOn: [conf] });
    await converge(shell, with1, box.environment);
    await converge(shell, service('x', options(with1)), box.environment);
    expect(await log()).toBe('enable -- x.service\nreset-failed -- x\nstart -- x\n');
    expect(await box.get('/var/lib/konverge/units/x')).toMatch(
      /^run\d+ [0-9a-f]{64} [0-9a-f]{64}\n\w+:\w+:\d+ \w+:\w+:\d+\n$/,
    );

    const with2 = file(path, { content: '2' });
    await converge(shell, with2, box.environment);
    // Simulates a new run after the one that changed the file was interrupted.
    const after = await converge(shell, service('x', options(with2)), box.environment);
    expect(describeChanges(after)).toEqual([`restart to load ${path}`]);
    expect(await converge(shell, service('x', options(with2)), box.environment)).toEqual([]);

    await utimes(path, Date.now() / 1000 + 60, Date.now() / 1000 + 60);
    expect(await converge(shell, service('x', options(with2)), box.environment)).toEqual([]);
    await rm(join(box.memory, 'log'));
    await converge(shell, service('x', { enabled: false, running: false, masked: true }), box.environment);
    expect(await log()).toBe(
      'stop -- x\ndisable --runtime --no-reload -- x.service\ndisable -- x.service\nmask -- x.service\n',
    );
    await rm(join(box.memory, 'log'));
    await converge(shell, service('x', { running: true, masked: false }), box.environment);
    expect(await log()).toBe('unmask --runtime -- x.service\nunmask -- x.service\nreset-failed -- x\nstart -- x\n');
  });

  test('runs daemon-reload for an outdated unit before a pending reload', async () => {
    const { box, log } = await host();
    const path = join(await tempDir(), 'x.conf');
    const conf = file(path, { content: '1' });
    await writeFile(
      join(box.memory, 'unit'),
      'ActiveState=active\nInvocationID=a\nNeedDaemonReload=yes\nLoadState=loaded\n',
    );
    await converge(shell, service('x', { running: 'any', reloadOn: [conf] }), { ...box.environment, changed: [conf] });
    expect(await log()).toBe('daemon-reload \nreload-or-restart -- x\n');
    expect(await box.get('/var/lib/konverge/units/x')).toMatch(/^a /);
  });

  test.each([
    ['dies', 'x exited right after starting', ''],
    ['restarting', 'x is in a restart loop', ''],
    ['fail-start', 'x failed to start', 'start failed for a reason'],
  ])('reports the cause of a failure: %s', async (flag, message, output) => {
    const { box } = await host();
    await writeFile(join(box.memory, flag), '');
    const resource = service('x', { running: true });
    const probed = await probeOn(shell, resource, box.environment);
    const writer = localWriter(shell, box.environment);
    await expect(resource.apply(writer, probed, noPriorChanges)).rejects.toMatchObject({
      code: 'CommandFailed',
      message,
      details: {
        said: expect.stringMatching(new RegExp(`${output}(.|\\n)*journal: -u x -n 20 --no-pager`)),
        fix: expect.stringContaining('journalctl -u x'),
      },
    });
  });
});

test('service suggests installing a unit that does not exist', async () => {
  const box = await sandbox();
  await fakeSystemd(box);
  await writeFile(join(box.memory, 'fail-enable'), '');
  const resource = service('x', { enabled: true });
  const probed = state({ load: 'not-found', id: '', file: '' });
  const writer = localWriter('dash', box.environment);
  await expect(resource.apply(writer, probed, noPriorChanges)).rejects.toMatchObject({
    message: 'x could not be enabled',
    details: { fix: expect.stringContaining('install the package that provides x'), touched: true },
  });
});

test.each([
  ['simple', 'start', 'inactive', '0.2 0.3 0.5'],
  ['notify', 'start', 'inactive', '0.2'],
  ['notify', 'reload', 'active', '0.2 0.3 0.5'],
])('the stability check of a Type=%s unit after a %s', async (type, _action, active, delays) => {
  const box = await sandbox();
  await fakeSystemd(box);
  await box.stub('sleep', 'echo "$1" >>"$MEMORY/sleeps"');
  await writeFile(join(box.memory, 'unit'), `Type=${type}\nActiveState=${active}\n`);
  const keys = file('/etc/chrony.keys', { content: 'k' });
  const chrony = service('chrony.service', { running: true, reloadOn: [keys] });
  await chrony.apply(localWriter('dash', box.environment), state({ active }), changedOnly(keys));
  expect((await readFile(join(box.memory, 'sleeps'), 'utf8')).trim().split('\n')).toEqual(delays.split(' '));
});

test('the stability check of a timer does not wait for a crash', async () => {
  const box = await sandbox();
  await fakeSystemd(box);
  await box.stub('sleep', 'echo "$1" >>"$MEMORY/sleeps"');
  await writeFile(join(box.memory, 'unit'), 'ActiveState=inactive\n');
  const timer = service('backup.timer', { running: true });
  await timer.apply(localWriter('dash', box.environment), state({ active: 'inactive' }), noPriorChanges);
  expect(await readFile(join(box.memory, 'sleeps'), 'utf8')).toBe('0.2\n');
});
