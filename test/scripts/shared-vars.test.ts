import { expect, it } from 'vitest';
import { z } from 'zod';
import { findSharedVars, formatRoleVars, toTopLevelVars } from '../../scripts/shared-vars.ts';
import { varRows } from '../../scripts/vars-table.ts';

const port = z.int().describe('of the API');
const etcd = z.object({ dir: z.string() }).optional();
const rowsOf = (shape: z.ZodRawShape) => varRows(z.object(shape));
const shared = findSharedVars([
  ...Array.from({ length: 2 }, () => rowsOf({ port, etcd })),
  rowsOf({ rare: z.string() }),
]);

const tables = [{ label: '[Shared vars](x.md)', vars: shared }];

it('a var is shared from two roles on', () => {
  expect(shared.map(({ name }) => name)).toEqual(['etcd', 'port']);
});

it("a role's page names its shared vars, and says which are required", () => {
  expect(formatRoleVars(rowsOf({ port, etcd }), tables)).toBe('[Shared vars](x.md): `port` (required), `etcd`.');
});

it('a var with a shared name stays in the table if any of its rows differs', () => {
  const text = formatRoleVars(rowsOf({ port, etcd: z.object({ dir: z.int() }).optional() }), tables);
  expect(text).toMatch(/^\| `etcd\.dir` +\| integer .*\n\n\[Shared vars\]\(x\.md\): `port` \(required\)\.$/m);
});

it('a var is named once, under the first table that has it', () => {
  const second = { label: 'Other', vars: toTopLevelVars(rowsOf({ port, keep: z.int() })) };
  expect(formatRoleVars(rowsOf({ keep: z.int(), port }), [...tables, second])).toBe(
    '[Shared vars](x.md): `port` (required).\n\nOther: `keep` (required).',
  );
  expect(formatRoleVars([], tables)).toBe('None.');
});
