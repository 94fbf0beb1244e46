import { expect, test } from 'vitest';
import { z } from 'zod';
import { fakeHosts } from '../../../entries/testing.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import type { Host, HostView, InventoryDefinition } from '../../../lib/inventory/types.ts';
import { defineRole, tasks } from '../../../lib/play/define-role.ts';
import { extensionPoints } from '../../../lib/play/extension-points.ts';
import { type Playbook, play, playbook } from '../../../lib/play/play.ts';

type I = InventoryDefinition<'web'>;

const host = (name: string, groups: readonly string[]): Host => {
  return { name, address: '10.0.0.1', groups, vars: {}, ssh: {}, become: { method: 'auto' }, local: false };
};
const hosts = [host('a', ['web']), host('b', [])];
const build = (book: Playbook) =>
  book.build(createCluster({ hosts, groups: new Map([['web', ['a']]]), folder: '.' }, book.optional));

/** A role that notes the hosts that it sees. */
const role = (name: string) =>
  defineRole({
    name,
    vars: z.strictObject({}),
    async run({ inventory, factsOfAll, note }) {
      note([...inventory, ...(await factsOfAll())].map((entry) => entry.name).join(''));
    },
  })({});

const scope = ({ groups }: HostView): boolean => groups.includes('web');
const stock = extensionPoints({ plays: ['afterAll'], steps: ['beforeHost'] }).playbook<I>(
  'stock',
  ({ all }, added) => [play('Stock', all, [...added.beforeHost, role('stock')]), ...added.afterAll],
  { scope },
);

test('additions are placed and tagged in order, and leave the original unchanged', () => {
  const extended = stock
    .extend<I>(({ all }) => ({ beforeHost: [role('one')], afterAll: [play('Mine', all, [], { tags: ['t'] })] }))
    .extend<I, 'db'>(({ group }) => ({ beforeHost: [role('two')], afterAll: [play('Db', group('db'), [])] }), {
      name: 'mine',
      optional: ['db'],
    });
  expect(extended.name).toBe('mine');
  expect(build(extended)).toMatchObject([
    { hosts: [{ name: 'a' }], steps: [{ tags: ['one', 'before-host'] }, { role: 'two' }, { tags: ['stock'] }] },
    { title: 'Mine', hosts, options: { tags: ['t', 'after-all'] } },
    { title: 'Db', hosts: [] },
  ]);
  expect(build(stock)).toMatchObject([{ steps: [{ role: 'stock' }] }]);
});

test("a scope hides hosts from the playbook's roles, but not from added ones", async () => {
  const plain = playbook<I>(
    'plain',
    ({ group }) => [play('Plain', group('web'), [tasks('outer', ({ use }) => use(role('plain')))])],
    { scope },
  );
  const plays = [...build(stock.extend<I>(() => ({ beforeHost: [role('added')] }))), ...build(plain)];
  const seen: string[] = [];
  for (const step of plays.flatMap(({ steps }) => steps)) {
    const derived = step.tagged('x').when(() => true);
    seen.push(...(await fakeHosts({ hosts, answer: () => '' }).run(derived, 'a')).notes);
  }
  expect(seen).toEqual(['abab', 'aa', 'aa']);
});

const noHosts = createCluster({ hosts: [], groups: new Map(), folder: '.' }).all;

// A playbook may run without a type check.
test.each<[object, RegExp]>([
  [{ afterAl: [] }, /no extension point 'afterAl'/],
  [{ somewhere: [] }, /no extension point/],
  [{ afterAll: [role('a')] }, /takes a list of plays/],
  [{ afterAll: play('Mine', noHosts, []) }, /takes a list of plays/],
  [{ beforeHost: [play('Mine', noHosts, [])] }, /takes a list of roles/],
  [{ afterAll: [play('Stock', noHosts, [])] }, /two plays with the title 'Stock'/],
])('invalid additions %# are refused', (additions, expected) => {
  expect(() => build(stock.extend<I>(() => additions))).toThrow(expected);
});
