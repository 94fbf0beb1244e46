import { expect, test } from 'vitest';
import { databaseProbe, readMetricsUrl } from '../../../kube/etcd/database.ts';
import { v2EntriesProbe } from '../../../kube/etcd/v2-entries.ts';
import { lines, sh } from '../../../lib/index.ts';
import { probeFileTree } from '../../support/probe-file-tree.ts';

const unit = (...flags: readonly string[]) => ({
  'etc/systemd/system/etcd.service': flags.map((flag) => `  --${flag} \\\n`).join(''),
});

test.each([
  ['http://10.0.0.11:9379,http://127.0.0.1:9379', 'http://10.0.0.11:9379'],
  ['https://10.0.0.11:2381,http://[::1]:2382', 'http://[::1]:2382'],
  ['https://10.0.0.11:2381', ''],
  ['', 'http://127.0.0.1:2381'],
])('with listen-metrics-urls=%s, the health check uses %j', async (urls, expected) => {
  const probe = { script: lines(readMetricsUrl, sh`printf %s "$metrics_url"`), parse: String };
  expect(await probeFileTree(probe, unit(`listen-metrics-urls=${urls}`))).toBe(expected);
});

test.each(['manifests', 'konverge/parked'])('the database of stacked etcd is found through %s', async (folder) => {
  const files = {
    [`etc/kubernetes/${folder}/etcd.yaml`]: '    - --data-dir=data\n',
    'data/member/snap/db': '/registry/configmaps/kube-system/kubeadm-config',
  };
  expect(await probeFileTree(databaseProbe(false), files)).toBe('data/member/snap/db');
});

// Excerpts from the files of etcd 3.5.30 and 3.6.14.
const started = 'PUT\u001a&/0/members/287dd640524d1286/attributes';
const log = (text: string) => ({ 'data/member/wal/0.wal': `\0${text}\0` });
const snapshot = (index: number, version: string) => ({
  [`data/member/snap/0-${index}.snap`]: `{"Path":"/0/version","CreatedIndex":3,"Value":"${version}","Children":null}`,
});

test.each([
  ['a start under 3.5', true, log(started)],
  ['a version that 3.5 has set', true, log('PUT\u001a\n/0/version')],
  ['a snapshot of 3.5', true, { ...log(started), ...snapshot(1, '3.5.0') }],
  ['a later snapshot of 3.6', false, { ...log(started), ...snapshot(1, '3.5.0'), ...snapshot(2, '3.6.0') }],
  ['a log that 3.6 has begun', false, log('/registry/a')],
  ['a wal-dir', true, { ...unit('data-dir=data', 'wal-dir=log'), 'log/0.wal': started }],
  ['no data', false, {}],
])('with %s, etcd 3.7 may replay v2 entries: %s', async (_, expected, files) => {
  expect(await probeFileTree(v2EntriesProbe, { ...unit('data-dir=data'), ...files })).toBe(expected);
});
