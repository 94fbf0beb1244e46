import { expect, test } from 'vitest';
import { HostOrder } from '../../../../lib/engine/rollback/host-order.ts';
import { createTurns } from '../../../../lib/engine/rollback/turns.ts';
import {
  command,
  type Ensurable,
  file,
  httpCheck,
  loginCheck,
  onChange,
  pkg,
  service,
  sh,
  symlink,
  tasks,
  unitAbsent,
  user,
  withRollback,
} from '../../../../lib/index.ts';
import { host } from '../../../../lib/testing/hosts.ts';
import { fakeHosts } from '../../../../lib/testing/test-hosts.ts';

const health = 'http://127.0.0.1:8080/health';
const step = (resources: () => Ensurable) =>
  tasks('shop', async ({ ensure }) => {
    await ensure(resources());
  });
const described = (checks = {}) =>
  fakeHosts({
    hosts: [host('web1', '192.0.2.31')],
    state: { files: { '/srv/current': { symlink: '/srv/1' } }, checks },
  });

function release() {
  const link = symlink('/srv/current', '/srv/2');
  return withRollback(link, service('shop', { running: true, restartOn: [link] }), httpCheck(health));
}

test.each([
  [pkg('nginx'), 'pkg nginx'],
  [user('ada'), 'user ada'],
  [command('migrate', { run: sh`migrate`, unless: sh`false` }), 'command migrate'],
  [onChange('warm', { of: [], run: sh`warm` }), 'onChange warm'],
  [unitAbsent('old.service'), 'unitAbsent old.service'],
])('a resource that cannot be restored is refused: %#', (resource, title) => {
  expect(() => withRollback(file('/etc/a', { content: '' }), [resource])).toThrow(
    `withRollback cannot restore ${title}`,
  );
});

test('a login check outside withRollback is refused before any change', async () => {
  const fake = described();
  const run = fake.run(
    step(() => [file('/etc/a', { content: '' }), loginCheck()]),
    'web1',
  );
  await expect(run).rejects.toThrow('loginCheck protects nothing outside withRollback');
  expect(fake.appliedChanges).toEqual([]);
});

test.each([{ port: 0 }, { port: 22.5 }, { user: '' }, { user: '-oProxyCommand=x' }, { seconds: 0 }])(
  'loginCheck refuses %o',
  (options) => {
    expect(() => loginCheck(options)).toThrow(/^loginCheck: /);
  },
);

test('the outcomes keep the shape of the arguments', async () => {
  let statuses: readonly string[] = [];
  const role = tasks('shop', async ({ ensure }) => {
    const [[link, [config]]] = await ensure(
      withRollback(symlink('/srv/current', '/srv/1'), [file('/etc/a', { content: '' })]),
    );
    statuses = [link.status, config.status];
  });
  await described().run(role, 'web1');
  expect(statuses).toEqual(['ok', 'changed']);
});

test('fake hosts list a rollback, and none of its scripts', async () => {
  const fake = described({ [health]: false });
  await expect(fake.run(step(release), 'web1')).rejects.toMatchObject({
    code: 'TimedOut',
    message: expect.stringMatching(/rolled back symlink \/srv\/current, service shop$/),
  });
  expect(fake.appliedChanges.at(-1)).toMatchObject({
    name: 'rollback shop',
    changes: [{ path: 'restore symlink /srv/current' }, { path: 'restore service shop' }],
  });
  expect(fake.appliedChanges[0]?.ran).toHaveLength(1);

  const passed = await described().run(step(release), 'web1');
  expect(passed.said()).toEqual(['web1: symlink /srv/current', 'web1: service shop']);
});

test('a test can describe a host on which a new login fails', async () => {
  const fake = described({ 'a new login works': false });
  const sudoers = step(() => withRollback(file('/etc/sudoers.d/ops', { content: '' }), loginCheck()));
  await expect(fake.run(sudoers, 'web1')).rejects.toThrow('rolled back file /etc/sudoers.d/ops');
  await expect(described().run(sudoers, 'web1')).resolves.toBeDefined();
});

test('a rollback within another one is a part of it', async () => {
  const fake = described({ [health]: false });
  const nested = step(() => withRollback(withRollback(file('/etc/a', { content: '' })), release()));
  await expect(fake.run(nested, 'web1')).rejects.toThrow('rolled back file /etc/a, symlink /srv/current, service shop');
  expect(fake.said().filter((said) => said.includes('rollback'))).toEqual(['web1: rollback shop']);
});

/** Starts a turn for each change, and returns the hosts that may act at once in each round. */
async function rounds(changes: readonly (string | undefined)[], failing = '', isCaught = false) {
  const turns = createTurns(new HostOrder());
  const acting = new Map<string, (hasSucceeded: boolean) => void>();
  const refused: string[] = [];
  for (const [i, change] of changes.entries()) {
    const role = turns.startRole(`h${i}`, 'app');
    role.take({ host: `h${i}`, group: 'app', change, subject: change?.match(/^\w+(?==)/)?.[0] ?? '' }).then(
      (end) =>
        acting.set(`h${i}`, (hasSucceeded) => {
          end(hasSucceeded ? 'passed' : 'failed');
          role.finish(hasSucceeded || isCaught);
        }),
      () => refused.push(`h${i}`),
    );
  }
  const result: string[] = [];
  for (;;) {
    await new Promise(setImmediate);
    if (acting.size === 0) return { rounds: result, refused: refused.toSorted() };
    const round = [...acting];
    acting.clear();
    result.push(
      round
        .map(([name]) => name)
        .toSorted()
        .join(' '),
    );
    for (const [name, end] of round) end(name !== failing);
  }
}

test('each change is tried on one host, but values that differ everywhere take only four rounds', async () => {
  expect((await rounds(['a', 'a', 'a'])).rounds).toEqual(['h0', 'h1 h2']);
  expect((await rounds(['a', 'b', 'a', 'b'])).rounds).toEqual(['h0', 'h1 h2', 'h3']);
  expect((await rounds(['a', 'b', 'c', 'd', 'e', 'f'])).rounds).toEqual(['h0', 'h1', 'h2', 'h3 h4 h5']);
});

test('a change of other settings has its own trials', async () => {
  const changes = ['a=1', 'a=2', 'a=3', 'a=4', 'b=1', 'b=1'];
  expect((await rounds(changes)).rounds).toEqual(['h0', 'h1', 'h2', 'h3 h4', 'h5']);
});

test('first installations run in parallel', async () => {
  expect((await rounds([undefined, undefined, undefined])).rounds).toEqual(['h0 h1 h2']);
});

test('after a failed trial, the hosts with any change of the group are refused', async () => {
  expect(await rounds(['a', 'a', 'b', 'c', 'd'], 'h0')).toEqual({ rounds: ['h0'], refused: ['h1', 'h2', 'h3', 'h4'] });
});

test('if the role catches the failure of a trial, the other hosts go on', async () => {
  expect(await rounds(['a', 'a', 'a'], 'h0', true)).toEqual({ rounds: ['h0', 'h1 h2'], refused: [] });
});
