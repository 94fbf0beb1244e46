import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { absent, command, directory, file, output, sh, symlink, tasks } from '../../../../lib/index.ts';
import type { Undeclared } from '../../../../lib/report/events.ts';
import { formatRemovalLine } from '../../../../lib/report/undeclared.ts';
import { currentOwner } from '../../../support/resource-harness.ts';
import { bookOf, createMachine, createProject, failure, role } from './project.ts';

const empty = [role('app')];
const found = 'it was there before its first declaration';

/** Returns `code` or the reason for a comment, by the name of each file. */
const verdicts = ({ undeclared = [] }: { undeclared?: readonly Undeclared[] }) =>
  Object.fromEntries(
    undeclared.map((item) => [
      item.name.replace(/.*\//, ''),
      formatRemovalLine(item).startsWith('//') ? item.keepReason : 'code',
    ]),
  );

async function setUp() {
  const [machine, run] = [await createMachine(), await createProject()];
  const record = () => join(machine.records, readdirSync(machine.records).find((name) => name.endsWith('.json')) ?? '');
  return { ...machine, run, record };
}

test('prints code only for what a run has created, also after --check and a move to another role', async () => {
  const { run, file: own, path } = await setUp();
  const files = () => ['same', 'new', 'other', 'later'].map(own);
  writeFileSync(path('same'), 'private text');
  writeFileSync(path('other'), 'by hand');
  await run([role('app', files())], { check: true });
  writeFileSync(path('later'), 'by hand');
  await run([role('app', files())]);
  await run([role('moved', files())]);

  const result = await run(empty, { check: true });
  expect(verdicts(result)).toEqual({ new: 'code', same: found, other: found, later: found });
  expect(result.undeclared?.map(formatRemovalLine).at(-1)).toBe(
    `// absent('${path('same')}'), // file ${path('same')} (${found})`,
  );
});

test('a file that an earlier resource of the call makes visible was found', async () => {
  const { run, file: own, path } = await setUp();
  mkdirSync(path('volume'));
  writeFileSync(path('volume/data'), 'by hand');
  const link = symlink(path('link'), 'volume');
  await run([role('app', own('first'), link, own('link/data'), own('link/new'))]);
  expect(verdicts(await run([role('app', link)]))).toEqual({ first: 'code', data: found, new: 'code' });
});

test('a file that a new link makes visible under another name was found', async () => {
  const { run, file: own, path } = await setUp();
  mkdirSync(path('volume'));
  writeFileSync(path('volume/data'), 'by hand');
  writeFileSync(path('volume/same'), 'private text');
  symlinkSync('link', path('alias'));
  const link = symlink(path('link'), 'volume');
  await run([role('app', link, own('alias/same'), own('alias/data'), own('alias/new'))]);
  expect(verdicts(await run([role('app', link)]))).toEqual({ same: found, data: found, new: 'code' });
});

test('a file that its neighbor brings was found, also if neither can join a batch', async () => {
  const { run, path } = await setUp();
  const validate = (temp: string) => sh`cp ${temp} ${path('brought')}`;
  const files = ['first', 'brought'].map((name) => file(path(name), { content: '', validate, ...currentOwner }));
  await run([role('app', files)]);
  expect(verdicts(await run(empty))).toEqual({ first: 'code', brought: found });
});

test('the record of new files and links between other simple resources takes one round trip, before their writes', async () => {
  const { run, file: own, path, trips } = await setUp();
  const listTrips = async (start: typeof run, dir: string) => {
    trips.mockClear();
    const link = symlink(path(`${dir}/link`), 'a');
    await start([
      role('app', own(`${dir}-a`), directory(path(dir), currentOwner), own(`${dir}/a`), link, own(`${dir}/b`)),
    ]);
    return trips.mock.calls.map(([[script], options]) => {
      if (options?.repeatable) return 'read';
      return script?.text.includes('$record.new') ? 'record' : 'write';
    });
  };
  expect(await listTrips(run, 'first')).toEqual([...Array(5).fill('read'), 'record', 'write']);
});

test('the origin survives a run that ends before it can save its record', async () => {
  const { run, file: own, path } = await setUp();
  writeFileSync(path('old'), 'by hand');
  const steps = [role('app', own('new'), own('old')), role('later', own('later'))];
  const stop = new AbortController();
  await run(steps, {
    signal: stop.signal,
    onEvent: ({ type }) => {
      if (type === 'role-end') stop.abort();
    },
  });
  writeFileSync(path('later'), 'by hand');
  await run(steps);
  expect(verdicts(await run(empty))).toEqual({ new: 'code', old: found, later: found });
});

test('what is made by hand after a failed first run was found', async () => {
  const { run, file: own, path } = await setUp();
  const rejected = file(path('rejected'), { content: '', validate: (temp) => sh`false ${temp}`, ...currentOwner });
  expect((await run([role('app', own('new'), rejected, own('skipped'))])).ok).toBe(false);
  expect((await run([role('app', failure(), own('retried'))])).ok).toBe(false);
  for (const name of ['rejected', 'skipped']) writeFileSync(path(name), 'by hand');
  await run([role('app', ['new', 'rejected', 'skipped', 'retried'].map(own))]);
  expect(verdicts(await run(empty))).toEqual({ new: 'code', retried: 'code', rejected: found, skipped: found });
});

test('the origin follows a move to another playbook, which is named once', async () => {
  const { run, file: own, path } = await setUp();
  writeFileSync(path('old'), 'by hand');
  const steps = [role('app', own('new'), own('old'))];
  await run(steps);
  await run(bookOf(steps, 'deploy'));
  expect(await run(empty)).toMatchObject({ names: [], notes: [{ id: 'record-hides-items' }] });
  expect(await run(empty)).toMatchObject({ names: [], notes: [] });
  expect(verdicts(await run(bookOf(empty, 'deploy')))).toEqual({ new: 'code', old: found });
});

test('every run names the record of another host name that hides an item', async () => {
  const { run, file: own, record } = await setUp();
  await (await createProject({ hosts: ['stage1'] }))([role('app', own('key'))]);
  const staging = record();
  await run([role('app', own('key'))]);
  for (const check of [false, true]) {
    const { names, notes } = await run(empty, { check });
    expect([names, notes.length]).toEqual([[], 1]);
    expect(notes[0]?.text).toMatch(/declares file \S+\/key, but the playbook site .*host stage1\) does/);
    expect(notes[0]?.text).toContain(`delete ${staging}`);
  }
});

