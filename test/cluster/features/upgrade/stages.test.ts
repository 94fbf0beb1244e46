import { expect, test } from 'vitest';
import { upgradeStages } from '../../../../entries/cluster.ts';
import { clusterVersionsProbe } from '../../../../kube/upgrade/versions.ts';
import type { Probe } from '../../../../lib/index.ts';
import { formatSections } from '../../../../lib/script/sections.ts';
import { loadFixture, loadProblems } from '../../../support/inventory.ts';

interface Cluster {
  /** The version of each API server. The first is also the one in kubeadm-config. */
  readonly servers: readonly string[];
  readonly kubelet?: string;
  readonly marker?: string;
  /** The hosts whose API server responds. */
  readonly up?: readonly string[];
  readonly interrupted?: string;
  readonly skippedHosts?: readonly string[];
  /** The output of every probe of the final version's checks. */
  readonly state?: string;
  /** The probes that fail. */
  readonly failing?: RegExp;
}

const fixture = (target: string, vars = '') => ({
  files: { 'all.yaml': `versions: { kubernetes: '${target}' }\n${vars}` },
});

function versionsOutput({ servers, kubelet = servers[0], marker = '' }: Cluster): string {
  const pods = servers.map((version, i) => `kube-apiserver|mn0${i + 1}|r/kube-apiserver:v${version}||true`);
  const node = `wn01|True|10.0.0.1|v${kubelet}|{}|False`;
  const first = `v${servers[0]}`;
  return formatSections({
    version: `"gitVersion": "${first}"`,
    configuration: `kubernetesVersion: ${first}`,
    pods: pods.join('\n'),
    nodes: node,
    marker,
  });
}

async function findStages(cluster: Cluster, target: string, vars?: string) {
  const { hosts } = await loadFixture(fixture(target, vars));
  const read = <State>(name: string, probe: Probe<State>): Promise<State> => {
    const address = hosts.find((host) => host.name === name)?.address ?? '';
    if (cluster.failing?.test(probe.script.text) === true) return Promise.reject(new Error('request failed'));
    if (/api_get|cgroup|metrics/.test(probe.script.text)) {
      return Promise.resolve(probe.parse(Buffer.from(`${cluster.state ?? ''}\ncgroup cgroup2fs`)));
    }
    if (probe.script.text !== clusterVersionsProbe({ address, port: 6443 }).script.text) {
      return Promise.resolve(probe.parse(Buffer.from(name === 'mn02' ? (cluster.marker ?? '') : '')));
    }
    if (cluster.up?.includes(name) === false) return Promise.reject(new Error('connection refused'));
    return Promise.resolve(probe.parse(Buffer.from(versionsOutput(cluster))));
  };
  return upgradeStages.find({
    hosts,
    interrupted: cluster.interrupted,
    skippedHosts: cluster.skippedHosts ?? [],
    read,
  });
}

test.each<[string, Cluster, string, readonly string[]]>([
  ['a patch upgrade', { servers: ['1.34.2'], marker: '1.34.3' }, '1.34.3', []],
  ['the next minor version', { servers: ['1.33.4'] }, '1.34.3', []],
  ['the next minor version with old kubelets', { servers: ['1.33.4'], kubelet: '1.32.3' }, '1.34.3', []],
  ['a downgrade', { servers: ['1.34.3'] }, '1.32.3', []],
  ['three minor versions', { servers: ['1.31.4'] }, '1.34.3', ['1.32.13', '1.33.13']],
  ['a first API server that is down', { servers: ['1.32.3'], up: ['mn03'] }, '1.34.3', ['1.33.13']],
  ['a step with API servers left', { servers: ['1.32.3', '1.33.4'] }, '1.34.3', ['1.33.4']],
  ['a step with kubelets left', { servers: ['1.32.3'], kubelet: '1.31.4' }, '1.34.3', ['1.32.3', '1.33.13']],
  ['a step with only add-ons left', { servers: ['1.33.4'], interrupted: '1.33.4' }, '1.34.3', ['1.33.4']],
  ['a step that changed nothing', { servers: ['1.32.3'], interrupted: '1.33.4' }, '1.34.3', ['1.33.13']],
  ['an interrupted kubeadm', { servers: ['1.32.3'], marker: '1.33.4' }, '1.34.3', ['1.33.4']],
  ['a kubeadm that left no API server', { servers: [], up: [], marker: '1.32.3' }, '1.34.3', ['1.32.3', '1.33.13']],
  [
    'an old worker that is left out',
    { servers: ['1.32.3'], kubelet: '1.31.4', skippedHosts: ['wn01'] },
    '1.34.3',
    ['1.33.13'],
  ],
  ['a worker that returns three versions behind', { servers: ['1.34.3'], kubelet: '1.31.4' }, '1.34.3', []],
  ['a worker that the next version does not allow', { servers: ['1.34.3'], kubelet: '1.31.4' }, '1.35.8', ['1.34.3']],
  ['a cluster that is down', { servers: [], up: [] }, '1.34.3', []],
])('the stages of %s', async (_, cluster, target, expected) => {
  expect((await findStages(cluster, target)).map(({ name }) => name)).toEqual(expected);
});

