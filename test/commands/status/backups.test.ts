import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { findNewestBackup } from '../../../commands/status/backups.ts';
import type { Probe } from '../../../lib/index.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { loadFixture } from '../../support/inventory.ts';
import { probeName } from '../../support/named-probes.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { inDays, statusWith } from './snapshot.ts';

const own = 'lab-2026-01-02T000000Z-aaaaaaaa.tgz.age';
const withoutId = 'lab-2026-01-03T000000Z.tgz';
const other = 'lab-2026-01-04T000000Z-bbbbbbbb.tgz';
const unverified = 'lab-2026-01-05T000000Z-aaaaaaaa.unverified.tgz';

test.each<[string, readonly string[], Readonly<Record<string, string>>, string | undefined]>([
  ['its own', [own, withoutId, other, unverified], { 'mn01 cluster-id': 'aaaaaaaa-1' }, own],
  ['its own by the record of a node', [own, other], { 'mn02 recorded-cluster-id': 'aaaaaaaa-1' }, own],
  ['one without an id, until it has its own', [withoutId, other], { 'mn01 cluster-id': 'aaaaaaaa-1' }, withoutId],
  ["none of another cluster's", [other, unverified], { 'mn01 cluster-id': 'aaaaaaaa-1' }, undefined],
  ['any if its id is unknown', [own, other], {}, other],
])("a cluster's newest backup is %s", async (_, names, outputs, expected) => {
  const folder = await tempDir();
  for (const name of names) writeFileSync(join(folder, name), '');
  const { hosts } = await loadFixture({ overrides: await parseOverrides(['cluster.name=lab', 'backup.directory=.']) });
  const read = async <State>(host: string, { script, ...probe }: Probe<State>): Promise<State> =>
    probe.parse(Buffer.from(outputs[`${host} ${probeName(script.text)}`] ?? ''));
  const ready = 'mn01 cluster-id' in outputs ? hosts[0] : undefined;
  const found = await findNewestBackup({ folder, hosts, read }, ready, hosts.slice(0, 3));
  expect(found && [basename(found.file), found.isPlain]).toEqual(expected && [expected, expected !== own]);
});

test.each([
  [true, [], [expect.stringContaining('.age-recipients')]],
  [true, ['backup.recipients=[]'], []],
  [false, [], []],
])('a backup that is plain (%s) with the vars %j has the fixes %j', async (isPlain, vars, fixes) => {
  const { findings } = await statusWith({ backup: { file: 'x', at: inDays(-1), bytes: 1, isPlain }, vars });
  expect(findings.map(({ mend }) => mend)).toEqual(fixes);
});

test.each([
  [[], ['npx konverge site --tags backup-schedule']],
  [['backup.schedule=never'], []],
])('a control-plane node without a timer, with the vars %j, has the fixes %j', async (vars, fixes) => {
  const { findings } = await statusWith({ hosts: { mn01: { backup: undefined } }, vars });
  expect(findings.map(({ mend }) => mend)).toEqual(fixes);
});
