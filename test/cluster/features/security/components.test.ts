import assert from 'node:assert';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { auditSetting, findPolicyProblem, renderAuditPolicy } from '../../../../cluster/features/security/audit.ts';
import { roleVars } from '../../../../cluster/role-vars.ts';
import { filesDirectory, findFileDirectories } from '../../../../kube/kubeadm/component-files.ts';
import { buildInitConfig } from '../../../../kube/kubeadm/config.ts';
import { isSecret, secret } from '../../../../lib/index.ts';
import { createCluster } from '../../../../lib/inventory/cluster.ts';
import { findClusterConfiguration } from '../../../../roles/control-plane-config/cluster-configuration.ts';
import { clusterSettings, controlPlanes } from '../../../support/cluster-settings.ts';
import { baseVars, loadFixture, rejectionMessage } from '../../../support/inventory.ts';
import { verdicts } from '../../checks/verdicts.ts';

async function load(vars: string) {
  const loaded = await loadFixture({ files: { 'all.yaml': `${baseVars}${vars}` } });
  const { group } = createCluster(loaded, ['etcd']);
  const host = loaded.hosts[0] ?? assert.fail('no host');
  const builders = roleVars(group);
  return { loaded, host, builders, kubeadm: builders.controlPlaneConfig(host) };
}

describe('the directory of a file set', () => {
  const base = { a: '1', b: '2' };
  test.each([
    ['order', { b: '2', a: '1' }, true],
    ['content', { a: '1', b: '3' }, false],
    ['name', { a: '1', c: '2' }, false],
    ['secrecy', { a: '1', b: secret('2') }, false],
  ])('after a change of %s', (_, files, isSame) => {
    expect(filesDirectory('scheduler', files) === filesDirectory('scheduler', base)).toBe(isSame);
  });

  test('is found in the kubeadm configuration, as a volume', () => {
    const settings = clusterSettings({ files: { scheduler: base } });
    const text = buildInitConfig({ settings, machine: controlPlanes[0], controlPlanes });
    const directory = filesDirectory('scheduler', base);
    expect(findFileDirectories(text)).toEqual([{ component: 'scheduler', directory }]);
    expect(findClusterConfiguration(text)).toMatchObject({
      scheduler: { extraVolumes: [{ hostPath: directory, mountPath: '/etc/kubernetes/files/kube-scheduler' }] },
    });
  });
});

test('security.audit sets the flags, the policy, the volume and the space that preflight checks', async () => {
  const { kubeadm, builders, host, loaded } = await load(
    'security: { audit: { maxSize: 20, directory: /data/audit } }',
  );
  expect(kubeadm.apiServer).toEqual({
    extraArgs: {
      'shutdown-watch-termination-grace-period': '5s',
      'audit-policy-file': '/etc/kubernetes/files/kube-apiserver/audit-policy.yaml',
      'audit-log-path': '/data/audit/audit.log',
      'audit-log-maxsize': '20',
      'audit-log-maxbackup': '10',
      'audit-log-maxage': '30',
    },
    extraVolumes: [expect.objectContaining({ hostPath: '/data/audit', readOnly: false })],
  });
  expect(builders.preflight(host).requirements.auditLog).toEqual({ directory: '/data/audit', mib: 220 });
  expect(builders.preflight(loaded.hosts.at(-1) ?? host).requirements.auditLog).toBeUndefined();
});

test.each([
  ['{ profile: cis }', true],
  ['{ profile: cis, audit: false }', false],
  ['{ audit: true }', true],
  ['{}', false],
])('with security: %s, the audit log is %s', async (security, isOn) => {
  const { kubeadm } = await load(`security: ${security}`);
  expect('audit-log-path' in kubeadm.apiServer.extraArgs).toBe(isOn);
});

test('each file reaches its component, and a secret one is masked', async () => {
  const { kubeadm, builders, host, loaded } = await load(`componentFiles:
  apiServer: { tokens.csv: { content: 'token-31ab77,alice,1', flag: token-auth-file, secret: true } }
  etcd: { crl.pem: { content: crl, flag: client-crl-file } }
  kubelet: { resolv.conf: { content: nameserver, flag: resolv-conf } }`);
  expect(kubeadm.apiServer.extraArgs).toEqual({
    'shutdown-watch-termination-grace-period': '5s',
    'token-auth-file': '/etc/kubernetes/files/kube-apiserver/tokens.csv',
  });
  expect(isSecret(kubeadm.files?.apiServer?.['tokens.csv'])).toBe(true);
  expect(JSON.stringify(loaded.showVars('mn01'))).not.toContain('31ab77');
  expect(kubeadm.etcd).toMatchObject({
    extraArgs: { 'client-crl-file': `${filesDirectory('etcd', { 'crl.pem': 'crl' })}/crl.pem` },
  });
  const files = { 'resolv.conf': 'nameserver' };
  expect(builders.kubeletConfig(host)).toMatchObject({
    files,
    kubeletExtraArgs: { 'resolv-conf': `${filesDirectory('kubelet', files)}/resolv.conf` },
  });
});

const audit = 'security: { audit: true }';
const flags = (text: string): string => `kubeadm: { apiServerExtraArgs: { ${text} } }`;
const volume = (fields: string): string => `kubeadm: { apiServerExtraVolumes: [{ hostPath: /srv/a, ${fields} }] }`;
const file = (component: string, fields = '', name = 'a'): string =>
  `componentFiles: { ${component}: { ${name}: { content: x, ${fields} } } }`;

