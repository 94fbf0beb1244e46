import { expect, test } from 'vitest';
import { cisReportSchema } from '../../../../cluster/features/cis/report.ts';
import { formatCisReport } from '../../../../cluster/features/cis/text.ts';
import { unreachable } from '../../../../lib/core/errors.ts';
import { noPaint } from '../../../../lib/report/paint.ts';
import { baseVars, fiveHosts, type InventoryFixture } from '../../../support/inventory.ts';
import { type Damage, failuresOf, reportOf, withProfile } from './hosts.ts';

const on =
  (name: string, damage: Damage) =>
  (host: string): Damage | undefined =>
    host === name ? damage : undefined;
const idsOf = (failures: readonly string[]): string => failures.map((failure) => failure.split(' ')[0]).join(' ');
const range = (section: string, last: number, without: readonly number[] = []): readonly string[] =>
  Array.from({ length: last }, (_, i) => i + 1).flatMap((n) => (without.includes(n) ? [] : `${section}.${n}`));

test('the report has every automated control of the benchmark', async () => {
  const { controls } = await reportOf({});
  expect(controls.filter(({ automated }) => automated).map(({ id }) => id)).toEqual([
    ...range('1.1', 19, [9, 10]),
    ...range('1.2', 30, [1, 3, 9, 11, 20, 27, 28, 29]),
    ...range('1.3', 7, [1]),
    ...range('1.4', 2),
    ...range('2', 6),
    ...range('4.1', 10, [3, 4, 7, 8]),
    ...range('4.2', 10, [4, 5, 7, 8, 9]),
    '4.3.1',
  ]);
});

test('a default cluster fails', async () => {
  const report = await reportOf({});
  expect(idsOf(failuresOf(report))).toBe(
    '1.2.3 1.2.5 1.2.15 1.2.16 1.2.17 1.2.18 1.2.19 1.2.27 1.2.28 1.2.29 1.2.30 1.3.1 1.3.2 1.4.1 3.2.1 4.1.1 4.1.9 4.2.12 4.2.13 4.2.14',
  );
  expect(report.exitCode).toBe(2);
  expect(cisReportSchema.parse(JSON.parse(JSON.stringify(report)))).toEqual(report);
});

test('the profile passes, with one visible exception', async () => {
  const report = await reportOf(withProfile());
  expect([failuresOf(report), report.exitCode]).toEqual([[], 0]);
  expect(report.controls.filter(({ status }) => status !== 'pass')).toMatchObject([
    { id: '1.1.12', status: 'fail', excepted: true, results: [{ hosts: ['mn01', 'mn02', 'mn03'] }] },
  ]);
  expect(formatCisReport(report, noPaint)).toMatch(/^except +1\.1\.12 .*\n.*root:root\n +exception: kubeadm/m);
});

const api = (args: string): Damage => ({ args: { 'kube-apiserver': args } });
const manager = (args: string): Damage => ({ args: { 'kube-controller-manager': args } });
const authorization = (text: string): Damage => ({
  ...api('--authorization-config=/a'),
  output: { authorization: text },
});
const proxy = (text: string): Damage => ({ output: { proxy: text } });

