import { describe, expect, it } from 'vitest';
import { host, type Plan, plannedContent, planRole, resourceTitles } from '../../../entries/testing.ts';
import type { Facts, OsFamily, Step } from '../../../lib/index.ts';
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
  it('etcd plans its installation', async () => {
    expect(resourceTitles(await planOn('store01', etcd(vars), family))).toEqual([
      'conflicts etcd etcd-server',
      'etcd-data /var/lib/etcd',
      'etcd-version 3.5.12',
      'takeover etcd',
      'pkg openssl',
      'command user etcd',
      'archive etcd',
      'directory /etc/etcd/pki',
      'directory /var/lib/etcd',
      'command no standalone-kubelet drop-in',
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
  it('etcd-client installs etcdctl only on hosts without etcd', async () => {
    const all = [
      'takeover etcd-client',
      'pkg openssl',
      'archive etcdctl',
      `directory ${folder}`,
      'command no standalone-kubelet drop-in',
    ];
    expect(resourceTitles(await planOn('k8s-mn01', client, family))).toEqual(all);
    expect(resourceTitles(await planOn('store01', client, family))).toEqual(
      all.filter((title) => !['takeover etcd-client', 'archive etcdctl'].includes(title)),
    );
  });
});

it('renders a unit that systemd accepts', async () => {
  const text = plannedContent(
    await planOn('store02', etcd({ ...vars, quota: 8192, extraArgs: { 'auto-compaction-retention': '1' } })),
    'etcd.service',
  );
  expect(text).toMatchSnapshot();
  expect(await verifyUnits({ 'etcd.service': text }, ['usr/local/bin/etcd'])).toBe('');
});

it('sets ETCD_UNSUPPORTED_ARCH only for etcd 3.4 on arm64', async () => {
  const arm = { arch: 'arm64' as const };
  const renderUnit = async (version: string, facts: Partial<Facts>): Promise<string> =>
    plannedContent(await planOn('store01', etcd({ ...vars, version }), 'debian', facts), 'etcd.service');
  expect(await renderUnit('3.4.23', arm)).toContain('\nEnvironment=ETCD_UNSUPPORTED_ARCH=arm64\n');
  expect(await renderUnit('3.5.12', arm)).not.toContain('UNSUPPORTED');
  expect(await renderUnit('3.4.23', {})).not.toContain('UNSUPPORTED');
});

it.each([
  ['a version without learners', etcd({ ...vars, version: '3.3.27' }), 'etcd 3.3.27 is not supported'],
  ['a too short election timeout', etcd({ ...vars, heartbeatInterval: 500 }), 'electionTimeout is less than five'],
  ['a flag that the role sets', etcd({ ...vars, extraArgs: { 'data-dir': '/x' } }), 'data-dir is set by the role'],
  ['a flag value that contains a space', etcd({ ...vars, extraArgs: { x: 'a b' } }), /extraArgs.*x/s],
  [
    'an unknown host in assumeNoCluster',
    etcd({ ...vars, assumeNoCluster: ['store09'] }),
    'store09 is not an etcd host',
  ],
])('refuses %s', async (_, step, message) => {
  await expect(planOn('store01', step)).rejects.toThrow(message);
});

it('refuses a host outside the etcd group, and client files in two directories', async () => {
  await expect(planOn('k8s-mn01', etcd(vars))).rejects.toThrow(/k8s-mn01 is not in .*group.* etcd/);
  const splitFiles = etcdClient({ source, caFile: '/etc/a/ca.crt', certFile: '/etc/b/x.crt', keyFile: '/etc/b/x.key' });
  await expect(planOn('k8s-mn01', splitFiles)).rejects.toThrow('must be in one directory');
});
