import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { withFlags } from '../../../lib/cli/custom-flags.ts';
import { run } from '../../../lib/cli/run.ts';
import { HostSession } from '../../../lib/connection/host-session.ts';
import { warn } from '../../../lib/core/warning.ts';
import {
  acceptNotes,
  command,
  defineInventory,
  groupVars,
  play,
  playbook,
  type RoleContext,
  secret,
  sh,
  tasks,
} from '../../../lib/index.ts';
import { getInventoryFolder, pollUntil, reportFault, runState } from '../../../lib/internal.ts';
import { localProject } from '../../support/local-project.ts';
import { tempDir } from '../../support/resource-harness.ts';

// All hosts are this machine, so their lock is a stub. test/faults/library.lab.test.ts uses SSH and the packed package.
beforeEach(() => void vi.spyOn(HostSession.prototype, 'lock').mockResolvedValue());
afterEach(() => vi.restoreAllMocks());

async function createProject({ accept = ['none'], timeoutMultiplier = 1 } = {}) {
  const project = await tempDir();
  const konverge = { accept };
  writeFileSync(join(project, 'package.json'), JSON.stringify({ konverge }));
  mkdirSync(join(project, 'group_vars'));
  const here = { address: '127.0.0.1', local: true, become: { method: 'none' }, timeoutMultiplier } as const;
  const vars = groupVars('group_vars', z.strictObject({ port: z.int().default(80) }));
  return { project, inventory: defineInventory({ vars, hosts: { here }, groups: { web: [] } }) };
}

const bookOf = (body: (context: RoleContext, vars: unknown) => Promise<unknown>) =>
  playbook('site', ({ all }) => [play('Test', all, [tasks('shop', body)])]);
const touch = (path: string) => command('touch', { unless: sh`test -e ${path}`, run: sh`touch ${path}` });
const idsOf = ({ notes }: Awaited<ReturnType<typeof run>>) => notes.map(({ id, role }) => id ?? role);
/** Ends the offline passes of a role. */
const live = { script: sh`:`, parse: String };
const withApply = (apply: () => Promise<unknown>) => ({
  kind: 'test',
  id: 'x',
  probe: live,
  diff: () => [{ path: 'x' }],
  apply,
});

test('returns the changes of a dry run, a run and a second run, and leaves the process alone', async () => {
  const options = await createProject();
  const path = join(options.project, 'done');
  const book = bookOf(async ({ ensure }) => {
    warn('a note of the project', 'own');
    await ensure(touch(path));
  });
  const spies = [
    vi.spyOn(process.stdout, 'write'),
    vi.spyOn(process.stderr, 'write'),
    vi.spyOn(process, 'emitWarning'),
  ];
  const on = vi.spyOn(process, 'on');
  const checked = await run(book, { ...options, check: true, exitCode: true, skipTags: [] });
  expect(checked).toMatchObject({ ok: false, exitCode: 5, changes: [{ status: 'would-change' }] });
  expect(existsSync(path)).toBe(false);
  expect(await run(book, options)).toMatchObject({ ok: true, recap: [{ host: 'here', changed: 1 }] });
  expect(await run(book, options)).toMatchObject({ ok: true, changes: [], notes: [{ id: 'own' }] });
  for (const spy of spies) expect(spy).not.toHaveBeenCalled();
  expect(on.mock.calls.filter(([name]) => String(name).startsWith('SIG'))).toEqual([]);
  expect(process.exitCode).toBeUndefined();
});

test('overlapping runs have their own settings, notes, project and state', async () => {
  const getFolders = runState(() => new Set<string>());
  const book = bookOf(async ({ read, note }) => {
    await read(live);
    note([...getFolders().add(getInventoryFolder({ checksums: {} }))].join());
    reportFault({ id: 'new-kind', message: 'doubtful' });
  });
  const projects = await Promise.all([{}, {}, { accept: ['new-kind'] }].map(createProject));
  const results = await Promise.all(projects.map((options, i) => run(book, { ...options, strict: i !== 0 })));
  expect(results.map((result) => [result.exitCode, idsOf(result).toSorted()])).toEqual([
    [2, ['new-kind', 'shop']],
    [2, ['shop']],
    [0, ['shop']],
  ]);
  expect(results.map(({ notes }) => notes.find(({ role }) => role === 'shop')?.text)).toEqual(
    projects.map(({ project }) => project),
  );
});

