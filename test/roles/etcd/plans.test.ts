import { describe, expect, it } from 'vitest';
import type { Facts, OsFamily, Step } from '../../../lib/index.ts';
import { host, type Plan, plannedContent, planRole, resourceTitles } from '../../../lib/testing/index.ts';
import { etcd } from '../../../roles/etcd/index.ts';
import { etcdClient } from '../../../roles/etcd-client/index.ts';
import { sources as source } from '../../support/release-archive.ts';
import { verifyUnits } from '../../support/systemd-analyze.ts';

const inventory = [
  ...['store01', 'store02', 'store03'].map((name, i) => host(name, `192.168.10.${51 + i}`, 'etcd')),
  host('k8s-mn01', '192.168.10.11', 'controlPlane'),
];
const vars = { version: '3.5.12', source };

const planOn = (on: string, step: Step, family: OsFamily = 'rhel', facts: Partial<Facts> = {}): Promise<Plan> =>
  planRole(step, { hosts: inventory, on, family, facts });

describe.each(['rhel', 'debian'] as const)('on %s', (family) => {
  it('etcd', async () => {
    expect(resourceTitles(await planOn('store01', etcd(vars), family))).toEqual([
      'conflicts etcd etcd-server',
      'etcd-data /var/lib/etcd',
      'pkg openssl',
      'command user etcd',
      'archive etcd',
      'directory /etc/etcd/pki',
      'directory /var/lib/etcd',
      'command the kubelet is not kept to itself',
      'unit etcd.service',
    ]);
  });

  const folder = '/etc/kubernetes/etcd-client';
  const client = etcdClient({
    source,
    caFile: `${folder}/ca.crt`,
    certFile: `${folder}/client.crt`,
    keyFile: `${folder}/client.key`,
  });
  it('etcd-client, beside etcd and elsewhere', async () => {
    const all = ['pkg openssl', 'archive etcdctl', `directory ${folder}`, 'command the kubelet is not kept to itself'];
    expect(resourceTitles(await planOn('k8s-mn01', client, family))).toEqual(all);
    expect(resourceTitles(await planOn('store01', client, family))).toEqual(
      all.filter((each) => each !== 'archive etcdctl'),
    );
  });
});

it('the unit', async () => {
  const text = plannedContent(
    await planOn('store02', etcd({ ...vars, quota: 8192, extraArgs: { 'auto-compaction-retention': '1' } })),
    'etcd.service',
  );
  expect(text).toMatchSnapshot();
  expect(await verifyUnits({ 'etcd.service': text }, ['usr/local/bin/etcd'])).toBe('');
});

it('etcd 3.4 on arm64 is told that this is meant; no other needs to be', async () => {
  const arm = { arch: 'arm64' as const };
  const of = async (version: string, facts: Partial<Facts>): Promise<string> =>
    plannedContent(await planOn('store01', etcd({ ...vars, version }), 'debian', facts), 'etcd.service');
  expect(await of('3.4.23', arm)).toContain('\nEnvironment=ETCD_UNSUPPORTED_ARCH=arm64\n');
  expect(await of('3.5.12', arm)).not.toContain('UNSUPPORTED');
  expect(await of('3.4.23', {})).not.toContain('UNSUPPORTED');
});

it.each([
  ['an etcd that cannot let a member learn', etcd({ ...vars, version: '3.3.27' }), 'has no member that learns first'],
  ['an election before the heartbeat', etcd({ ...vars, heartbeatInterval: 500 }), 'less than five heartbeats'],
  ['a flag of its own', etcd({ ...vars, extraArgs: { 'data-dir': '/x' } }), 'is set by the role'],
  ['a value that a unit would read otherwise', etcd({ ...vars, extraArgs: { x: 'a b' } }), 'holds more than'],
  ['an etcd host that is none', etcd({ ...vars, assumeNoCluster: ['store09'] }), 'no etcd host store09'],
])('refuses %s', async (_, step, message) => {
  await expect(planOn('store01', step)).rejects.toThrow(message);
});

it('refuses a host that is in no group of etcd, and files in two folders', async () => {
  await expect(planOn('k8s-mn01', etcd(vars))).rejects.toThrow('k8s-mn01 is not in the group etcd');
  const apart = etcdClient({ source, caFile: '/etc/a/ca.crt', certFile: '/etc/b/x.crt', keyFile: '/etc/b/x.key' });
  await expect(planOn('k8s-mn01', apart)).rejects.toThrow('are not in one folder');
});
