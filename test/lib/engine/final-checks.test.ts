import { cpSync, existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test, vi } from 'vitest';
import { run } from '../../../lib/cli/run.ts';
import { HostSession } from '../../../lib/connection/host-session.ts';
import { currentRun, resetProcessRun } from '../../../lib/core/run.ts';
import {
  acceptNotes,
  command,
  defineInventory,
  type Ensurable,
  type Fault,
  groupVars,
  locally,
  play,
  playbook,
  type Resource,
  sh,
  tasks,
  z,
} from '../../../lib/index.ts';
import { refuseFault } from '../../../lib/internal.ts';
import { setFinalCheck } from '../../../lib/resources/final-checks.ts';
import { localProject } from '../../support/local-project.ts';
import { tempDir } from '../../support/resource-harness.ts';

beforeEach(resetProcessRun);

const ignored = { id: 'setting-ignored', message: 'the daemon ignores the setting', fix: 'repair it' };

/** Has its desired state, which is in effect only once `path` exists. */
const setting = (path: string, fault: Fault = ignored): Resource<boolean> => ({
  kind: 'setting',
  id: 'port',
  probe: {
    script: sh`[ ! -e ${path} ] || echo repaired`,
    parse: (output) => output.length > 0,
    faults: (isRepaired) => (isRepaired ? [] : [fault]),
  },
  diff: () => [],
  apply: async () => undefined,
});

const touch = (path: string) => command(`touch`, { unless: sh`test -e ${path}`, run: sh`touch ${path}` });

const bookOf = (...roles: readonly Ensurable[]) =>
  playbook('site', ({ all }) => [
    play(
      'Test',
      all,
      roles.map((resources, i) => tasks(`role${i}`, ({ ensure }) => ensure(resources))),
    ),
  ]);

async function createProject(hosts = ['web1'], accept: readonly string[] = []) {
  const folder = await tempDir();
  const cli = localProject(folder, hosts);
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module', konverge: { accept } }));

  async function runBook(book: ReturnType<typeof bookOf>, ...args: readonly string[]) {
    resetProcessRun();
    const { code, stdout } = await cli(book, '--json', ...args);
    const events = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    const ofType = (type: string) => events.filter((event) => event.type === type);
    const notes = ofType('note').filter(({ id }) => id === ignored.id);
    return { code, failures: ofType('host-failed'), notes, trips: ofType('run-end')[0].recap[0].trips };
  }
  return { folder, runBook, repaired: join(folder, 'repaired'), other: join(folder, 'other') };
}

test('a fault that remains fails its host after the later steps, which keep their changes', async () => {
  const { runBook, repaired, other } = await createProject();
  const { code, failures } = await runBook(bookOf(setting(repaired), touch(other)));
  expect([code, existsSync(other)]).toEqual([2, true]);
  expect(failures.map(({ error }) => error)).toMatchObject([
    {
      code: 'NotInEffect',
      id: 'setting-ignored',
      message: 'the daemon ignores the setting [setting-ignored]',
      fix: 'repair it',
      place: { host: 'web1', role: 'role0', resource: 'setting port' },
    },
  ]);
});

test('a later command repairs it, which --check cannot know', async () => {
  const { runBook, repaired } = await createProject();
  const book = bookOf(setting(repaired), touch(repaired));
  expect(await runBook(book, '--check')).toMatchObject({
    code: 0,
    notes: [{ text: expect.stringMatching(/^may fail.*the daemon ignores the setting/) }],
  });
  expect(await runBook(book)).toMatchObject({ code: 0, notes: [] });
});

test('--check fails a host that needs no change', async () => {
  const { runBook, repaired } = await createProject();
  expect(await runBook(bookOf(setting(repaired)), '--check', '--exit-code')).toMatchObject({ code: 2 });
});

