import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { statusSchema } from '../../../entries/cluster.ts';
import { unreachable } from '../../../lib/core/errors.ts';
import { statusWith } from '../../commands/status/snapshot.ts';
import { fixture, listFields } from './fixtures.ts';

const released: unknown = JSON.parse(readFileSync(fixture('c4248c2/status.json'), 'utf8'));

test('status --json still has every field of c4248c2 with the same type', async () => {
  // The same cluster state as in the fixture.
  const status = await statusWith({
    hosts: { wn02: unreachable('wn02: no route to host'), mn01: { unfinished: ['restore'] } },
    nodes: { wn01: { lease: 'upgrade; root@admin' } },
    cluster: {
      cordoned: new Set(['wn01']),
      images: new Map([['mn01', { 'kube-scheduler': 'r/kube-scheduler:v1.29.6' }]]),
    },
    alarms: ['NOSPACE on a1'],
    drift: { changes: 2, hosts: ['wn01'], failed: ['wn02'] },
  });
  const current = new Set(listFields(JSON.parse(JSON.stringify(status))));
  const expected = listFields(released);
  expect(expected).toContain('.findings[].mend: string');
  expect(expected.filter((field) => !current.has(field))).toEqual([]);

  const { exitCode, findings } = statusSchema.parse(released);
  const classify = (list: typeof findings) => list.map(({ severity, area, host }) => [severity, area, host]);
  expect([status.exitCode, classify(status.findings)]).toEqual([exitCode, classify(findings)]);
});
