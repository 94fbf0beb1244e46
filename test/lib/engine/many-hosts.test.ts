import { expect, test } from 'vitest';
import { z } from 'zod';
import { preparePlays } from '../../../lib/engine/prepare.ts';
import { type Context, defineRole, hostSet, play, type Step, secret } from '../../../lib/index.ts';

const hosts = ['a', 'b', 'c'].map((name, i) => ({ name, address: `192.0.2.${i + 1}`, groups: [], vars: {} }));
const roleThat = (does: (context: Context) => unknown) =>
  defineRole({ name: 'one', vars: z.object({ value: z.unknown() }), run: async (context) => void does(context) });

async function varsOf(step: Step): Promise<readonly unknown[]> {
  const [prepared] = await preparePlays([play('all', hostSet(hosts), [step])], hosts);
  return hosts.map((host) => prepared?.stepsOn(host)[0]?.prepared.vars);
}

test.each<[string, number, (context: Context) => unknown]>([
  ['nothing', 1, () => 0],
  ['the system', 2, ({ facts }) => facts.os],
  ['its host', 3, ({ host }) => host],
  ['its host on one system alone', 6, (context) => context.facts.os.family === 'rhel' && context.host],
  ['the name among the facts', 6, ({ facts }) => facts.hostname],
  ['the interfaces', 6, ({ facts }) => facts.interfaces],
  ['all facts', 6, ({ facts }) => ({ ...facts })],
])('a role that looks at %s is rehearsed %i times for three hosts with the same vars', async (_, times, looks) => {
  const seen: unknown[] = [];
  await varsOf(roleThat((context) => seen.push(looks(context)))({ value: 1 }));
  expect(seen).toHaveLength(times);
});

test.each<[string, number, (name: string) => unknown]>([
  ['the same', 1, () => ({ list: [1, { deep: 'x' }] })],
  ['other values', 3, (name) => ({ list: [1, { deep: name }] })],
  ['a longer list', 2, (name) => (name === 'c' ? [1, 2] : [1])],
  ['another order', 2, (name) => (name === 'c' ? { x: 1, y: 2 } : { y: 2, x: 1 })],
  ['secrets', 3, (name) => secret(name)],
  ['what hides its content', 3, (name) => new URLSearchParams(name)],
])('vars with %s are kept and rehearsed %i times', async (_, times, valueOn) => {
  let rehearsed = 0;
  const all = await varsOf(roleThat(() => rehearsed++).for(({ name }) => ({ value: valueOn(name) })));
  expect([new Set(all).size, rehearsed]).toEqual([times, times]);
});
