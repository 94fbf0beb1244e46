import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { root } from '../../scripts/api/entry-points.ts';
import { exportItems } from '../../scripts/api/exports.ts';
import { flagItems } from '../../scripts/api/flags.ts';
import { breakingChanges, changedSignatures, reportOf } from '../../scripts/api/items.ts';
import { schemaItems, varItems } from '../../scripts/api/vars.ts';

test('nothing in scripts/api/report.tsv is removed, newly required or changed', { timeout: 900_000 }, async () => {
  const report = readFileSync(join(root, 'scripts/api/report.tsv'), 'utf8');
  expect(report).toMatch(/^export konverge defineRole\t/m);
  const items = [...exportItems(), ...varItems(), ...(await flagItems())];
  expect(breakingChanges(report, items), 'keep the old form as a deprecated alias: scripts/api/README.md').toEqual([]);
  expect(changedSignatures(report, items), 'if old programs still compile, run `npm run api`').toEqual([]);
});

test('a changed signature is listed, unless the compiler abbreviated it', () => {
  const items = (type: string) => [
    { name: 'export konverge f', signature: `(...values: ${type}[]) => void` },
    { name: 'export konverge g', signature: `{ a: ${type}; ... 9 more ...; }` },
  ];
  expect(changedSignatures(reportOf(items('string')), items('number'))).toEqual([
    'changed: export konverge f from `(...values: string[]) => void` to `(...values: number[]) => void`',
  ]);
});

describe('what counts as a breaking change', () => {
  const itemsOf = (shape: z.ZodRawShape) => schemaItems('role r', z.toJSONSchema(z.object(shape), { io: 'input' }));
  const vars = { name: z.string(), port: z.int().default(1), mode: z.enum(['a', 'b']), note: z.string().optional() };
  const report = reportOf(itemsOf(vars));

  test.each([
    ['an optional var', { ...vars, extra: z.string().optional() }],
    ['an optional map with a required key', { ...vars, extra: z.object({ key: z.string() }).optional() }],
    ['another value', { ...vars, mode: z.enum(['a', 'b', 'c']) }],
    ['another form of a var', { ...vars, name: z.union([z.string(), z.object({ first: z.string() })]) }],
    ['a default for a required var', { ...vars, name: z.string().default('') }],
  ])('%s is an addition', (_, shape) => {
    expect(breakingChanges(report, itemsOf(shape))).toEqual([]);
  });

  test.each([
    ['removed: role r.port', { name: vars.name, mode: vars.mode, note: vars.note }],
    ['removed: role r.mode=b', { ...vars, mode: z.enum(['a']) }],
    ['changed: role r.port from `= 1` to `= 2`', { ...vars, port: z.int().default(2) }],
    ['newly required: role r.note', { ...vars, note: z.string() }],
    ['newly required: role r.extra', { ...vars, extra: z.string() }],
  ])('%s', (change, shape) => {
    expect(breakingChanges(report, itemsOf(shape))).toEqual([change]);
  });
});
