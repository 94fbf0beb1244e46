import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseRecord } from '../../../kube/addons/record.ts';
import { recordsProbe } from '../../../kube/drain/records.ts';
import { kubeProxyAbsent } from '../../../kube/network/kube-proxy.ts';
import { corednsNameServers } from '../../../roles/coredns/name-servers.ts';
import { readsOutput } from '../../support/drain-outputs.ts';
import { apiServerOn } from '../../support/kubernetes-hosts.ts';
import { fixture } from './fixtures.ts';

const read = (name: string): Buffer => readFileSync(fixture(`982a50a9/${name}-record.json`));
const api = apiServerOn('mn01');

test('every field of an add-on record of 982a50a9 is read', () => {
  const { schema: _, konverge: __, ...fields } = JSON.parse(read('addon').toString());
  expect(fields).toMatchObject({ listed: true, release: 'metallb' });
  expect(parseRecord('metallb', read('addon').toString())).toEqual(fields);
});

test('the CoreDNS record of 982a50a9 tells what each zone had before', () => {
  const { record } = corednsNameServers(new Map(), api).probe.parse(read('coredns'));
  expect(record).toEqual({ version: 1, original: { '.': ['/etc/resolv.conf'], corp: null }, pending: false });
});

test('the kube-proxy record of 982a50a9 is recognized', () => {
  expect(kubeProxyAbsent(api).probe.parse(read('kube-proxy')).isRecorded).toBe(true);
});

test('every field of a drain record of 0.16.0 is read', () => {
  const record = readFileSync(fixture('0.16.0/drain-record.json'), 'utf8');
  const output = readsOutput({ items: [{ data: { record } }] });
  expect(recordsProbe(api).parse(Buffer.from(output))).toEqual([JSON.parse(record)]);
});
