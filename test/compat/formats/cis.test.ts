import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { cisReportSchema } from '../../../entries/cluster.ts';
import { unreachable } from '../../../lib/core/errors.ts';
import { reportOf, withProfile } from '../../cluster/features/cis/hosts.ts';
import { fixture, listFields } from './fixtures.ts';

const released: unknown = JSON.parse(readFileSync(fixture('982a50a9/cis.json'), 'utf8'));

test('cis --json still has every field of 982a50a9 with the same type', async () => {
  // The same hosts as in the fixture.
  const error = unreachable('wn02: no route to host');
  const report = await reportOf(withProfile(), (host) => (host === 'wn02' ? { error } : undefined));
  const current = new Set(listFields(JSON.parse(JSON.stringify(report))));
  const expected = listFields(released);
  expect(expected).toContain('.hosts[].error: string');
  expect(expected.filter((field) => !current.has(field))).toEqual([]);
  expect(cisReportSchema.parse(released)).toEqual(released);
});
