import { expect, test } from 'vitest';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { command, type Ensurable, sh, tasks, user } from '../../../lib/index.ts';
import { chrony } from '../../../roles/chrony/index.ts';

const hosts = [host('web1', '192.0.2.11')];
const site = { playbook: 'site' };
const step = (...resources: Ensurable[]) => tasks('app', ({ ensure }) => ensure(resources));

test('names what an earlier run of the playbook declared, and the host still has', async () => {
  const fake = fakeHosts({ hosts, state: { users: { ada: {}, bob: {} } } });
  await fake.run(step(user('ada'), user('bob'), user('eve')), 'web1', site);
  expect(await fake.run(step(), 'web1')).not.toHaveProperty('undeclared');
  expect((await fake.run(step(user('ada')), 'web1', site)).undeclared).toMatchObject([
    { host: 'web1', role: 'app', kind: 'user', name: 'bob', removal: "userAbsent('bob')" },
  ]);
});

test('names the subject of a custom resource until another resource removes it', async () => {
  const fake = fakeHosts({ hosts, state: {} });
  const subjects = [{ type: 'database', name: 'shop', removal: "databaseAbsent('shop')" }];
  const base = command('shop', { unless: sh`false`, run: sh`:` });
  await fake.run(step({ ...base, traits: { subjects } }), 'web1', site);
  expect((await fake.run(step(), 'web1', site)).undeclared).toMatchObject([{ removal: "databaseAbsent('shop')" }]);
  await fake.run(step({ ...base, traits: { absentSubjects: subjects } }), 'web1', site);
  expect((await fake.run(step(), 'web1', site)).undeclared).toEqual([]);
});

test('leaves out a built-in role, but not the role that uses it', async () => {
  const state = { users: { ada: {} }, units: { chrony: { enabled: true, running: true } } };
  const fake = fakeHosts({ hosts, state, answer: () => '' });
  const both = tasks('app', async ({ use, ensure }) => {
    await use(chrony({ servers: ['192.0.2.1'] }));
    await ensure(user('ada'));
  });
  await fake.run(both, 'web1', site);
  expect((await fake.run(step(), 'web1', site)).undeclared).toMatchObject([{ name: 'ada' }]);
});
