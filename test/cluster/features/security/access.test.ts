import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { networkPlugin } from '../../../../cluster/features/network/schema.ts';
import { effectiveKubeadm, getComponentFiles } from '../../../../cluster/features/security/components.ts';
import { checkSecurity, podSecurityStep } from '../../../../cluster/features/security/index.ts';
import { type ClusterVars, clusterVars } from '../../../../cluster/vars.ts';
import { kubeconfigCommand } from '../../../../commands/kubeconfig/index.ts';
import { signedCertificate } from '../../../../commands/kubeconfig/named-user.ts';
import { host } from '../../../../entries/testing.ts';
import { createPodSchema, findViolations } from '../../../../roles/pod-security-preflight/standards.ts';
import { varsWith } from '../../../support/access-server.ts';
import { createInventoryFolder } from '../../../support/inventory.ts';
import { samplePods } from '../../../support/sample-pods.ts';

const node = (vars: ClusterVars) => ({ ...host('cp1', '192.0.2.1', 'controlPlane'), vars });
const rendered = (vars: ClusterVars, name: string) =>
  parse(z.string().parse(getComponentFiles(vars)?.apiServer?.[name]));
const exempt = (vars: ClusterVars): string[] =>
  rendered(vars, 'admission.yaml').plugins[0].configuration.exemptions.namespaces;
const issuer = { issuer: 'https://id.test/', audiences: ['k8s'] };
const other = { issuer: 'https://other.test', audiences: ['k8s'], usernamePrefix: 'other:' };
const flags = (apiServerExtraArgs: object) => ({ kubeadm: { apiServerExtraArgs } });

test.each([
  [{}, []],
  [{ network: { plugin: 'chart', chart: { chart: 'charts/mesh' } } }, []],
  [{ network: { plugin: 'chart', chart: { chart: 'charts/mesh', namespace: 'mesh' } } }, ['mesh']],
  [{ network: { plugin: 'manifest', manifest: { file: '/nonexistent' } } }, []],
  [{ addons: { metallb: true, 'cert-manager': true } }, ['metallb-system']],
  [{ addons: { metallb: { namespace: 'lb' } } }, ['lb']],
  [{ addons: { metallb: { state: 'absent' } } }, []],
])('with %j, Pod Security exempts kube-system and %j', (more, namespaces) => {
  expect(exempt(varsWith({ ...more, security: { podSecurity: true } }))).toEqual(['kube-system', ...namespaces]);
});

test.each(['calico', 'cilium', 'flannel', 'kube-router'])('the namespace of %s is exempt', (plugin) => {
  const vars = varsWith({ network: { plugin }, security: { podSecurity: true } });
  expect(exempt(vars)).toContain(networkPlugin(vars).ready(vars).namespace ?? 'kube-system');
});

test('the namespaces of the workloads in a network manifest are exempt', () => {
  const object = (kind: string, metadata: object) => JSON.stringify({ apiVersion: 'v1', kind, metadata });
  const objects = [
    object('DaemonSet', { name: 'a', namespace: 'mesh' }),
    object('Role', { name: 'a', namespace: 'b' }),
  ];
  const file = join(createInventoryFolder({ '/net.yaml': objects.join('\n---\n') }), 'net.yaml');
  const vars = varsWith({ network: { plugin: 'manifest', manifest: { file } }, security: { podSecurity: true } });
  expect(exempt(vars)).toEqual(['kube-system', 'mesh']);
});

test.each([
  [undefined, false],
  [{ podSecurity: false, oidc: [] }, false],
  [{ profile: 'cis', podSecurity: false }, false],
  [{ profile: 'cis' }, true],
  [{ podSecurity: {} }, true],
])('with security %j, Pod Security is on: %s', (security, isOn) => {
  const vars = varsWith({ security });
  const { apiServerExtraArgs } = effectiveKubeadm(vars);
  expect(['admission-control-config-file' in apiServerExtraArgs, podSecurityStep.isFor(node(vars))]).toEqual([
    isOn,
    isOn,
  ]);
  expect(apiServerExtraArgs).not.toHaveProperty('authentication-config');
});