test('a project or a resource accepts a note by its id', async () => {
  const noisy = (id: string) => ({
    kind: 'noisy',
    id,
    probe: {
      ...live,
      notes: () => [id, `about ${id}`],
      noteId: (text: string) => (text === id ? undefined : 'detail'),
    },
    diff: () => [],
    apply: async () => undefined,
  });
  const book = bookOf(({ ensure }) => ensure(acceptNotes(noisy('a'), 'detail'), noisy('b')));
  expect(idsOf(await run(book, await createProject()))).toEqual(['noisy', 'noisy', 'detail']);
  expect((await run(book, await createProject({ accept: ['noisy'] }))).notes).toMatchObject([{ text: 'about b' }]);
});

test('an abort kills a command after the grace period, and starts no other', async () => {
  const options = await createProject();
  const path = join(options.project, 'done');
  const slow = command('slow', { unless: sh`false`, run: sh`echo started; sleep 600` });
  const controller = new AbortController();
  const result = await run(
    bookOf(({ ensure }) => ensure(slow, touch(path))),
    {
      ...options,
      signal: controller.signal,
      graceSeconds: 0,
      onEvent: ({ type }) => {
        if (type === 'output') controller.abort();
      },
    },
  );
  expect(result).toMatchObject({ exitCode: 130, failures: [{ error: { code: 'Interrupted' } }] });
  expect(
    await run(
      bookOf(({ ensure }) => ensure(touch(path))),
      { ...options, signal: controller.signal },
    ),
  ).toMatchObject({ exitCode: 130 });
  expect(existsSync(path)).toBe(false);
});

test("a wait lasts as long as the host's timeoutMultiplier allows, and ends with an abort", async () => {
  const controller = new AbortController();
  let reads = 0;
  const read = async () => {
    if (++reads === 5) controller.abort();
  };
  const wait = withApply(() => pollUntil(read, { host: 'here', isDone: () => false, seconds: 0.01, every: 0.02 }));
  const options = { ...(await createProject({ timeoutMultiplier: 10_000 })), signal: controller.signal };
  expect(
    await run(
      bookOf(({ ensure }) => ensure(wait)),
      options,
    ),
  ).toMatchObject({ exitCode: 130 });
  expect(reads).toBe(5);
});

test('events and results mask secrets', async () => {
  secret('hunter2-hunter2');
  const events: unknown[] = [];
  const leak = command('leak', { unless: sh`false`, run: sh`echo hunter2-hunter2; exit 1` });
  const result = await run(
    bookOf(({ ensure }) => ensure(leak)),
    { ...(await createProject()), onEvent: (event) => void events.push(event) },
  );
  expect(result.failures).toMatchObject([{ error: { said: '•••••' } }]);
  expect(JSON.stringify([events, result])).not.toContain('hunter2');
});

test.each([
  [{ chek: true }, '--chek'],
  [{ tags: [] }, '--tags'],
  [{ limit: 'nobody' }, 'nobody'],
  [{ vars: { port: 'http' } }, 'port'],
  [{ vars: { port: secret(1) } }, 'contains a secret'],
  [{ inventory: '/nowhere/hosts.ts' }, 'does not exist'],
  [{ inventory: new URL('file:///nowhere/hosts.ts') }, 'does not exist'],
  [{ flags: {} }, 'confirmation required'],
])('refuses the options %j before any change', async (wrong, message) => {
  const options = { ...(await createProject()), flags: { yes: 'prod' } };
  const path = join(options.project, 'done');
  const book = withFlags({
    flags: z.object({}),
    book: () => bookOf(({ ensure }) => ensure(touch(path))),
    consent: () => ({ name: 'prod', what: 'this destroys it' }),
  });
  expect(await run(book, { ...options, ...wrong })).toMatchObject({
    exitCode: 3,
    error: { message: expect.stringContaining(message) },
  });
  expect(existsSync(path)).toBe(false);
  expect((await run(book, options)).changes).toHaveLength(1);
});

test('a guard or an error of the listener stops the run', async () => {
  const options = await createProject();
  const path = join(options.project, 'done');
  const book = bookOf(({ ensure }) => ensure(touch(path)));
  const guard = { check: async () => [{ host: 'here', message: 'not ours', fix: 'adopt it' }] };
  expect(await run({ ...book, guard }, options)).toMatchObject({
    exitCode: 2,
    failures: [{ error: { message: 'not ours' } }],
  });
  await expect(run(book, { ...options, onEvent: () => expect.fail('listener') })).rejects.toThrow('listener');
  expect(existsSync(path)).toBe(false);
});

