import { expect, test } from 'vitest';
import { z } from 'zod';
import { preparePlays } from '../../../lib/engine/prepare.ts';
import { type Context, defineRole, hostSet, play, type Step, secret } from '../../../lib/index.ts';

const hosts = ['a', 'b', 'c'].map((name, i) => ({ name, address: `192.0.2.${i + 1}`, groups: [], vars: {} }));
const createRole = (body: (context: Context) => unknown) =>
  defineRole({ name: 'one', vars: z.object({ value: z.unknown() }), run: async (context) => void body(context) });

async function prepareVars(step: Step): Promise<readonly unknown[]> {
  const [prepared] = await preparePlays([play('all', hostSet(hosts), [step])], hosts);
  return hosts.map((host) => prepared?.stepsOn(host)[0]?.prepared.vars);
}

test.each<[string, number, (context: Context) => unknown]>([
  ['nothing', 1, () => 0],
  ['the OS', 2, ({ facts }) => facts.os],
  ['its host', 3, ({ host }) => host],
  ['its host on one OS family only', 6, (context) => context.facts.os.family === 'rhel' && context.host],
  ['the hostname fact', 6, ({ facts }) => facts.hostname],
  ['the interfaces', 6, ({ facts }) => facts.interfaces],
  ['all facts', 6, ({ facts }) => ({ ...facts })],
])('a role that reads %s is validated %i times for three hosts with the same vars', async (_, times, access) => {
  const results: unknown[] = [];
  await prepareVars(createRole((context) => results.push(access(context)))({ value: 1 }));
  expect(results).toHaveLength(times);
});

test.each<[string, number, (name: string) => unknown]>([
  ['equal values', 1, () => ({ list: [1, { deep: 'x' }] })],
  ['different values', 3, (name) => ({ list: [1, { deep: name }] })],
  ['a longer list', 2, (name) => (name === 'c' ? [1, 2] : [1])],
  ['a different key order', 2, (name) => (name === 'c' ? { x: 1, y: 2 } : { y: 2, x: 1 })],
  ['secrets', 3, (name) => secret(name)],
  ['class instances', 3, (name) => new URLSearchParams(name)],
])('vars with %s are stored and validated %i times', async (_, times, valueOn) => {
  let validations = 0;
  const all = await prepareVars(createRole(() => validations++).for(({ name }) => ({ value: valueOn(name) })));
  expect([new Set(all).size, validations]).toEqual([times, times]);
});
