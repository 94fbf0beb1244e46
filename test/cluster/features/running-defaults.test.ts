import { describe, expect, test } from 'vitest';
import type { ClusterHost } from '../../../cluster/core/topology.ts';
import { listHostPorts } from '../../../cluster/features/firewall/ports.ts';
import { buildCalicoVars } from '../../../cluster/features/network/plugins/calico.ts';
import { typhaFindings } from '../../../cluster/features/network/plugins/calico-default.ts';
import { clusterDefaults } from '../../../cluster/features/running-defaults.ts';
import { plainSecretsGuard } from '../../../cluster/features/security/encryption-default.ts';
import type { ClusterVars } from '../../../cluster/vars.ts';
import { encryptionFile } from '../../../kube/encryption/config.ts';
import { kubeletConf, managedMarker } from '../../../kube/paths.ts';
import { firstHost, type GuardContext, hostSet } from '../../../lib/index.ts';
import { withDecidedVars } from '../../../lib/play/decided-vars.ts';
import { findProbeName } from '../../../lib/script/sections.ts';
import { loadFixture } from '../../support/inventory.ts';

/** The output of each probe, by its name. */
type Outputs = Readonly<Record<string, string>>;
/** `others` is for the hosts that are not listed. Undefined is an unreachable host. */
type Hosts = Readonly<Record<string, Outputs | undefined>>;

const newHost: Outputs = { 'calico-state': 'unavailable\nadmin.conf is missing' };
const member = (outputs: Outputs = {}): Outputs => ({
  observation: `path ${kubeletConf}\npath ${managedMarker}\n`,
  'encryption-state': 'joined\n',
  ...outputs,
});

async function observe(outputs: Hosts, vars = '') {
  const { hosts } = await loadFixture({ files: { 'all.yaml': `versions: { kubernetes: '1.34.3' }\n${vars}` } });
  const read: GuardContext<ClusterVars>['read'] = async (name, probe) => {
    const host = outputs[name in outputs ? name : 'others'];
    return host && probe.parse(Buffer.from(host[findProbeName(probe.script) ?? ''] ?? ''));
  };
  const decided = withDecidedVars(hosts, await clusterDefaults.observe({ hosts, read }));
  const first: ClusterHost = firstHost(hostSet(decided));
  return { hosts: decided, first, read };
}

describe('security.encryption', () => {
  const key = 'key-20260102T030405Z-1a2b';
  const flag = (path: string): string => `- --encryption-provider-config=${path}\n`;
  const keys = (...names: string[]): string =>
    `sha256 ${'a'.repeat(64)}\n${names.map((name) => `provider ${name}\n`).join('')}`;
  const state = (text: string): Outputs => member({ 'encryption-state': `joined\n${text}` });
  const encrypted = state(flag(encryptionFile) + keys(key));
  const own = 'kubeadm: { apiServerExtraArgs: { encryption-provider-config: /etc/kubernetes/pki/own.yaml } }';

  test.each<[string, Hosts, string, boolean | undefined, boolean]>([
    ['a new cluster', { others: newHost }, '', true, false],
    ['a new cluster that opts out', { others: newHost }, 'security: { encryption: false }', false, false],
    ['a new cluster with its own configuration', { others: newHost }, own, undefined, false],
    ['a killed init', { mn01: { 'encryption-state': 'joined\n' }, others: newHost }, '', true, false],
    ['an encrypted cluster', { others: encrypted }, '', true, false],
    ['an encrypted cluster with a new first node', { mn01: newHost, others: encrypted }, '', true, false],
    ['an encrypted cluster without its manifests', { others: state(keys(key)) }, '', true, false],
    ['an encrypted cluster without its keys', { others: state(flag(encryptionFile)) }, '', true, false],
    ['plain text', { others: member() }, '', undefined, true],
    ['plain text with a new first node', { mn01: newHost, mn02: undefined, others: member() }, '', undefined, true],
    ['plain text with a key that is not in use', { others: state(keys('identity', key)) }, '', undefined, true],
    ['plain text that was chosen', { others: member() }, 'security: { encryption: false }', false, false],
    ['a decrypted cluster', { others: state(flag(encryptionFile) + keys('identity')) }, '', undefined, false],
    ['another configuration', { others: state(flag('/etc/own.yaml')) }, '', undefined, false],
  ])('%s', async (_, outputs, vars, encryption, refusesUpgrade) => {
    const { hosts, first, read } = await observe(outputs, vars);
    expect(first.vars.security?.encryption).toBe(encryption);
    expect(await plainSecretsGuard.check({ hosts, read })).toHaveLength(refusesUpgrade ? 1 : 0);
  });
});

