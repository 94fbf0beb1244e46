import { expect, test } from 'vitest';
import {
  type AnyResource,
  absent,
  acceptNotes,
  attributes,
  command,
  file,
  line,
  service,
  sh,
  symlink,
  tasks,
} from '../../../lib/index.ts';
import { asBuiltIn } from '../../../lib/play/built-in.ts';
import { runLocalPlay } from '../../support/local-play.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';

const path = '/etc/demo.conf';
const conf = () => file(path, { content: 'a\n' });
const work = () => command('work', { run: sh`touch /etc/done`, unless: sh`test -e /etc/done` });

test.each<[string, () => AnyResource[]]>([
  ['a file and a line that it lacks', () => [conf(), line(path, { line: 'b' })]],
  ['a line and a file that lacks it', () => [line(path, { line: 'b' }), conf()]],
  ['two values of one setting', () => ['x=1', 'x=2'].map((text) => line(path, { line: text, match: /^x=/ }))],
  ['a link and a file', () => [symlink(path, 'other'), conf()]],
])('one ensure call fails for %s', async (_name, resources) => {
  const web = await sandboxHost();
  await web.box.put(path, '');
  await expect(web.run(({ ensure }) => ensure(resources()))).rejects.toThrow(/undoes|declared twice/);
});

test.each<[string, () => AnyResource[], number]>([
  ['two values of one setting', () => ['x=1', 'x=2'].map((text) => line('/etc/c', { line: text, match: /^x=/ })), 1],
  [
    'a file in a directory that is removed',
    () => [file('/etc/demo/a', { content: '' }), absent('/etc/demo', { recursive: true })],
    1,
  ],
  [
    'a service that is stopped and started',
    () => [service('web', { running: false }), service('web.service', { running: true })],
    1,
  ],
  ['a file and a line that it has', () => [conf(), line(path, { line: 'a' })], 0],
  [
    'two different lines',
    () => [conf(), file('/etc/b', { content: '' }), line('/etc/c', { line: 'a' }), line('/etc/c', { line: 'b' })],
    0,
  ],
  ['a temporary file', () => [conf(), work(), absent(path)], 0],
  [
    'a service that is stopped for some work',
    () => [service('web', { running: false }), work(), service('web', { running: true })],
    0,
  ],
])('separate ensure calls with %s', async (_name, resources, notes) => {
  const web = await sandboxHost();
  await web.box.put('/etc/c', '');
  await web.run(async ({ ensure }) => {
    for (const resource of resources()) await ensure(resource);
  });
  expect(web.hosts.notes).toEqual(Array.from({ length: notes }, () => expect.stringContaining(' undoes ')));
});

test.each<[string, () => AnyResource, () => AnyResource]>([
  ['one file', conf, () => file(path, { content: 'b\n' })],
  ['a file and a line of it', conf, () => line(path, { line: 'b' })],
  ['one mode', () => file(path, { content: 'a\n', mode: 0o644 }), () => attributes(path, { mode: 0o600 })],
])('of two roles that set %s, the second is refused in every run', async (_name, first, second) => {
  const web = await sandboxHost();
  async function run(later: () => AnyResource) {
    const roles = [tasks('one', ({ ensure }) => ensure(first())), tasks('two', ({ ensure }) => ensure(later()))];
    const events = await runLocalPlay(roles, 1, () => web.box.environment);
    return events.flatMap((event) => (event.type === 'host-failed' ? [event.error.details.id] : []));
  }

  for (const _ of ['the first changes', 'the first is up to date']) {
    expect(await run(second)).toEqual(['conflict']);
    expect(await web.shell(sh`cat ${path}; stat -c %a ${path}`)).toBe('a\n644\n');
  }
  expect(await run(() => acceptNotes(second(), 'conflict'))).toEqual([]);
  expect(await web.shell(sh`cat ${path}; stat -c %a ${path}`)).not.toBe('a\n644\n');
});

test('two built-in roles may take a file through two states, but a role of the user may not follow one', async () => {
  const write = (name: string, isBuiltIn: boolean) => {
    const step = tasks(name, ({ ensure }) => ensure(file(path, { content: name })));
    return isBuiltIn ? { ...step, prepare: asBuiltIn(step.prepare.bind(step)) } : step;
  };
  for (const isBuiltIn of [true, false]) {
    const { box } = await sandboxHost();
    await runLocalPlay([write('one', true), write('two', isBuiltIn)], 1, () => box.environment);
    expect(await box.get(path)).toBe(isBuiltIn ? 'two' : 'one');
  }
});

test('a fallback after a failure may undo a resource', async () => {
  const web = await sandboxHost();
  await web.run(async ({ ensure }) => {
    await ensure(conf());
    await ensure(command('fail', { run: sh`false`, unless: sh`false` })).catch(() => ensure(line(path, { line: 'b' })));
  });
  expect(await web.box.get(path)).toBe('a\nb\n');
});

test('--check reports that a resource may change after an earlier one has undone it', async () => {
  const web = await sandboxHost();
  const restart = tasks('restart', ({ ensure }) =>
    ensure(service('web', { running: false }), service('web', { running: true })),
  );
  const { appliedChanges } = await web.hosts.run(restart, 'web1', { check: true });
  expect(appliedChanges.map(({ changes }) => changes[0]?.dependsOn)).toEqual([undefined, 'service web']);
});

test("--check reports that a package's default configuration may be removed", async () => {
  const web = await sandboxHost();
  const install = { ...work(), kind: 'pkg', id: 'nginx', traits: { installsPackages: true } };
  const role = tasks('nginx', ({ ensure }) =>
    ensure(install, absent('/etc/nginx/sites-enabled/none'), absent('/var/lib/none')),
  );
  const { appliedChanges } = await web.hosts.run(role, 'web1', { check: true });
  expect(appliedChanges.slice(1)).toMatchObject([{ changes: [{ path: 'remove', dependsOn: 'pkg nginx' }] }]);
});
