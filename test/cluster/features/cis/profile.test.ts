import { expect, test } from 'vitest';
import { parseCommandLine } from '../../../../cluster/features/cis/facts.ts';
import { cisPlays } from '../../../../cluster/features/cis/index.ts';
import { effectiveKubeadm } from '../../../../cluster/features/security/components.ts';
import { createCluster } from '../../../../lib/inventory/cluster.ts';
import { baseVars, type InventoryFixture, loadFixture, loadProblems } from '../../../support/inventory.ts';

const profile = 'security: { profile: cis }\n';
const withVars = (all: string, others = {}): InventoryFixture => ({ files: { 'all.yaml': baseVars + all, ...others } });

async function settingsOf(vars: string) {
  const [host] = (await loadFixture(withVars(profile + vars))).hosts;
  if (host === undefined) throw new Error('the inventory has no host');
  return effectiveKubeadm(host.vars);
}

test("the operator's flags and fields win, and the operator's admission plugins are kept", async () => {
  const { apiServerExtraArgs, kubelet } = await settingsOf(`kubeadm:
  apiServerExtraArgs: { profiling: 'true', enable-admission-plugins: AlwaysPullImages, disable-admission-plugins: DenyServiceExternalIPs }
  kubelet: { podPidsLimit: 500 }
`);
  expect(apiServerExtraArgs).toMatchObject({
    profiling: 'true',
    'enable-admission-plugins': 'AlwaysPullImages,NodeRestriction',
  });
  expect(kubelet).toMatchObject({ podPidsLimit: 500, serverTLSBootstrap: true });
});

test('kubelets keep their signed certificates when metrics-server is removed', async () => {
  const { kubelet } = await settingsOf('addons: { metrics-server: { state: absent } }\n');
  expect(kubelet['serverTLSBootstrap']).toBe(true);
});

const ownCertificate = 'kubelet: { tlsCertFile: /etc/kubelet.crt, tlsPrivateKeyFile: /etc/kubelet.key }';

test.each<[string, InventoryFixture, string]>([
  ['the profile on the control plane only', withVars('', { 'control-plane.yaml': profile }), 'security.profile'],
  [
    'self-signed kubelets',
    withVars(`${profile}kubeadm: { kubelet: { serverTLSBootstrap: false } }`),
    'security.profile',
  ],
  ['kubelet certificates of another CA', withVars(`${profile}kubeadm: { ${ownCertificate} }`), 'security.profile'],
  ['an unknown control', withVars("security: { cisExceptions: { '9.9': reason } }"), 'cisExceptions'],
  ['an exception without a reason', withVars("security: { cisExceptions: { '2.1': ' ' } }"), 'cisExceptions'],
])('%s is refused', async (_, fixture, name) => {
  expect(await loadProblems(fixture)).toContainEqual(expect.stringContaining(name));
});

test('kubelets may have certificates of a CA that the operator names', async () => {
  const flag = 'apiServerExtraArgs: { kubelet-certificate-authority: /etc/kubernetes/pki/kubelets.crt }';
  const { kubelet } = await settingsOf(`kubeadm: { ${ownCertificate}, ${flag} }`);
  expect(kubelet).not.toHaveProperty('serverTLSBootstrap');
});

test.each([
  ['', 0],
  [profile, 1],
])('with the vars %j, the playbooks get %i more plays', async (vars, count) => {
  const { group } = createCluster(await loadFixture(withVars(vars)), ['etcd']);
  expect(cisPlays(group)).toHaveLength(count);
});

test.each([
  [['--a=x=y'], 'x=y', ['x=y']],
  [['--a', 'x, y', '--ab=z', '-a=w'], 'w', ['x', 'y', 'w']],
  [['--a=line\n--b=1'], 'line\n--b=1', ['line\n--b=1']],
  [['a', '--a'], undefined, []],
])('the flag a in %j', (args, text, list) => {
  const flags = parseCommandLine(args);
  expect([flags.text('a'), flags.list('a'), flags.text('b')]).toEqual([text, list, undefined]);
});