test('only a suspected fault costs a round trip', async () => {
  const { runBook, repaired } = await createProject();
  const suspected = await runBook(bookOf(setting(repaired)));
  writeFileSync(repaired, '');
  expect((await runBook(bookOf(setting(repaired)))).trips).toBe(suspected.trips - 1);
});

test('a probe that fails at the end does not clear the fault', async () => {
  const { runBook, repaired, other } = await createProject();
  const resource = setting(repaired);
  const failing = { ...resource, probe: { ...resource.probe, script: sh`[ ! -e ${other} ]` } };
  expect((await runBook(bookOf(failing, touch(other)))).failures).toMatchObject([{ error: { id: ignored.id } }]);
});

test('it is lifted for one host, for one resource, or by another declaration', async () => {
  const { runBook, repaired, other } = await createProject(['web1', 'web2'], ['web2: setting-ignored']);
  expect((await runBook(bookOf(setting(repaired)))).failures).toMatchObject([{ host: 'web1' }]);
  expect((await runBook(bookOf(acceptNotes(setting(repaired), ignored.id)))).code).toBe(0);

  writeFileSync(other, '');
  const excusable = setting(repaired, { ...ignored, isIntended: (declared) => declared.has('command touch') });
  expect([(await runBook(bookOf(excusable))).code, (await runBook(bookOf(excusable, touch(other)))).code]).toEqual([
    2, 0,
  ]);
});

test('--resume repeats the role whose fault has failed the host', async () => {
  const { runBook, repaired, other } = await createProject(['web1', 'web2']);
  const broken = tasks('broken', ({ ensure, host }) => ensure(host.name === 'web1' && setting(repaired)));
  const failing = command('flaky', { unless: sh`test -e ${other}`, run: sh`false` });
  const flaky = tasks('flaky', ({ ensure, host }) => ensure(host.name === 'web2' && failing));
  const book = playbook('site', ({ all }) => [play('Test', all, [broken, flaky])]);

  expect((await runBook(book)).failures).toHaveLength(2);
  writeFileSync(other, '');
  expect(await runBook(book, '--resume')).toMatchObject({ code: 2, failures: [{ host: 'web1' }] });
});

test('--resume repeats the roles after one with a fault, because that may undo their work', async () => {
  const { runBook, repaired } = await createProject();
  const started: string[] = [];
  const logging = (name: string) =>
    tasks(name, ({ ensure }) => ensure(locally(name, async () => void started.push(name))));
  const broken = tasks('broken', ({ ensure }) => ensure(setting(repaired)));
  const book = playbook('site', ({ all }) => [play('Test', all, [logging('earlier'), broken, logging('later')])]);

  expect((await runBook(book)).code).toBe(2);
  writeFileSync(repaired, '');
  expect((await runBook(book, '--resume')).code).toBe(0);
  expect(started).toEqual(['earlier', 'later', 'later']);
});

test('--resume continues a run whose only failure was at its end', async () => {
  const { runBook, repaired } = await createProject();
  const book = bookOf(setting(repaired));
  expect((await runBook(book)).code).toBe(2);
  writeFileSync(repaired, '');
  expect((await runBook(book, '--resume')).code).toBe(0);
});

test('--resume repeats the role whose change has turned out not to work, as a service that has crashed', async () => {
  const { runBook, repaired, other } = await createProject(['web1', 'web2']);
  const started: string[] = [];
  const starting = (name: string, fault: readonly Fault[]) =>
    tasks(name, ({ ensure, host }) =>
      ensure(
        locally(name, async () => {
          started.push(`${host.name} ${name}`);
          const judge = (output: Buffer) => (output.length > 0 ? [] : fault);
          if (host.name === 'web1') setFinalCheck(host.name, name, { script: setting(repaired).probe.script, judge });
        }),
      ),
    );
  const failing = command('flaky', { unless: sh`test -e ${other}`, run: sh`false` });
  const flaky = tasks('flaky', ({ ensure, host }) => ensure(host.name === 'web2' && failing));
  const roles = [starting('first', [ignored]), starting('healthy', []), starting('second', [ignored]), flaky];
  const book = playbook('site', ({ all }) => [play('Test', all, roles)]);

  expect((await runBook(book)).failures).toHaveLength(2);
  writeFileSync(other, '');
  started.length = 0;
  expect(await runBook(book, '--resume')).toMatchObject({ code: 2, failures: [{ host: 'web1' }] });
  expect(started).toEqual(['web1 first', 'web1 healthy', 'web1 second']);

  writeFileSync(repaired, '');
  expect((await runBook(book, '--resume')).code).toBe(0);
});

