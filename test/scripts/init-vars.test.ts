import { expect, test } from 'vitest';
import { z } from 'zod';
import { byRoleVar, findInitValues, withInitValues } from '../../scripts/init-vars.ts';
import { formatVarRows, mergeRepeatedRows, varRows } from '../../scripts/vars-table.ts';

const drain = z.object({ wait: z.boolean().optional(), force: z.boolean().optional() });
const rows = varRows(z.object({ zone: z.string().default('UTC'), drain, sysctl: z.record(z.string(), z.int()) }));

test('a value of init is beside its default, and its row is not merged with a similar one', () => {
  const values = findInitValues({ zone: 'unchanged', drain: { wait: false }, sysctl: { 'a.b': 1 } }, rows);
  expect(formatVarRows(mergeRepeatedRows(withInitValues(rows, values))).split('\n')).toEqual([
    '| Var           | Type           | Default  | `init` writes | Description |',
    '| ------------- | -------------- | -------- | ------------- | ----------- |',
    '| `zone`        | string         | `"UTC"`  | `"unchanged"` |             |',
    '| `drain.wait`  | boolean        | unset    | `false`       |             |',
    '| `drain.force` | boolean        |          |               |             |',
    '| `sysctl`      | map of integer | required | `{"a.b":1}`   |             |',
  ]);
});

test("a role's var names the group var that init writes", () => {
  const values = byRoleVar(findInitValues({ drain: { wait: true } }, rows));
  const cells = withInitValues(varRows(drain), values).map(({ initValue }) => initValue);
  expect(cells).toEqual(['`true` in `drain.wait`', undefined]);
});

test('a var of the starter without a row is an error', () => {
  expect(() => findInitValues({ drain: { other: 1 } }, rows)).toThrow('sets drain.other, which has no row');
});
