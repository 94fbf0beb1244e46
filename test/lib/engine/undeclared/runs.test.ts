import { existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { playbookCommand } from '../../../../lib/cli/main.ts';
import {
  absent,
  acceptNotes,
  command,
  defineRole,
  output,
  play,
  playbook,
  type Step,
  secret,
  sh,
  tasks,
  withFlags,
  z,
} from '../../../../lib/index.ts';
import { runInProcess } from '../../../support/in-process.ts';
import { localProject } from '../../../support/local-project.ts';
import { tempDir } from '../../../support/resource-harness.ts';
import { bookOf, createMachine, createProject, failure, role, writeSettings } from './project.ts';

const empty = [role('app')];

/** The playbook has declared the file `old`. */
async function setUp(options?: Parameters<typeof createProject>[0]) {
  const [machine, run] = [await createMachine(), await createProject(options)];
  expect(await run([role('app', machine.file('old'))], { forks: 1 })).toMatchObject({ ok: true, names: [] });
  return { ...machine, run, record: join(machine.records, readdirSync(machine.records)[0] ?? '') };
}

test('names a dropped file in the result and the reports, until its removal is declared', async () => {
  const { run, path, record } = await setUp();
  const stored = readFileSync(record, 'utf8');
  expect([statSync(record).mode & 0o777, stored.includes('private text')]).toEqual([0o600, false]);
  const reports = { junit: path('junit.xml'), report: path('report.html') };
  const undeclared = [
    { host: 'web1', role: 'app', kind: 'file', name: path('old'), removal: `absent('${path('old')}')` },
  ];
  expect(await run(empty, { check: true, exitCode: true, ...reports })).toMatchObject({ exitCode: 5, undeclared });
  expect(readFileSync(record, 'utf8')).toBe(stored);
  expect(readFileSync(reports.junit, 'utf8')).toContain('<failure type="Drift" message="no longer declared: absent(');
  expect(readFileSync(reports.report, 'utf8')).toMatch(/1 item no longer declared.*id="undeclared".*absent\(/s);
  expect(await run(empty)).toMatchObject({ exitCode: 0, undeclared });
  expect(existsSync(path('old'))).toBe(true);
  for (const check of [true, false])
    expect((await run([role('app', absent(path('old')))], { check })).names).toEqual([]);
  expect(existsSync(record)).toBe(false);
});

test('a run without changes has no further round trip and no write', async () => {
  const { run, file, trips } = await setUp();
  const listTrips = async (start: typeof run) => {
    trips.mockClear();
    await start([role('app', file('old'))]);
    return trips.mock.calls.map(([, options]) => (options?.repeatable ? 'read' : 'write'));
  };
  expect(await listTrips(run)).toEqual(['read', 'read']);
});

test('a project without an id starts its record without a change, also when it applies a plan', async () => {
  const { file, path, records } = await createMachine();
  const run = await createProject({ id: null });
  const steps = [role('app', file('old'))];
  await run(steps);
  rmSync(records, { recursive: true });
  expect((await run(steps, { check: true, exitCode: true, out: path('plan') })).exitCode).toBe(0);
  expect(existsSync(records)).toBe(false);
  expect(await run(steps, { plan: path('plan') })).toMatchObject({ ok: true, changes: [] });
  expect((await run(empty)).names).toEqual(['old']);
});

test('a project without an id gets no code to paste, because another one may have its name', async () => {
  const { run } = await setUp({ id: null });
  expect((await run(empty)).undeclared).toMatchObject([{ keepReason: expect.stringContaining('set konverge.id') }]);
});

test('an incomplete run names nothing, and forgets nothing', async () => {
  const { run } = await setUp();
  const two = [role('app'), role('other')];
  for (const options of [{ tags: ['app'] }, { skipTags: ['app'] }, { startAt: 'other' }, { vars: { port: 81 } }])
    expect((await run(two, options)).names).toEqual([]);
  expect((await run([role('app', failure())])).names).toEqual([]);
  expect((await run(empty, { resume: true })).names).toEqual([]);
  expect((await run([tasks('app', ({ ensure }) => ensure(failure()).catch(() => {}))])).names).toEqual([]);
  const flagged = withFlags({ flags: z.strictObject({ quick: z.boolean().optional() }), book: () => bookOf(empty) });
  expect((await run(flagged, { flags: { quick: true } })).names).toEqual([]);
  expect((await run(flagged, { limit: 'web1' })).names).toEqual(['old']);
});

test('records before the change, but keeps neither a rollback nor what a failed role did not reach', async () => {
  const { run, file, path, record } = await setUp();
  writeFileSync(path('foreign'), '');
  const copy = command('copy', { unless: sh`false`, run: sh`cp ${record} ${path('copy')}; false` });
  await run([
    tasks('app', ({ ensure }) => ensure(file('new'), copy, file('foreign')).catch(() => ensure(file('rollback')))),
  ]);
  expect(readFileSync(path('copy'), 'utf8')).toContain(path('new'));
  expect((await run(empty)).names).toEqual(['new', 'old']);
});

test('leaves out steps and tasks that are tagged never, and names with a secret', async () => {
  const { run, file, path } = await setUp();
  secret('a-secret-file-name');
  const debug = defineRole({
    name: 'tools',
    taskTags: ['never', 'debug'],
    run: ({ ensure, isSelected }) => ensure(isSelected('never', 'debug') && file('task')),
  });
  const hook = role('hook', file('a-secret-file-name')).tagged('debug');
  await run([role('step', file('step')).tagged('never', 'debug'), debug(), hook], { tags: ['debug'] });
  expect(readdirSync(path('.'))).toEqual(['a-secret-file-name', 'old', 'step', 'task']);
  expect((await run(empty)).names).toEqual(['old']);
});

test('a dry run does not name what a role declares only in a real run', async () => {
  const { run, file } = await setUp();
  const steps = [
    tasks('real', ({ ensure, check }) => ensure(!check && file('real'))),
    tasks('later', async ({ ensure }) => {
      const [{ status }] = await ensure(output('always', { run: sh`:`, parse: String }));
      await ensure(status === 'changed' && file('later'));
    }),
  ];
  await run(steps, { tags: ['real', 'later'] });
  expect((await run(steps, { check: true })).names).toEqual(['old']);
});

test('another checkout shares the record, and another project has its own', async () => {
  const { file } = await setUp();
  const [checkout, other] = [await createProject(), await createProject({ id: 'other' })];
  expect((await other(empty)).names).toEqual([]);
  expect((await checkout(empty)).names).toEqual(['old']);
  await other([role('app', file('old'))]);
  expect((await checkout(empty)).names).toEqual([]);
  expect((await other(empty)).names).toEqual(['old']);
});

test('an id wins over the name of the package', async () => {
  const { file } = await createMachine();
  const [shop, other] = [await createProject({ name: 'infra' }), await createProject({ name: 'infra', id: 'other' })];
  await shop([role('app', file('old'))]);
  expect([(await other(empty)).names, (await shop(empty)).names]).toEqual([[], ['old']]);
});

test('an item is accepted for all hosts or for one', async () => {
  const { path } = await setUp();
  for (const [prefix, exitCode] of [
    ['', 0],
    ['web1: ', 0],
    ['web2: ', 5],
  ]) {
    const run = await createProject({ accept: [`${prefix}file ${path('old')}`] });
    expect((await run(empty, { check: true, exitCode: true })).exitCode).toBe(exitCode);
  }
});

test('a resource that accepts it may stay', async () => {
  const { run, file } = await setUp();
  await run([
    role(
      'app',
      ['old', 'new'].map((name) => acceptNotes(file(name), 'undeclared')),
    ),
  ]);
  expect((await run(empty)).names).toEqual([]);
});

const only = (host: string, step: Step) => step.when(({ name }) => name === host);

test('examines a selected host that is in no play, if a role connects to it', async () => {
  const { file } = await setUp();
  const run = await createProject({ hosts: ['web1', 'db1'] });
  const steps = [
    only(
      'db1',
      tasks('peers', ({ factsOfAll }) => factsOfAll()),
    ),
  ];
  expect((await run(steps, { limit: 'db1' })).names).toEqual([]);
  expect(await run(steps, { check: true, exitCode: true })).toMatchObject({ exitCode: 5, names: ['old'] });
  const delegated = only(
    'db1',
    tasks('peers', async ({ on }) => (await on('web1')).ensure(file('old'))),
  );
  expect((await run([delegated])).names).toEqual([]);
  expect((await run([delegated, role('app')], { limit: 'web1' })).names).toEqual([]);
});

test("another host's failure matters only if a role asks for it", async () => {
  await setUp();
  const run = await createProject({ hosts: ['db1', 'web1'] });
  const book = (step: Step) =>
    playbook('site', ({ all }) => [
      play('Fail', all, [only('db1', role('db', failure())), role('base')]),
      play('Test', all, [step]),
    ]);
  expect((await run(book(tasks('app', async ({ failedHosts }) => failedHosts.size)))).names).toEqual([]);
  expect((await run(book(role('app')))).names).toEqual(['old']);
});

test.each(['{"version":1,"entr', '{"version":1,"entries":[{"type":"file","name":"/a","path":7}]}'])(
  'a damaged record gives a note, and is replaced: %s',
  async (text) => {
    const { run, record, file } = await setUp();
    writeFileSync(record, text);
    expect(await run([role('app', file('old'))])).toMatchObject({ ok: true, notes: [{ id: 'record-unreadable' }] });
    expect(await run(empty)).toMatchObject({ notes: [], names: ['old'] });
  },
);

test('a record that is newer or cannot be written gives a note', async () => {
  const { run, record, records, file } = await setUp();
  writeFileSync(record, '{"version":2}');
  expect(await run([role('app', file('a'))])).toMatchObject({ ok: true, notes: [{ id: 'record-unreadable' }] });
  expect(readFileSync(record, 'utf8')).toBe('{"version":2}');
  rmSync(records, { recursive: true });
  writeFileSync(records, '');
  expect(await run([role('app', file('b'))])).toMatchObject({ ok: true, notes: [{ id: 'record-not-written' }] });
});

test('the summary has the code, also after the playbook has moved or has another name', async () => {
  const { file, path, records } = await createMachine();
  const folder = await tempDir();
  const start = localProject(folder, ['web1']);
  writeSettings(folder, 'shop');
  await start(bookOf([role('app', file('a  b'), file('kept'))]));
  renameSync(join(folder, 'site.ts'), join(folder, 'moved.ts'));
  const moved = async (steps: Step[], name?: string) =>
    (await runInProcess(playbookCommand(bookOf(steps, name)), { folder, file: join(folder, 'moved.ts'), args: [] }))
      .stdout;
  const summary = await moved([role('app', file('kept'))]);
  expect(summary).toContain(`but still on web1:\n  absent('${path('a  b')}'), // file ${path('a  b')}\n`);
  expect(summary).toContain('0 changes on 0 of 1 host, 1 item no longer declared');
  expect(readdirSync(records)).toHaveLength(1);
  expect(await moved([role('app', file('kept'))], 'renamed')).toContain('Nothing to do');
  expect(await moved(empty, 'renamed')).toContain(`absent('${path('kept')}')`);
});