test('--resume repeats all roles from the one whose final check has not run, because the host has failed', async () => {
  const { runBook, repaired, other } = await createProject();
  const started: string[] = [];
  const check = { script: setting(repaired).probe.script, judge: () => [ignored] };
  const starting = (name: string, hasCheck: boolean) =>
    tasks(name, ({ ensure, host }) =>
      ensure(
        locally(name, async () => {
          started.push(name);
          if (hasCheck) setFinalCheck(host.name, name, check);
        }),
      ),
    );
  const flaky = tasks('flaky', ({ ensure }) =>
    ensure(command('flaky', { unless: sh`test -e ${other}`, run: sh`false` })),
  );
  const roles = [starting('earlier', false), starting('crashing', true), starting('later', false), flaky];
  const book = playbook('site', ({ all }) => [play('Test', all, roles)]);

  expect((await runBook(book)).failures).toMatchObject([{ error: { place: { role: 'flaky' } } }]);
  writeFileSync(other, '');
  started.length = 0;
  expect(await runBook(book, '--resume')).toMatchObject({ code: 2, failures: [{ error: { id: ignored.id } }] });
  expect(started).toEqual(['crashing', 'later']);
});

/** Returns a step that copies the journals, and a function that puts them back, as if SIGKILL had ended the run there. */
function simulateKill(folder: string) {
  const [journals, copy] = [join(folder, '.konverge/runs'), join(folder, 'journals')];
  const copying = locally('copy', async () => cpSync(journals, copy, { recursive: true }));
  const restore = () => {
    rmSync(journals, { recursive: true });
    renameSync(copy, journals);
  };
  return { killed: tasks('killed', ({ ensure }) => ensure(copying)), restore };
}

test.each([
  ['repeats a role whose check was pending', {}, [ignored], 2, ['service', 'later']],
  ['skips a role whose check has passed after its batch', { serial: 1 }, [], 0, []],
])('after SIGKILL, --resume %s', async (_, options, faults, code, repeated) => {
  const { runBook, folder } = await createProject();
  const { killed, restore } = simulateKill(folder);
  const started: string[] = [];
  const starting = (name: string) =>
    tasks(name, ({ ensure, host }) =>
      ensure(
        locally(name, async () => {
          started.push(name);
          if (name === 'service')
            setFinalCheck(host.name, name, { script: sh`:`, judge: () => faults, endsBatch: true });
        }),
      ),
    );
  const book = playbook('site', ({ all }) => [
    play('Start', all, ['earlier', 'service', 'later'].map(starting), options),
    play('End', all, [killed]),
  ]);

  await runBook(book);
  restore();
  started.length = 0;
  expect([(await runBook(book, '--resume')).code, started]).toEqual([code, repeated]);
});

test('--resume repeats a role whose check has had no time, because Ctrl-C came in the last role', async () => {
  const { runBook } = await createProject();
  let runs = 0;
  const starting = tasks('service', ({ ensure, host }) =>
    ensure(
      locally('start', async () => {
        runs += 1;
        setFinalCheck(host.name, 'service', {
          script: sh`:`,
          notBefore: performance.now() + (runs > 1 ? 0 : 60_000),
          judge: () => (runs > 1 ? [ignored] : []),
        });
      }),
    ),
  );
  const interrupt = locally('interrupt', async () => {
    if (runs === 1) currentRun().stop.abort();
  });
  const last = tasks('last', ({ ensure }) => ensure(interrupt));
  const book = playbook('site', ({ all }) => [play('Test', all, [starting, last])]);

  await runBook(book);
  expect(await runBook(book, '--resume')).toMatchObject({ code: 2, failures: [{ error: { id: ignored.id } }] });
});

