import { expect, test } from 'vitest';
import { fakeFacts, fakeHosts, host } from '../../entries/testing.ts';
import { type Context, defineRole, hostSet, play, type Resource, sh, z } from '../../lib/index.ts';

const [a, b] = [host('a', '192.0.2.1'), host('b', '192.0.2.2')];

const listFailedHosts = defineRole({
  name: 'list-failed-hosts',
  vars: z.strictObject({}),
  run: async ({ note, failedHosts, lost }) => note(`${[...failedHosts].join()} ${[...lost].join()}`),
})({});

test.each([{ failedHosts: ['b'] }, { lost: ['b'] }])('run option %j sets failedHosts and lost', async (options) => {
  const { notes } = await fakeHosts({ hosts: [a, b], answer: () => '' }).run(listFailedHosts, 'a', options);
  expect(notes).toEqual(['b b']);
});

test('a hand-built Context needs only lost', async () => {
  const notes: string[] = [];
  const unused = (): never => {
    throw new Error('not used by this role');
  };
  const context: Context = {
    host: a,
    facts: fakeFacts(a),
    check: false,
    inventory: [a, b],
    lost: new Set(['b']),
    note: (text) => notes.push(text),
    ensure: unused,
    read: unused,
    on: unused,
    factsOfAll: unused,
    template: unused,
    secretTemplate: unused,
  };
  await listFailedHosts.prepare(a, [a, b]).run(context);
  expect(notes).toEqual(['b b']);
});

test('deeds lists the same changes as appliedChanges, per run and for all runs', async () => {
  const resource: Resource<string> = {
    kind: 'stub',
    id: 'one',
    probe: { script: sh`true`, parse: String },
    diff: () => [{ path: 'create' }],
    apply: () => Promise.resolve(),
  };
  const role = defineRole({
    name: 'stub',
    vars: z.strictObject({}),
    run: async ({ ensure }) => {
      await ensure(resource);
    },
  });
  const hosts = fakeHosts({ hosts: [a], answer: () => '' });
  const result = await hosts.run(role({}), 'a');
  expect(result.appliedChanges).toMatchObject([{ name: 'stub one', status: 'changed' }]);
  expect([result.deeds, hosts.deeds]).toEqual([result.appliedChanges, result.appliedChanges]);
});

test('a hand-built step without when and isFor runs', async () => {
  const run = async ({ note }: Context) => note('ran');
  const [step] = play('test', hostSet([a]), [
    { role: 'custom', dir: undefined, tags: ['custom'], prepare: () => ({ vars: {}, run }) },
  ]).steps;
  if (step === undefined) throw new Error('the play has no step');
  const hosts = fakeHosts({ hosts: [a, b], answer: () => '' });
  expect((await hosts.run(step, 'a')).notes).toEqual(['ran', expect.stringContaining('is deprecated')]);
  const narrowed = step.when(({ name }) => name === 'b').tagged('more');
  expect([narrowed.isFor(a), narrowed.isFor(b), narrowed.tags]).toEqual([false, true, ['custom', 'more']]);
});
