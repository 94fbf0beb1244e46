import { basename } from 'node:path';
import { expect, test } from 'vitest';
import * as guards from '../../cluster/features/guard.ts';
import { clusterVars } from '../../cluster/vars.ts';
import * as paths from '../../kube/paths.ts';
import { operations } from '../../kube/unfinished.ts';
import { statusWith } from '../commands/status/snapshot.ts';
import { probeFileTree } from '../support/probe-file-tree.ts';

test('the table has every marker, under the name of its file', () => {
  const markers = Object.values(paths).filter((path) => typeof path === 'string' && path.endsWith('.unfinished'));
  expect(new Set(operations.map(({ marker }) => marker))).toEqual(new Set(markers));
  for (const { name, marker } of operations) expect(basename(marker)).toBe(`${name}.unfinished`);
});

const refusedBy: Record<string, string[]> = {
  adopt: ['cluster', 'renewal', 'change', 'maintenance', 'ownership', 'restore'],
  restore: ['cluster', 'change', 'maintenance'],
  'replace-member': ['cluster', 'renewal', 'change', 'maintenance'],
  'rotate-ca': ['cluster', 'renewal', 'change'],
  'change-nodes': ['cluster', 'renewal', 'maintenance'],
  init: [],
  join: [],
  upgrade: [],
  patch: [],
  reset: [],
};

test.each(operations)('the guards and status name the way to finish $name', async ({ name, marker, fix }) => {
  const vars = clusterVars.parse({ versions: { kubernetes: '1.34.3' } });
  const hosts = [{ name: 'mn01', address: '10.0.0.5', groups: ['controlPlane'], vars }];
  for (const kind of ['cluster', 'renewal', 'change', 'maintenance', 'ownership', 'restore'] as const) {
    const guard = { ...guards }[`${kind}Guard` as const];
    const problems = await guard.check({ hosts, read: (_, probe) => probeFileTree(probe, { [marker.slice(1)]: '' }) });
    expect({ kind, fixes: problems.map((problem) => problem.fix) }).toEqual({
      kind,
      fixes: (refusedBy[name]?.includes(kind) ?? true) ? [fix('mn01')] : [],
    });
  }
  const { findings } = await statusWith({ hosts: { mn01: { unfinished: [name] } } });
  expect(findings.map(({ mend }) => mend)).toEqual([name === 'rotate-ca' ? 'run npx konverge rotate-ca' : fix('mn01')]);
});