test.each([
  ['user-namespace', 'restricted', 35, []],
  ['proc-mount', 'baseline', 35, []],
  ['proc-mount', 'restricted', 35, ['procMount']],
  ['sysctl-since-37', 'baseline', 36, ['sysctls']],
  ['sysctl-since-37', 'baseline', 37, []],
  ['privileged', 'privileged', 37, []],
] as const)('the pod %s at the level %s of v1.%i violates %j', (name, level, minor, violations) => {
  const pod = createPodSchema().parse({
    ...samplePods.find(({ metadata }) => metadata.name === name),
    name,
    namespace: 'a',
  });
  expect(findViolations(pod, { level, minor })).toEqual(violations);
});

test.each([
  ['1.29.15', 'v1alpha1', 'A=true,StructuredAuthenticationConfiguration=true'],
  ['1.30.0', 'v1beta1', 'A=true'],
  ['1.33.13', 'v1beta1', 'A=true'],
  ['1.34.0', 'v1', 'A=true'],
  ['1.37.2', 'v1', 'A=true'],
])('Kubernetes %s gets an AuthenticationConfiguration %s', (version, apiVersion, gates) => {
  const vars = varsWith({ security: { oidc: [issuer] }, ...flags({ 'feature-gates': 'A=true' }) }, version);
  expect(rendered(vars, 'authentication.yaml')).toMatchObject({
    apiVersion: `apiserver.config.k8s.io/${apiVersion}`,
    jwt: [{ issuer: { url: 'https://id.test/' }, claimMappings: { username: { claim: 'sub', prefix: 'oidc:' } } }],
  });
  expect(effectiveKubeadm(vars).apiServerExtraArgs['feature-gates']).toBe(gates);
});

const discoveryUrl = 'https://inside.test/.well-known/openid-configuration';
const byUrl = { network: { plugin: 'manifest', manifest: { url: 'https://net.test/net.yaml' } } };
const replicaSets = 'system:serviceaccount:kube-system:replicaset-controller';

test.each<[security: object, more: object, problems: string, version?: string]>([
  [{ oidc: [issuer, other], podSecurity: true }, {}, ''],
  [{ oidc: [] }, flags({ 'oidc-client-id': 'a' }), ''],
  [{ oidc: [issuer] }, flags({ 'oidc-client-id': 'a' }), 'oidc'],
  [{ oidc: [issuer] }, flags({ 'feature-gates': 'StructuredAuthenticationConfiguration=false' }), 'oidc'],
  [{ oidc: [issuer] }, flags({ 'authentication-config': '/a' }), 'apiServerExtraArgs.authentication-config'],
  [{ oidc: [issuer] }, flags({ 'service-account-issuer': issuer.issuer }), 'oidc.0.issuer'],
  [{ oidc: [other, other] }, {}, 'oidc.1.issuer'],
  [{ oidc: [issuer, { ...other, usernamePrefix: undefined }] }, {}, 'oidc.1.usernamePrefix'],
  [{ oidc: [issuer, { ...other, usernamePrefix: 'oidc:' }] }, {}, ''],
  [{ oidc: [{ ...issuer, groupsPrefix: 'system:' }] }, {}, 'oidc.0.groupsPrefix'],
  [{ oidc: [{ ...issuer, discoveryUrl: 'https://id.test' }] }, {}, 'oidc.0.discoveryUrl'],
  [{ oidc: [issuer, other].map((entry) => ({ ...entry, discoveryUrl })) }, {}, 'oidc.1.discoveryUrl'],
  [{ oidc: [{ ...issuer, rules: [{ expression: 'true' }, { expression: 'true' }] }] }, {}, 'oidc.0.rules'],
  [{ oidc: [issuer, other] }, {}, 'oidc.1.issuer', '1.29.15'],
  [
    { oidc: [{ ...issuer, audiences: ['a', 'b'], discoveryUrl }] },
    {},
    'oidc.0.audiences oidc.0.discoveryUrl',
    '1.29.15',
  ],
  [{ podSecurity: true }, flags({ 'disable-admission-plugins': 'Priority,PodSecurity' }), 'podSecurity'],
  [{ podSecurity: false }, flags({ 'disable-admission-plugins': 'PodSecurity' }), ''],
  [
    { podSecurity: true },
    flags({ 'admission-control-config-file': '/a' }),
    'apiServerExtraArgs.admission-control-config-file',
  ],
  [{ podSecurity: { exemptions: { usernames: [replicaSets] } } }, {}, 'note:podSecurity.exemptions.usernames'],
  [{ podSecurity: true }, byUrl, 'note:podSecurity'],
  [{ podSecurity: { exemptions: { namespaces: ['mesh'] } } }, byUrl, ''],
])('%j with %j has the problems [%s]', (security, more, problems, version) => {
  const found = checkSecurity(varsWith({ security, ...more }, version));
  expect(found.map(({ severity, path }) => `${severity ? 'note:' : ''}${path.slice(1).join('.')}`).join(' ')).toBe(
    problems,
  );
});

