import { expect, test } from 'vitest';
import { type AnyResource, absent, command, file, line, service, sh, symlink, tasks } from '../../../lib/index.ts';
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
  ['a file and a line that it lacks', () => [conf(), line(path, { line: 'b' })], 1],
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
