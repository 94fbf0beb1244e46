import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { observationProbe } from '../../../cluster/features/observation.ts';
import { chooseRestoreId, formatRestoreMarker, restoreRecordProbe } from '../../../kube/backup/restore-marker.ts';
import { fixture } from '../../compat/formats/fixtures.ts';
import { probeFileTree } from '../../support/probe-file-tree.ts';

const read = (release: string) => readFileSync(fixture(`${release}/restore`), 'utf8');
const [id = '', sha256 = ''] = read('0.17.0').split(' ');
const members = [2, 1].map((n) => ({ name: `cp${n}`, address: `192.0.2.1${n}` }));
const wanted = { id: 'new', sha256, members };
const running = { 'etc/kubernetes/manifests/etcd.yaml': '    - --data-dir=data\n' };
const parked = { 'etc/kubernetes/konverge/parked/etcd.yaml': '' };

test.each([
  ['0.17.0', 'nothing else', true, running],
  ['f414ecc6', 'a failed verification', false, running],
  ['f414ecc6', 'a staged snapshot', false, { ...running, [`data/restore-${id}/member/db`]: '' }],
  ['f414ecc6', "another restore's data", false, { ...running, 'data/member.before-other/db': '' }],
  ['f414ecc6', 'a later replacement', false, { ...parked, 'etc/kubernetes/konverge/replace-member.unfinished': '' }],
  ['f414ecc6', 'a stopped control plane', true, parked],
  ['f414ecc6', 'swapped data', true, { ...running, [`data/member.before-${id}/db`]: '' }],
])('a marker of %s with %s binds: %s', async (release, _, binds, others) => {
  const files = { ...others, 'etc/kubernetes/konverge/restore.unfinished': read(release) };
  const record = await probeFileTree(restoreRecordProbe, files);
  expect(chooseRestoreId(record === undefined ? [] : [record], wanted)).toBe(binds ? id : 'new');
  expect((await probeFileTree(observationProbe('data'), files)).unfinished.includes('restore')).toBe(binds);
});

test('the marker has the stored format', () => expect(formatRestoreMarker({ ...wanted, id })).toBe(read('0.17.0')));

test.each([
  ['another backup', [{ id, sha256: 'other' }]],
  ['other members', [{ id, sha256, members: 'cp1=192.0.2.11' }]],
  ['a restore that has begun to replace another', [id, 'other'].map((each) => ({ id: each, sha256 }))],
])('a new restore starts after %s', (_, records) => expect(chooseRestoreId(records, wanted)).toBe('new'));
