import { expect, it } from 'vitest';
import { z } from 'zod';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { defineRole, type Resource, sh, tasks } from '../../../lib/index.ts';

const unit: Resource<string> = {
  kind: 'thing',
  id: 'a',
  probe: { script: sh`echo state`, parse: String },
  diff: () => [{ path: 'enabled', to: 'yes', dependsOn: 'unit x' }],
  apply: async (writer) => {
    await writer.run(sh`:`);
  },
};
const role = defineRole({
  name: 'x',
  vars: z.strictObject({}),
  run: async ({ ensure }) => {
    await ensure(unit);
  },
});

it.each([
  { check: true, dependsOn: 'unit x' },
  { check: false, dependsOn: undefined },
])('dependsOn is reported for a predicted change, but not for an applied one: %o', async ({ check, dependsOn }) => {
  const fake = fakeHosts({ hosts: [host('a', '10.0.0.1')], answer: () => 'state' });
  const { appliedChanges } = await fake.run(role({}), 'a', { check });
  expect(appliedChanges.map(({ changes }) => changes[0]?.dependsOn)).toEqual([dependsOn]);
});

it('gives the role the hosts of the option failedHosts', async () => {
  const step = tasks('list', async ({ note, failedHosts }) => note([...failedHosts].join()));
  const hosts = fakeHosts({ hosts: [host('a', '192.0.2.1'), host('b', '192.0.2.2')], answer: () => '' });
  expect((await hosts.run(step, 'a', { failedHosts: ['b'] })).notes).toEqual(['b']);
});