test('after Ctrl-C, --resume skips a host that has finished its batch and passed a check that was due', async () => {
  const { runBook } = await createProject(['web1', 'web2']);
  const deployed: string[] = [];
  const installing = tasks('install', ({ ensure, host }) =>
    ensure(
      locally('install', async () => {
        setFinalCheck(host.name, 'sources', { script: sh`:`, judge: () => [] });
        if (host.name === 'web2' && !deployed.includes('stop')) {
          deployed.push('stop');
          currentRun().stop.abort();
        }
      }),
    ),
  );
  const deploying = tasks('deploy', ({ ensure, host }) =>
    ensure(locally('deploy', async () => void deployed.push(host.name))),
  );
  const book = playbook('site', ({ all }) => [play('Test', all, [installing, deploying], { serial: 1 })]);

  await runBook(book);
  expect([(await runBook(book, '--resume')).code, deployed]).toEqual([0, ['web1', 'stop', 'web2']]);
});

test("a role's catch does not hide a fault of its own code", async () => {
  const { runBook, other } = await createProject();
  const catching = tasks('catching', async ({ ensure, read }) => {
    await read({ script: sh`:`, parse: String });
    try {
      await ensure({ ...touch(other), faults: [ignored] });
    } catch {}
  });
  const book = playbook('site', ({ all }) => [play('Test', all, [catching])]);
  for (const args of [[], ['--check']])
    expect(await runBook(book, ...args)).toMatchObject({ code: 2, failures: [{ error: { id: ignored.id } }] });
});

test('with on, the host that has the resource can accept its fault', async () => {
  const { runBook, other } = await createProject(['web1', 'web2'], ['web2: setting-ignored']);
  const delegating = tasks('delegating', async ({ on }) =>
    (await on('web2')).ensure({ ...touch(other), faults: [ignored] }),
  );
  const book = playbook('site', ({ all }) => [play('Test', all, [delegating])]);
  expect((await runBook(book, '--limit', 'web1')).code).toBe(0);
});

test.each([
  ['its declaration', (path: string) => ({ ...touch(path), faults: [ignored] }), 3],
  ['its state', (path: string) => ({ ...touch(path), refuse: () => refuseFault(ignored) }), 2],
])('--no-strict goes on despite a fault in %s, and fails at the end', async (_, create, strictCode) => {
  const { folder, other } = await createProject();
  const lock = vi.spyOn(HostSession.prototype, 'lock').mockResolvedValue();
  const options = { inventory: join(folder, 'hosts.ts') };
  try {
    expect([(await run(bookOf(create(other)), options)).exitCode, existsSync(other)]).toEqual([strictCode, false]);
    expect(await run(bookOf(create(other)), { ...options, strict: false })).toMatchObject({
      exitCode: 2,
      notes: expect.arrayContaining([expect.objectContaining({ id: ignored.id })]),
      failures: [{ host: 'web1', error: { id: ignored.id } }],
    });
    expect(existsSync(other)).toBe(true);
  } finally {
    lock.mockRestore();
  }
});

test('run() refuses a fault that the program has made while it was imported, in each run', async () => {
  const project = await tempDir();
  const vars = groupVars(project, z.object({}));
  const inventory = defineInventory({ vars, hosts: { here: { address: '127.0.0.1', local: true } }, groups: {} });
  const book = bookOf(touch('[object Object]'));
  for (const each of [bookOf([]), book, book])
    expect(await run(each, { inventory, project, validate: true })).toMatchObject({ error: { id: 'object-as-text' } });
});