test.each([
  ...['http://id.test', 'https://a:b@id.test', 'https://id.test?a', 'https://id.test#a', 'https:///a', 'https://['].map(
    (url) => ({ oidc: [{ ...issuer, issuer: url }] }),
  ),
  { oidc: [{ ...issuer, audiences: [] }] },
  { oidc: [{ ...issuer, ca: 'ca.pem' }] },
  { oidc: [{ ...issuer, ca: '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----' }] },
  { podSecurity: { enforce: 'strict' } },
  { podSecurity: { version: '1.34' } },
  { podSecurity: { exemptions: { namespaces: ['team-*'] } } },
])('the schema rejects %j', (security) => {
  const { error } = clusterVars.safeParse({ versions: { kubernetes: '1.34.3' }, security });
  expect(error?.issues.map(({ path }) => path[0])).toEqual(['security']);
});

test.each<readonly [object, string]>([
  [{ user: 'ada', groups: 'dev,system:masters' }, '--groups'],
  [{ user: 'ada', groups: 'kubeadm:cluster-admins' }, '--groups'],
  [{ user: 'ada', groups: 'dev,' }, '--groups'],
  [{ user: 'ada', groups: Array.from({ length: 101 }, (_, i) => i).join(',') }, '--groups'],
  ...['system:node:cp1', 'kubernetes-admin', 'a\nb', ' ada', 'a'.repeat(65)].map(
    (user) => [{ user }, '--user'] as const,
  ),
  ...['9m', '366d', '8', '1.5h', '1y'].map((lifetime) => [{ user: 'ada', lifetime }, '--lifetime'] as const),
  [{ groups: 'dev' }, '--groups'],
  [{ lifetime: '8h', oidc: true }, '--lifetime'],
  [{ user: 'ada', oidc: true }, '--user'],
  [{ issuer: 'https://other.test' }, '--issuer'],
])('kubeconfig refuses %j before it connects', async (options, flag) => {
  const hosts = [node(varsWith({ security: { oidc: [issuer] } }))];
  const connect = () => Promise.reject(new Error('connected'));
  const reader = {
    inventory: hosts,
    hosts,
    groups: new Map(),
    folder: '/nonexistent',
    json: false,
    read: connect,
    check: connect,
  };
  await expect(kubeconfigCommand.look(reader, kubeconfigCommand.flags.parse(options))).rejects.toMatchObject({
    code: 'BadInput',
    message: expect.stringMatching(`^${flag}`),
  });
});

test('the reason why no certificate was issued is reported', () => {
  const probe = signedCertificate({ address: '192.0.2.1', port: 6443 }, 'AAAA', 600);
  expect(probe.parse(Buffer.from('Warning: a\nconnection refused\n'))).toMatchObject({
    message: expect.stringMatching(/refused$/),
  });
});