test.each<[string, ...string[]]>([
  [`${audit}, ${flags('audit-log-maxage: "30", audit-log-compress: "true"')}`],
  [`${audit}, ${flags('audit-log-maxage: "7"')}`, 'kubeadm.apiServerExtraArgs.audit-log-maxage'],
  [`${audit}, ${file('apiServer', 'flag: audit-policy-file')}`, 'componentFiles.apiServer.a'],
  [`${audit}, ${file('apiServer', '', 'audit-policy.yaml')}`, 'componentFiles.apiServer.audit-policy.yaml'],
  [`${audit}, ${file('apiServer', 'flag: audit-webhook-config-file')}`],
  [`${audit}, ${volume('name: audit-log, mountPath: /srv/a')}`, 'kubeadm.apiServerExtraVolumes.0.name'],
  [`${audit}, ${volume('name: konverge-files, mountPath: /srv/a')}`, 'kubeadm.apiServerExtraVolumes.0.name'],
  [`${audit}, ${volume('name: a, mountPath: /var/log/kubernetes/audit')}`, 'kubeadm.apiServerExtraVolumes.0.readOnly'],
  [`${audit}, ${volume('name: a, mountPath: /var/log/kubernetes/audit, readOnly: false')}`],
  ['security: { audit: { policy: files/policy.yaml } }', 'security.audit.policy'],
  ['security: { audit: { policy: { rules: [{ level: Request }] } } }'],
  [`${file('apiServer')}, ${flags('token-auth-file: /etc/kubernetes/files/kube-apiserver/a')}`],
  [
    `${file('apiServer')}, ${flags('token-auth-file: /etc/kubernetes/files/kube-apiserver/b')}`,
    'kubeadm.apiServerExtraArgs.token-auth-file',
  ],
  [
    `${file('apiServer', 'flag: authorization-webhook-config-file')}, ${flags('authorization-mode: "Node,RBAC,Webhook"')}`,
  ],
  [file('apiServer', 'flag: token-file'), 'componentFiles.apiServer.a.flag'],
  [file('apiServer', 'flag: profiling'), 'componentFiles.apiServer.a.flag'],
  [file('kubelet', 'flag: config'), 'componentFiles.kubelet.a.flag'],
  [file('etcd'), 'componentFiles.etcd.a'],
  [file('etcd', 'flag: peer-crl-file')],
])('%s', (all, ...paths) => {
  expect(verdicts({ all })).toEqual(paths.map((path) => `error ${path}`));
});

test('control-plane nodes must have the same files', () => {
  expect(verdicts({ all: '', mn02: file('scheduler', 'flag: config') })).toEqual(['error componentFiles.scheduler']);
});

test.each([
  ['/var/log/kubernetes/audit', true],
  ['/data/audit', true],
  ['/var/log', false],
  ['/var/log/../lib', false],
  ['/etc/kubernetes/audit', false],
])('the audit directory %s is accepted: %s', (directory, isAccepted) => {
  expect(auditSetting.safeParse({ directory }).success).toBe(isAccepted);
});

describe('an audit policy', () => {
  const header = 'apiVersion: audit.k8s.io/v1\nkind: Policy\n';
  test.each([
    [renderAuditPolicy(), 'is valid'],
    ['a: [', 'YAML'],
    ['a: *missing', 'YAML'],
    ['kind: Policy', 'audit.k8s.io/v1'],
    [`${header}rules: []`, 'no rules'],
    [`${header}rules: [{ level: None }, { level: Everything }]`, 'rule 2'],
    [`${header}rules: [{ level: None, user: [a] }]`, 'field user'],
    [`${header}omitStage: []\nrules: [{ level: None }]`, 'field omitStage'],
  ])('%#', (text, problem) => {
    expect(findPolicyProblem(text) ?? 'is valid').toContain(problem);
  });

  const loadPolicy = (rules: string) =>
    loadFixture({
      files: {
        'all.yaml': `${baseVars}security: { audit: { policy: !file p.yaml } }`,
        '/p.yaml': `${header}rules:\n${rules}`,
      },
    });
  const rule = '- level: Metadata\n  resources:\n  - ';

  test.each([
    [`${rule}resources: [“secrets”]`, 'line 6 contains a typographic quote'],
    [`${rule}resources:\n    - secrets\u00A0\n`, 'line 7 contains a no-break space'],
    [`${rule}resources: ["secrets\u200B"]`, 'line 6 contains an invisible character'],
    ['- level: None\n  users:\u00A0[a]\n  verbs: [get]', 'line 5 contains a no-break space'],
    [`${rule}resource: [events]`, 'rule 1 has the unknown field resource in resources'],
    [`${rule}{ resources: [pods], namespaces: [a] }`, 'rule 1 has the unknown field namespaces in resources'],
  ])('from a file is refused: %j', async (rules, message) => {
    expect(await rejectionMessage(loadPolicy(rules))).toContain(message);
  });

  test('from a file may have an unknown field that is no condition', async () => {
    const { notes } = await loadPolicy(`${rule}{ group: apps, version: v1 }`);
    expect(notes).toContainEqual(expect.stringContaining('field version in resources, which the API server ignores'));
  });

  test('from a file may have typographic characters in comments, and letters of any alphabet', async () => {
    const { hosts } = await loadPolicy(
      `# “a”\n${rule}{ group: "", resources: [pods], resourceNames: [a] }\n  users: [jürgen]`,
    );
    expect(hosts[0]?.vars.security?.audit).toMatchObject({ policy: expect.stringContaining('jürgen') });
  });

  test('keeps a user named like a YAML 1.1 boolean a string', () => {
    const text = renderAuditPolicy({ rules: [{ level: 'None', users: ['no'] }] });
    expect(parse(text, { version: '1.1' })).toMatchObject({ kind: 'Policy', rules: [{ users: ['no'] }] });
  });
});
