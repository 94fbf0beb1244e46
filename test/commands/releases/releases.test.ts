/* evidence
needs: no lab
covers: [kube/releases, commands/releases, playbooks/releases.ts]
proves:
  List of the supported releases: no hosts
*/

import { expect, test } from 'vitest';
import { releasesTable } from '../../../commands/releases/table.ts';
import { knownMinors } from '../../../kube/releases/index.ts';

const newestFirst = knownMinors()
  .toReversed()
  .map(([, minor]) => minor);

const rowsOn = (day: string) => releasesTable(new Date(day)).trimEnd().split('\n');

test('lists each minor version with its defaults under their headings, newest first', () => {
  const [header = '', ...rows] = rowsOn('2000-01-01');
  const column = (name: string) => rows.map((row) => row.slice(header.indexOf(name)).split(' ')[0]);
  for (const name of ['kubernetes', 'containerd', 'calico', 'etcd'] as const)
    expect(column(name)).toEqual(newestFirst.map(({ set }) => set[name]));
});

test('marks the versions whose support has ended', () => {
  const countEnded = (day: string) => rowsOn(day).filter((row) => row.includes(' ended ')).length;
  expect([countEnded('2000-01-01'), countEnded('2100-01-01')]).toEqual([0, newestFirst.length]);
});