test.each<[Damage, string]>([
  [api('--profiling=true'), '1.2.15'],
  [api('--profiling false'), '1.2.15'],
  [api('--profiling=0'), ''],
  [api('-- --profiling'), ''],
  [api('--token_auth_file /tokens.csv'), '1.2.2'],
  [api('--kubelet-certificate-authority= --etcd-keyfile='), '1.2.5 1.2.23'],
  [api('--authorization-mode=AlwaysAllow'), '1.2.6'],
  [api('--enable-admission-plugins=AlwaysAdmit --disable-admission-plugins=ServiceAccount'), '1.2.10 1.2.12'],
  [api('--disable-admission-plugins=ServiceAccountX,NamespaceLifecycle'), '1.2.13'],
  [api('--audit-log-maxage=29 --audit-log-maxbackup=9 --audit-log-maxsize=1000'), '1.2.17 1.2.18'],
  [api('--service-account-lookup=false'), '1.2.21'],
  [api('--tls-cipher-suites=TLS_RSA_WITH_AES_128_GCM_SHA256'), '1.2.29'],
  [authorization('authorizers: [{ type: Node }, { type: RBAC }]'), ''],
  [authorization('authorizers: [{ type: Node }, { type: AlwaysAllow }]'), '1.2.6 1.2.8'],
  [authorization(''), '1.2.6? 1.2.7? 1.2.8?'],
  [authorization('authorizers: ['), '1.2.6? 1.2.7? 1.2.8?'],
  [
    { output: { providers: 'resources:[secrets],\nproviders:[{identity\nresources:[pods],\nproviders:[{secretbox\n' } },
    '1.2.28',
  ],
  [{ output: { providers: '' } }, '1.2.28?'],
  [manager('--bind-address=0.0.0.0 --use-service-account-credentials=false'), '1.3.3 1.3.7'],
  [manager('--bind-address='), '1.3.7'],
  [manager('--bind-address=::1 --feature-gates=AllBeta=false,RotateKubeletServerCertificate=true'), ''],
  [manager('--feature-gates=RotateKubeletServerCertificate=false --feature-gates=A=true'), '1.3.6'],
  [{ args: { 'kube-scheduler': null } }, '1.4.1? 1.4.2?'],
  [{ args: { etcd: '-auto-tls --peer-client-cert-auth=false' } }, '2.3 2.5'],
  [{ output: { environment: 'ETCD_PEER_AUTO_TLS=true\nETCD_AUTO_TLS=\n' } }, '2.6'],
  [{ args: { etcd: '--config-file /etc/etcd.yaml' } }, '2.1? 2.2? 2.3? 2.4? 2.5? 2.6? 2.7?'],
  [{ args: { etcd: '--trusted-ca-file=/etc/kubernetes/pki/ca.crt' } }, '2.7'],
  [{ files: { apiServerManifest: 'file 400 root:root /a' } }, ''],
  [{ files: { apiServerManifest: 'file 440 root:adm /a' } }, '1.1.1 1.1.2'],
  [{ files: { adminKubeconfig: 'file 600 root:root /a\nfile 604 root:root /super admin' } }, '1.1.13'],
  [{ files: { pki: 'file 755 root:root /a\nfile 644 root:root /b\nfile 644 root:root /c' } }, ''],
  [{ files: { pki: 'file 755 root:root /a\nunreadable' } }, '1.1.19?'],
  [{ files: { etcdData: 'file 755 nobody:nogroup /d' } }, '1.1.11 1.1.12'],
  [{ files: { etcdData: '', kubeletUnit: '' } }, '1.1.11? 1.1.12? 4.1.1? 4.1.2?'],
  [{ kubelet: { authentication: { anonymous: { enabled: true } }, authorization: {} } }, '4.2.1 4.2.2 4.2.3'],
  [{ kubelet: { readOnlyPort: 10_255, rotateCertificates: undefined } }, '4.2.4 4.2.10'],
  [{ kubelet: null }, '4.2.1? 4.2.2? 4.2.3? 4.2.4? 4.2.5? 4.2.6? 4.2.10? 4.2.11? 4.2.12? 4.2.13? 4.2.14?'],
  [
    { kubelet: { streamingConnectionIdleTimeout: '0s', featureGates: { RotateKubeletServerCertificate: false } } },
    '4.2.5 4.2.11',
  ],
  [proxy('kind: K\nmetricsBindAddress: 0.0.0.0:10249'), '4.3.1'],
  [proxy('kind: K\nmetricsBindAddress: "[::1]:10249"'), ''],
  [proxy(''), '4.3.1?'],
  [{ args: { 'kube-proxy': '--config= --metrics-bind-address=10.0.0.1' } }, '4.3.1'],
  [{ args: { 'kube-proxy': null } }, ''],
])('%j on one host fails [%s] there', async (damage, ids) => {
  const report = await reportOf(withProfile(), on('mn02', damage));
  expect(failuresOf(report)).toEqual(ids.split(' ').flatMap((id) => (id === '' ? [] : `${id} mn02`)));
  expect(report.exitCode).toBe(ids === '' ? 0 : 2);
});

test.each([
  ['unreachable', unreachable('no route to host'), 4],
  ['unreadable', new Error('pgrep is not installed'), 2],
])('every control fails on an %s host, despite exceptions', async (_, error, exitCode) => {
  const report = await reportOf(withProfile("cisExceptions: { '4.2.14': ours }"), on('mn01', { error }));
  expect(failuresOf(report)).toEqual(report.controls.map(({ id }) => `${id}? mn01`));
  expect(report).toMatchObject({ exitCode, summary: { pass: 0, excepted: 0 } });
  expect(report.hosts[0]).toMatchObject({ reached: exitCode !== 4, error: expect.stringContaining(error.message) });
  expect(formatCisReport(report, noPaint)).toMatch(/^Cannot inspect mn01: /m);
});