test.each<[string, Cluster, string, string | undefined]>([
  ['three minor versions', { servers: ['1.31.4'] }, '', 'by 3 minor versions, from Kubernetes 1.31.4 to 1.34.3'],
  [
    'a path that lacks a step',
    { servers: ['1.31.4'] },
    "upgradePath: ['1.32.9']",
    'by 3 minor versions, from Kubernetes 1.31.4 to 1.34.3',
  ],
  ['a path with every step', { servers: ['1.31.4'] }, "upgradePath: ['1.32.9', '1.33.5']", undefined],
  ['one minor version after an unfinished step', { servers: ['1.32.3', '1.33.4'] }, '', undefined],
])('the consent for %s', async (_, cluster, vars, what) => {
  const [first] = await findStages(cluster, '1.34.3', vars);
  expect(first).toHaveProperty('name');
  expect(first?.consent).toEqual(
    what && { name: 'kubernetes', what: `this upgrades the cluster ${what}, and cannot be undone` },
  );
});

test('a worker that is left out limits the upgrade to three minor versions beyond its own', async () => {
  const cluster = { servers: ['1.31.4'], kubelet: '1.30.3', skippedHosts: ['wn01'] };
  const error = await findStages(cluster, '1.34.3').catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'Refused' });
  expect(`${String(error)} ${JSON.stringify(error)}`).toMatch(
    /API server 1\.34: wn01 \(1\.30\.3\).*to a 1\.33 release/s,
  );
});

test('the stages can do without workers only', async () => {
  const { hosts } = await loadFixture(fixture('1.34.3'));
  expect(hosts.filter((host) => upgradeStages.canSkip?.(host)).map(({ name }) => name)).toEqual(['wn01', 'wn02']);
});

const stored = (name: string, key: string, text: string): string =>
  JSON.stringify({ metadata: { name }, data: { [key]: text } });
const storedFlags = (text: string): string => stored('kubeadm-config', 'ClusterConfiguration', text);

test.each([
  [
    'flowcontrol/v1beta3 flowschemas',
    'apiserver_requested_deprecated_apis{group="flowcontrol",removed_release="1.34",resource="flowschemas",version="v1beta3"} 1',
  ],
  ['--cloud-provider (removed in 1.33)', storedFlags('apiServer: { extraArgs: { cloud-provider: external } }')],
  [
    'MemoryManager (removed in 1.36)',
    storedFlags('scheduler: { extraArgs: [{ name: feature-gates, value: "kube:MemoryManager=true" }] }'),
  ],
  [
    'NodeSwap (locked to true), from the ConfigMap kubelet-config',
    stored('kubelet-config', 'kubelet', 'featureGates: { NodeSwap: no }'),
  ],
  [
    'LoadBalancerIPMode (removed in 1.35)',
    stored('kube-proxy', 'config.conf', 'featureGates: { LoadBalancerIPMode: true }'),
  ],
  ['wn01: kubelet 1.36.3 would not start with the feature gate AppArmor', 'gates NodeSwap=true,AppArmor=true"'],
  ['does not start on hosts with cgroup v1', 'cgroup tmpfs'],
])('an upgrade through several versions is refused before its first step: %s', async (problem, state) => {
  const error = await findStages({ servers: ['1.32.3'], state }, '1.36.3').catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'Refused' });
  expect(`${String(error)} ${JSON.stringify(error)}`).toContain(problem);
});

test.each([/deprecated-apis/, /stored-components/])('a failed request for %s stops the upgrade', async (failing) => {
  await expect(findStages({ servers: ['1.32.3'], failing }, '1.34.3')).rejects.toThrow('request failed');
});

const path = "upgradePath: ['1.29.6', { kubernetes: '1.32.3', calico: '3.30.7' }, '1.31.4', '1.35.8']";

test('upgradePath selects releases and their components, and its other entries are ignored', async () => {
  expect((await findStages({ servers: ['1.30.3'] }, '1.34.3', path)).map(({ vars }) => vars)).toEqual([
    { versions: { kubernetes: '1.31.4' } },
    { versions: { kubernetes: '1.32.3', calico: '3.30.7' } },
    { versions: { kubernetes: '1.33.13' } },
  ]);
});

test('the entries of upgradePath before the target are declared for the lock file', async () => {
  const { hosts } = await loadFixture(fixture('1.34.3', path));
  expect(upgradeStages.declared(hosts).map(({ name }) => name)).toEqual(['1.29.6', '1.32.3', '1.31.4']);
});

test('a minor version without a known release is bad input', async () => {
  await expect(findStages({ servers: ['1.27.3'] }, '1.30.3')).rejects.toMatchObject({
    code: 'BadInput',
    message: expect.stringContaining('1.28'),
  });
});

test('a bundle has no stages', async () => {
  expect(await findStages({ servers: ['1.31.4'] }, '1.34.3', 'mirror: http://192.168.10.5:5080')).toEqual([]);
});

test.each([
  ["['1.32.3', '1.32.13']", 'two releases of one minor version'],
  ["['v1.32.3']", 'upgradePath'],
  ["[{ calico: '3.30.7' }]", 'upgradePath'],
])('upgradePath: %s is refused', async (value, message) => {
  expect((await loadProblems(fixture('1.34.3', `upgradePath: ${value}`))).join('\n')).toContain(message);
});

test.each([
  ['', 'Kubernetes 1.34.3, etcd 3.6, containerd 2.0.15, Calico 3.31.7'],
  ['network: { plugin: none }', 'Kubernetes 1.34.3, etcd 3.6, containerd 2.0.15'],
])('a step with %j is described by its versions', async (vars, expected) => {
  expect(upgradeStages.describe((await loadFixture(fixture('1.34.3', vars))).hosts)).toBe(expected);
});