test('a play on an empty group gets a note, unless the group is optional', async () => {
  const options = { ...(await createProject()), validate: true };
  const step = tasks('nothing', async () => undefined);
  const book = playbook<typeof options.inventory>('site', ({ all, group }) => [
    play('Base', all, [step]),
    play('Others', all.rest, [step]),
    play('Deploy', group('web'), [step]),
    play('Migrate', group('web').first, [step]),
  ]);
  expect((await run(book, options)).notes.map(({ text }) => /"(\w+)".* in web/.exec(text)?.[1])).toEqual([
    'Deploy',
    'Migrate',
  ]);
  expect((await run({ ...book, optional: ['web'] }, options)).notes).toEqual([]);
});

test.each([
  [[], 0],
  [['--validate'], 0],
  [['--limit', 'nobody'], 3],
  [['--chek'], 3],
])('with --json and %j, stdout has only events and ends with run-end', async (args, exitCode) => {
  const book = bookOf(async () => process.stdout.write('debugging\n'));
  const { stdout } = await localProject(await tempDir(), ['a'])(book, '--json', ...args);
  const events = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(events.at(-1)).toMatchObject({
    type: 'run-end',
    exitCode,
    ...(exitCode === 3 && { error: { code: 'BadInput' } }),
  });
});

test('a run that cannot start is a failure in the JUnit report', async () => {
  const options = await createProject();
  const junit = join(options.project, 'run.xml');
  await run(
    bookOf(async () => undefined),
    { ...options, junit, limit: 'nobody' },
  );
  expect(readFileSync(junit, 'utf8')).toMatch(/<testsuites .* failures="1"[^]*nobody/);
});

test('a resource with an unknown effect is refused before its change', async () => {
  const options = await createProject();
  const path = join(options.project, 'done');
  const book = bookOf(({ ensure }) => ensure({ ...touch(path), effect: 'NoSchedule' }));
  const result = await run(book, options);
  expect(result).toMatchObject({ ok: false, changes: [] });
  expect(JSON.stringify(result)).toContain("unknown effect 'NoSchedule'");
  expect(existsSync(path)).toBe(false);
});

test.each(['run-start', 'run-end'])('rejects if an async listener fails at %s', async (failing) => {
  const options = await createProject();
  const path = join(options.project, 'done');
  const saved: string[] = [];
  const onEvent = async ({ type }: { type: string }) => {
    if (type === 'run-end') await sleep(20);
    saved.push(type);
    if (type === failing) throw new Error('the database is down');
  };
  const book = bookOf(({ ensure }) => ensure(touch(path)));
  await expect(run(book, { ...options, onEvent })).rejects.toThrow('the database is down');
  expect([saved.at(-1), existsSync(path)]).toEqual(['run-end', failing === 'run-end']);
});

test('an abort ends the wait for a listener', async () => {
  const controller = new AbortController();
  const onEvent = ({ type }: { type: string }) =>
    new Promise(() => {
      if (type === 'run-end') controller.abort();
    });
  const options = { ...(await createProject()), signal: controller.signal, graceSeconds: 0, onEvent };
  expect(
    await run(
      bookOf(async () => undefined),
      options,
    ),
  ).toMatchObject({ ok: true });
});

test('messages are events before run-end, and do not repeat notes', async () => {
  const types: string[] = [];
  const book = bookOf(async ({ ensure }) => {
    warn('a note of the project', 'own');
    await ensure(command('fail', { unless: sh`false`, run: sh`false` }));
  });
  const { messages } = await run(book, { ...(await createProject()), onEvent: ({ type }) => types.push(type) });
  expect([messages, types.slice(-2)]).toEqual([['to resume: --resume'], ['message', 'run-end']]);
});

test('a dry run in stages says that more steps follow', async () => {
  const stages = { find: async () => [{ name: 'first', vars: {} }], declared: () => [], describe: () => 'a version' };
  const { messages } = await run(
    { ...bookOf(async () => undefined), stages },
    { ...(await createProject()), check: true },
  );
  expect(messages).toEqual([expect.stringContaining('site takes 2 steps'), expect.stringContaining('checking step 1')]);
});