describe('calico', () => {
  function calico(vxlan: string, typha?: string): Outputs {
    const env = [{ name: 'CALICO_IPV4POOL_VXLAN', value: vxlan }];
    const daemonSet = { spec: { template: { spec: { containers: [{ image: 'node:v3.31.7', env }] } } } };
    const config = { metadata: {}, data: { typha_service_name: typha } };
    return member({ 'calico-state': [daemonSet, config].map((object) => JSON.stringify(object)).join('\n') });
  }
  const earlier = calico('Never', 'calico-typha');
  const down = member({ 'calico-state': 'unavailable\nconnection refused' });

  test.each<[string, Hosts, string, string]>([
    ['a new cluster', { others: newHost }, '', 'plain vxlan'],
    ['a build that was killed before Calico', { mn01: member(), others: newHost }, '', 'plain vxlan'],
    ['a new cluster with BGP', { others: newHost }, 'calico: { mode: Never }', 'plain ipip'],
    ['a new cluster with replicas', { others: newHost }, 'calico: { typhaReplicas: 3 }', 'typha vxlan'],
    ['IPIP with Typha', { others: earlier }, '', 'typha ipip'],
    ['the same with one API server left', { mn01: down, mn02: undefined, others: earlier }, '', 'typha ipip'],
    ['the same with a var', { others: earlier }, 'calico: { variant: plain }', 'plain ipip'],
    ['VXLAN without Typha', { others: calico('Always', 'none') }, '', 'plain vxlan'],
    ['a ConfigMap without the key for Typha', { others: calico('Always') }, '', 'plain vxlan'],
    ['a cluster that is down', { others: down }, '', 'undefined undefined'],
  ])('%s', async (_, outputs, vars, expected) => {
    const { hosts } = await observe(outputs, vars);
    const settings = hosts.map((host) => `${host.vars.calico.variant} ${host.vars.calico.encapsulation}`);
    expect(new Set(settings)).toEqual(new Set([expected]));
  });

  test('the firewall of a cluster that is down admits both encapsulations and Typha', async () => {
    const ports = listHostPorts((await observe({ others: down })).first).map(({ what }) => what);
    expect(ports).toEqual(expect.arrayContaining(['ipencap', '179/tcp', '4789/udp', '5473/tcp']));
  });

  test.each([
    ['', 'calico-typha.yaml'],
    ['calico: { variant: plain }', 'calico.yaml'],
  ])('a new cluster with %j downloads %s, as its lock file and its bundle expect', async (vars, file) => {
    const { source } = buildCalicoVars((await observe({ others: newHost }, vars)).first);
    expect(source.urls.map((url) => url.split('/').at(-1))).toEqual([file]);
  });

  test.each<[Outputs, string, number]>([
    [earlier, '', 1],
    [earlier, 'calico: { variant: typha }', 0],
    [calico('Always', 'none'), '', 0],
  ])('status warns about a Typha that nobody has chosen (%#)', async (others, vars, count) => {
    expect(typhaFindings((await observe({ others }, vars)).hosts, [])).toHaveLength(count);
  });

  test.each<[string, string, number]>([
    ['calico: { variant: plain }', 'calico-typha-5d8f-x2k', 1],
    ['', 'calico-typha-5d8f-x2k', 1],
    ['calico: { variant: plain }', 'calico-node-x2k', 0],
    ['calico: { variant: typha }', 'calico-typha-5d8f-x2k', 0],
  ])('status warns until an unused Typha is removed (%j, %s)', async (vars, name, count) => {
    const { hosts } = await observe({ others: calico('Always', 'none') }, vars);
    const fixes = typhaFindings(hosts, [{ name }]).map(({ mend }) => mend);
    expect(fixes).toEqual(Array(count).fill(expect.stringContaining('delete deployment,service,pdb calico-typha')));
  });
});

test('only a node whose unit of containerd has the order keeps it there', async () => {
  const outputs = { mn02: member({ 'containerd-order': 'ordered' }), wn02: newHost, others: member() };
  const ordered = (await observe(outputs)).hosts.filter(({ vars }) => vars.containerd.startsBeforeKubelet === true);
  expect(ordered.map(({ name }) => name)).toEqual(['mn02']);
});

test('hosts that share their vars still do so, and keep their other vars', async () => {
  const { hosts, first } = await observe({ others: newHost }, 'security: { audit: true }');
  expect(first.vars.security).toMatchObject({ encryption: true, audit: expect.anything() });
  expect(hosts.at(-1)?.vars).toBe(hosts.at(-2)?.vars);
});