test('kubelets are read through any ready API server, and not verified without one', async () => {
  expect(failuresOf(await reportOf(withProfile(), on('mn01', { apiDown: true })))).toEqual([]);
  expect(failuresOf(await reportOf(withProfile(), () => ({ apiDown: true })))).toContain(
    '4.2.1? mn01 mn02 mn03 wn01 wn02',
  );
});

test('an exception covers only the hosts that have it', async () => {
  const exception = "security: { cisExceptions: { '4.2.14': the GPU driver needs it } }\n";
  const fixture = { files: { ...withProfile().files, 'workers.yaml': exception } };
  const unconfined = { kubelet: { seccompDefault: false } };
  const covered = await reportOf(fixture, on('wn01', unconfined));
  expect(covered).toMatchObject({ exitCode: 0, summary: { excepted: 2 } });
  const everywhere = await reportOf(fixture, () => unconfined);
  expect(failuresOf(everywhere)).toEqual(['4.2.14 mn01 mn02 mn03']);
  expect(formatCisReport(everywhere, noPaint)).toMatch(/except on wn01, wn02: .*\n +exception: the GPU driver/);
});

const externalEtcd: InventoryFixture = {
  files: {
    'all.yaml': `${baseVars.replace('cluster:\n', 'cluster:\n  etcd: external\n')}security: { profile: cis }\n`,
  },
  hosts: { ...fiveHosts, e1: { address: '192.168.10.51' }, db: { address: '192.168.10.52' } },
  groups: { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01', 'wn02'], etcd: ['e1'] },
};

test('external etcd is checked on its own hosts, and has no exception', async () => {
  const { controls, summary, hosts } = await reportOf(externalEtcd);
  expect(summary).toMatchObject({ fail: 0, excepted: 0, notApplicable: 2 });
  expect(controls.find(({ id }) => id === '2.1')?.results).toMatchObject([{ hosts: ['e1'], status: 'pass' }]);
  expect(hosts.map(({ name }) => name)).toEqual([...Object.keys(fiveHosts), 'e1']);
  const ownedByRoot = on('e1', { files: { etcdData: 'file 700 root:root /d' } });
  expect(failuresOf(await reportOf(externalEtcd, ownedByRoot))).toEqual(['1.1.12 e1']);
});

test('a limit to workers leaves the control plane out, and a limit to other hosts is refused', async () => {
  const report = await reportOf(withProfile(), undefined, (name) => name === 'wn01');
  expect(report.controls.filter(({ status }) => status === 'pass').map(({ id }) => id[0])).toEqual(Array(20).fill('4'));
  expect(formatCisReport(report, noPaint)).toMatch(/^n\/a +1\.1\.1 /m);
  await expect(reportOf(externalEtcd, undefined, (name) => name === 'db')).rejects.toMatchObject({ code: 'BadInput' });
});

test('the text stays short for 200 hosts with different failures, and --all omits nothing', async () => {
  const workers = Array.from({ length: 197 }, (_, i) => `wn${String(i + 1).padStart(3, '0')}`);
  const controlPlane = ['mn01', 'mn02', 'mn03'];
  const entries = [...controlPlane, ...workers].map((name, i) => [name, { address: `192.168.10.${i + 2}` }] as const);
  const report = await reportOf({ hosts: Object.fromEntries(entries), groups: { controlPlane, workers } }, (name) =>
    name.endsWith('3') ? { kubelet: { readOnlyPort: Number(name.slice(2)) } } : {},
  );
  const lines = formatCisReport(report, noPaint).split('\n');
  expect(lines.length).toBeLessThan(report.controls.length + 40);
  expect(Math.max(...lines.map(({ length }) => length))).toBeLessThan(140);
  expect(lines).toContainEqual(expect.stringContaining('200 hosts (mn01, mn02, mn03, wn001–wn197)'));
  expect(formatCisReport(report, noPaint, { all: true })).toContain('wn193: readOnlyPort is 193');
});
