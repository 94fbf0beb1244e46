import { expect, test } from 'vitest';
import { z } from 'zod';
import { groupVars } from '../../../lib/inventory/define.ts';
import { loadInventory } from '../../../lib/inventory/load.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { createInventoryFolder, rejectionMessage } from '../../support/inventory.ts';

const schema = z.strictObject({
  either: z.record(z.string(), z.union([z.number(), z.string()])).default({}),
  list: z.array(z.union([z.string(), z.number(), z.boolean()])).optional(),
  number: z.number().optional(),
  text: z.string().optional(),
  free: z.record(z.string(), z.json()).optional(),
});

async function load(yaml: string, vars: Record<string, unknown> = {}, args: readonly string[] = []) {
  const folder = createInventoryFolder({ 'all.yaml': yaml });
  const definition = { vars: groupVars('group_vars', schema), hosts: { a: { address: '10.0.0.1', vars } }, groups: {} };
  const overrides = await parseOverrides(args);
  const inventory = await loadInventory(definition, { file: `${folder}/hosts.ts`, cwd: folder, overrides });
  return inventory.hosts[0]?.vars;
}

test.each<readonly [string, unknown]>([
  ['either: { a: 9223372036854775807 }', { either: { a: '9223372036854775807' } }],
  ['either: { a: -9007199254740993 }', { either: { a: '-9007199254740993' } }],
  ['either: { a: 1.30 }', { either: { a: '1.30' } }],
  ['either: { a: 0644 }', { either: { a: '0644' } }],
  ['either: { a: 1e3 }', { either: { a: '1e3' } }],
  ['either: { a: 0.12345678901234567890 }', { either: { a: '0.12345678901234567890' } }],
  ['either: { a: 17 }', { either: { a: 17 } }],
  ['list: [1.10, True, true]', { list: ['1.10', 'True', true], either: {} }],
  ['number: 1.50', { number: 1.5, either: {} }],
  ['number: 0x10', { number: 16, either: {} }],
  ['free: { a: 1.50, b: [9007199254740991] }', { free: { a: 1.5, b: [9007199254740991] }, either: {} }],
])('%s keeps its digits', async (yaml, vars) => {
  expect(await load(yaml)).toEqual(vars);
});

test.each([
  ['number: 9007199254740993', 'group_vars/all.yaml:1:1  number: has more digits than a number can hold'],
  ['free: { a: { b: 9223372036854775807 } }', 'group_vars/all.yaml:1:14  free.a.b: has more digits'],
  ['number: 0x20000000000001', 'number: has more digits'],
  ['free: { a: 0.12345678901234567890 }', 'free.a: has more digits'],
  ['number: 1e999', 'number: has more digits'],
  ['text: 1.30', 'text: expected a string, got a number'],
])('%s is rejected', async (yaml, message) => {
  expect(await rejectionMessage(load(yaml))).toContain(message);
});

test('rejects an unsafe integer in hosts.ts, and keeps all digits in -e', async () => {
  expect(await rejectionMessage(load('', { number: 2 ** 60 }))).toContain('number: has more digits');
  expect(await load('', {}, ['either.a=9223372036854775807', 'text=1.30'])).toEqual({
    either: { a: '9223372036854775807' },
    text: '1.30',
  });
});