test('an entry without an origin stays a comment, also after it was declared again', async () => {
  const { run, file: own, record } = await setUp();
  await run([role('app', own('new'))]);
  writeFileSync(record(), readFileSync(record(), 'utf8').replace(',"origin":"created"', ''));
  await run([role('app', own('new'))]);
  expect(verdicts(await run(empty))).toEqual({ new: 'konverge cannot tell who created it' });
});

test('an initial file, and the file of an output, may hold data', async () => {
  const { run, path } = await setUp();
  const token = tasks('token', async ({ ensure }) => {
    const unless = sh`test -s ${path('token')}`;
    const [{ status, out }] = await ensure(output('token', { run: sh`echo a`, unless, parse: String }));
    if (status === 'changed') await ensure(file(path('token'), { content: out, ...currentOwner }));
  });
  await run([role('app', file(path('db'), { content: '', replace: false, ...currentOwner })), token]);
  expect(verdicts(await run([token]))).toEqual({
    db: 'konverge wrote only its first content, so it may hold data',
    token: "it may hold the only copy of a command's output",
  });
});

test('--check does not name what the run would remove with its directory', async () => {
  const { run, file: own, path } = await setUp();
  await run([role('app', own('dir/a'), own('dir-b'))]);
  expect((await run([role('app', absent(path('dir'), { recursive: true }))], { check: true })).names).toEqual([
    'dir-b',
  ]);
});

test('a custom subject with a path has code, which is a comment unless it is one call with literals', async () => {
  const { run, path, record } = await setUp();
  const subjects = [{ type: 'site', name: 'shop', path: path('shop'), removal: "siteAbsent('shop')" }];
  const base = command('shop', { unless: sh`test -e ${path('shop')}`, run: sh`: >${path('shop')}` });
  await run([role('app', { ...base, traits: { subjects } })]);
  expect((await run(empty)).undeclared?.map(formatRemovalLine)).toEqual(["siteAbsent('shop'), // site shop"]);

  writeFileSync(record(), readFileSync(record(), 'utf8').replace('siteAbsent(', "(console.log('x'), siteAbsent)("));
  const { undeclared = [] } = await run(empty);
  expect(undeclared[0]).toHaveProperty('keepReason');
  expect(undeclared.map(formatRemovalLine)).toEqual([
    "// (console.log('x'), siteAbsent)('shop'), // site shop (this code comes from the host, and konverge cannot validate it)",
  ]);
});

test('a file is compared with the content that was declared last', async () => {
  const { run, path } = await setUp();
  for (const content of ['one', 'two']) await run([role('app', file(path('a'), { content, ...currentOwner }))]);
  expect(verdicts(await run(empty))).toEqual({ a: 'code' });
  writeFileSync(path('a'), 'one');
  expect(verdicts(await run(empty))).toEqual({ a: 'its content has changed since it was last declared' });
});

test.each<[string, (text: string) => string]>([
  ['is cut', (text) => text.slice(0, -20)],
  ['has a NUL character in a path', (text) => text.replace('/b"', '/b\\u0000"')],
  ['is too large', (text) => `${text.slice(0, -20)}${'a'.repeat(70e6)}`],
])('a record that %s counts as drift, is kept, and keeps its other entries', async (_, damage) => {
  const { run, file: own, record } = await setUp();
  await run([role('app', own('a'), own('b'))]);
  const damaged = Buffer.from(damage(readFileSync(record(), 'utf8')));
  writeFileSync(record(), damaged);

  const notes = [{ id: 'record-unreadable', text: expect.stringContaining(record()) }];
  expect(await run([role('app', own('a'))], { check: true, exitCode: true })).toMatchObject({
    exitCode: 5,
    notes,
    failures: [],
  });
  const result = await run(empty);
  expect([result.exitCode, verdicts(result)]).toEqual([0, { a: 'code' }]);
  expect(readFileSync(record().replace('.json', '.damaged')).equals(damaged)).toBe(true);
  expect((await run([role('app', own('a'))], { check: true, exitCode: true })).exitCode).toBe(0);
});

test("a NUL character in another project's record is a note", async () => {
  const { run, file: own, path, record } = await setUp();
  await (await createProject({ id: 'other' }))([role('app', own('other/a'))]);
  writeFileSync(record(), readFileSync(record(), 'utf8').replaceAll(path('other'), '/other\\u0000'));
  await run([role('app', own('a'))]);
  expect(await run(empty)).toMatchObject({ exitCode: 0, names: ['a'], notes: [{ id: 'record-unreadable' }] });
});
