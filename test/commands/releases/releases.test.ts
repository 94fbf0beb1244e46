/* evidence
needs: no lab
covers: [kube/releases, commands/releases, playbooks/releases.ts]
proves:
  List of the supported releases: no hosts
*/

import { expect, test } from 'vitest';
import { releaseFindings } from '../../../cluster/features/release-notes.ts';
import { releasesTable } from '../../../commands/releases/table.ts';
import { catalogueDate, knownMinors } from '../../../kube/releases/index.ts';

const newestFirst = knownMinors()
  .toReversed()
  .map(([, minor]) => minor);

const rowsOn = (day: string) => releasesTable(new Date(day)).split('\n\n')[0]?.split('\n') ?? [];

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

test('releases and status note a catalogue that is older than 90 days', () => {
  const after = (days: number) => new Date(Date.parse(catalogueDate) + days * 86_400_000);
  expect(releasesTable(after(90))).toContain(`Catalogue of ${catalogueDate}`);
  expect(releasesTable(after(90))).not.toContain('note:');
  expect(releasesTable(after(91))).toMatch(/note: .*older than 90 days.*update konverge/);
  expect(releaseFindings([], after(90))).toEqual([]);
  expect(releaseFindings([], after(91))).toMatchObject([
    { severity: 'note', area: 'version', message: expect.stringContaining(catalogueDate) },
  ]);
});
