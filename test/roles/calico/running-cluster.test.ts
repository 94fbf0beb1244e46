/* evidence
needs: no lab
covers: [kube/calico, roles/calico, roles/calico-images, roles/calico-preflight]
proves:
  Calico settings: fake hosts
*/

import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import type { Step } from '../../../lib/index.ts';
import { calico } from '../../../roles/calico/index.ts';
import { calicoImages } from '../../../roles/calico-images/index.ts';
import { calicoPreflight } from '../../../roles/calico-preflight/index.ts';
import { labManifest } from '../../support/calico-manifest.ts';
import { answerBeforeChanges, inventory, kubeadmStateOutput, stateOutputs } from '../../support/kubernetes-hosts.ts';
import { describeUpstream, readUpstream } from '../../support/upstream.ts';

type Modes = readonly [ipipMode: string, vxlanMode: string];
const ipip: Modes = ['Always', 'Never'];
const vxlan: Modes = ['Never', 'Always'];
const podSubnet = '10.244.0.0/16';

interface Running {
  readonly node?: Modes;
  readonly pools?: readonly Modes[];
  readonly image?: string;
  readonly ready?: number;
  readonly mtu?: string;
  readonly typha?: string;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly policies?: string;
  /** The outputs of the probe typha-clients in turn. The last one repeats. */
  readonly clients?: readonly string[];
  /** Replaces the output of the state probe. */
  readonly output?: string;
  /** The manifest on the control-plane nodes. */
  readonly text?: string;
}

function stateOutput(running: Running): string {
  const { node = ipip, pools = [node], image = 'docker.io/calico/node:v3.31.7', ready = 4, mtu = '0' } = running;
  const env = ['IPIP', 'VXLAN'].map((name, i) => ({ name: `CALICO_IPV4POOL_${name}`, value: node[i] }));
  const daemonSet = { spec: { template: { spec: { containers: [{ image, env }] } } }, status: { numberReady: ready } };
  const config = {
    metadata: { annotations: running.annotations },
    data: { veth_mtu: mtu, typha_service_name: running.typha ?? 'calico-typha' },
  };
  const poolObjects = pools.map(([ipipMode, vxlanMode], i) => ({
    metadata: { name: `pool${i}` },
    spec: { cidr: i === 0 ? podSubnet : '10.9.0.0/16', ipipMode, vxlanMode },
  }));
  return [daemonSet, config, { items: poolObjects }].map((object) => JSON.stringify(object)).join('\n');
}

const sha256Of = (text: string): string => createHash('sha256').update(text).digest('hex');
const release = (text = labManifest.text, version: string = labManifest.version) => ({
  version,
  source: { urls: ['https://example.invalid/calico-typha.yaml'], sha256: sha256Of(text) },
});

function fakeCluster(running: Running) {
  const { text = labManifest.text } = running;
  const clients = [...(running.clients ?? [''])];
  return fakeHosts({
    hosts: inventory,
    answer: answerBeforeChanges({
      ...stateOutputs(kubeadmStateOutput.controlPlane),
      'calico-state': running.output ?? stateOutput(running),
      'admin-policies': running.policies ?? '',
      'calico-images': (_, script) => (script.includes(sha256Of(text)) ? text : ''),
      'file-content': text,
      'typha-clients': () => (clients.length > 1 ? clients.shift() : clients[0]),
      'plugin-workloads': '',
      'addon-records': '',
      'cluster-versions': { nodes: 'wn01|True|10.0.0.100|v1.33.4' },
    }),
  });
}

type Vars = Partial<Parameters<typeof calico>[0]>;

/** Runs the role, and returns the text that it applies as well. */
async function install(running: Running, vars: Vars = {}) {
  const result = await fakeCluster(running).run(calico({ ...release(), podSubnet, ...vars }), 'mn01');
  const applied = result.appliedChanges.find(({ name }) => name === 'manifest calico')?.ran ?? [];
  return { ...result, applied: applied.map(({ stdin }) => stdin).join('') };
}

test.each<[string, Running, Vars, { readonly hasTypha: boolean; readonly hasBird: boolean }]>([
  ['a new cluster has VXLAN without Typha', { output: '' }, {}, { hasTypha: false, hasBird: false }],
  [
    'a new cluster without encapsulation has BIRD',
    { output: '' },
    { mode: 'Never' },
    { hasTypha: false, hasBird: true },
  ],
  ['typhaReplicas implies Typha', { output: '' }, { typhaReplicas: 2 }, { hasTypha: true, hasBird: false }],
  ['a running Calico keeps IPIP and Typha', {}, {}, { hasTypha: true, hasBird: true }],
  ['a running Calico stays without Typha', { node: vxlan, typha: 'none' }, {}, { hasTypha: false, hasBird: false }],
])('%s', async (_, running, vars, expected) => {
  const { applied } = await install(running, vars);
  expect({ hasTypha: applied.includes('calico-typha'), hasBird: applied.includes('-bird-ready') }).toEqual(expected);
});

const policy = 'adminnetworkpolicy.policy.networking.k8s.io/deny';
type Change = { readonly encapsulation?: 'ipip' | 'vxlan'; readonly mode?: 'Never'; readonly version?: string };

test.each<[string, Running, Change, RegExp]>([
  ['ipip to vxlan', {}, { encapsulation: 'vxlan' }, /from ipip to vxlan/],
  ['vxlan to ipip', { node: vxlan }, { encapsulation: 'ipip' }, /from vxlan to ipip/],
  ['vxlan to plain routing', { node: vxlan }, { encapsulation: 'ipip', mode: 'Never' }, /from vxlan to ipip/],
  ['plain routing to vxlan', { node: ['Never', 'Never'] }, { encapsulation: 'vxlan' }, /from ipip to vxlan/],
  ['vxlan while a second pool has ipip', { pools: [vxlan, ipip] }, { encapsulation: 'vxlan' }, /to vxlan/],
  ['vxlan while the pools are unknown', { pools: [] }, { encapsulation: 'vxlan' }, /to vxlan/],
  ['3.32 with an AdminNetworkPolicy', { policies: `${policy}\n` }, { version: '3.32.1' }, /\/deny/],
  ['3.33 from 3.30', { policies: policy, image: 'r/node:v3.30.7' }, { version: '3.33.0' }, /\/deny/],
  ['an unreadable state', { output: 'unavailable\n' }, {}, /cannot read/],
])('%s is refused, on workers too', async (_, running, change, message) => {
  const { mode: _mode, ...vars } = { version: '3.31.7', ...change };
  const runs: [Step, string][] = [
    [calicoPreflight(vars), 'mn01'],
    [calicoPreflight(vars), 'wn01'],
    [calico({ ...release(), podSubnet, ...change }), 'mn01'],
  ];
  for (const [step, on] of runs) {
    const cluster = fakeCluster(running);
    await expect(cluster.run(step, on)).rejects.toMatchObject({
      code: 'Refused',
      message: expect.stringMatching(message),
    });
    expect(cluster.said().filter((line) => !line.includes('download'))).toEqual([]);
  }
});

test.each<[string, Running, Change]>([
  ['a first installation', { output: '' }, { encapsulation: 'vxlan' }],
  ['a Calico that never started', { pools: [], ready: 0 }, { encapsulation: 'vxlan' }],
  ['a pool that was migrated first', { pools: [vxlan] }, { encapsulation: 'vxlan' }],
  ['a return to the encapsulation of the pool', { node: vxlan, pools: [ipip] }, {}],
  ['3.32 without admin policies', {}, { version: '3.32.1' }],
  ['a patch of 3.31 with admin policies', { policies: policy, image: 'r/node:v3.31.0' }, {}],
  ['policies that 3.32 already ignores', { policies: policy, image: 'r/node:v3.32.0' }, { version: '3.32.1' }],
])('the preflight accepts %s', async (_, running, change) => {
  const result = await fakeCluster(running).run(calicoPreflight({ version: '3.31.7', ...change }), 'mn02');
  expect(result.said()).toEqual([]);
});

test.each<[Modes, Vars, object]>([
  [ipip, { mode: 'CrossSubnet' }, { path: 'ipipMode', from: 'Always', to: 'CrossSubnet' }],
  [['Never', 'Never'], {}, { path: 'ipipMode', from: 'Never', to: 'Always' }],
  [['Never', 'CrossSubnet'], { encapsulation: 'vxlan' }, { path: 'vxlanMode', from: 'CrossSubnet', to: 'Always' }],
])('a new mode changes the pool before the manifest: %j, %j', async (node, vars, change) => {
  const { appliedChanges, notes } = await install({ node }, vars);
  expect(appliedChanges[1]).toMatchObject({ name: 'command IP pool pool0', changes: [change] });
  expect(notes).toEqual([]);
});

test.each<[Modes]>([[['CrossSubnet', 'Never']], [vxlan]])('a pool edited to %j is kept, with a note', async (pool) => {
  const { appliedChanges, notes } = await install({ pools: [pool] });
  expect(appliedChanges.map(({ name }) => name).join()).not.toContain('IP pool');
  expect(notes).toEqual([expect.stringContaining('no effect on the IP pool pool0')]);
});

test.each<[string, Running, Vars, number, number]>([
  ['an unchanged default', {}, {}, 0, 0],
  ['an unchanged value', { mtu: '1400' }, { mtu: 1400 }, 0, 0],
  ['a first installation', { output: '' }, { mtu: 1400 }, 0, 0],
  ['a new value', {}, { mtu: 1400 }, 2, 1],
  ['a removed value', { mtu: '1400' }, {}, 2, 1],
  ['the run after a change', { mtu: '1400', annotations: { 'konverge/veth-mtu': '1400' } }, { mtu: 1400 }, 2, 0],
])('the MTU annotation for %s', async (_, running, vars, annotations, notes) => {
  const result = await install(running, vars);
  expect(result.applied).toContain('calico-node');
  expect(result.applied.match(/konverge\/veth-mtu/g) ?? []).toHaveLength(annotations);
  expect(result.notes).toHaveLength(notes);
});

test.each<[Vars, number]>([
  [{ typhaReplicas: 2 }, 1],
  [{ typhaReplicas: 3, noteCappedReplicas: true }, 1],
  [{}, 0],
  [{ typhaReplicas: 1 }, 0],
  [{ typhaReplicas: 2, variant: 'plain' }, 0],
])('%j on one node gives %i notes', async (vars, count) => {
  const { notes } = await install({}, { ...vars, nodeGroups: ['workers'] });
  expect(notes).toEqual(Array(count).fill(expect.stringContaining('Typha gets 1')));
});

describe('an installed Typha', () => {
  const own = { 'konverge/wish': 'digest' };
  const withTypha = (annotations: object, running: Running = {}): Running => ({
    ...running,
    output: `${stateOutput(running)}\n${JSON.stringify({ kind: 'Deployment', metadata: { annotations } })}`,
  });
  const namesOf = (changes: readonly { name: string }[]) => changes.map(({ name }) => name);
  const deletion = 'command delete Typha';

  const oldPod = 'Pod/calico-node-a,,IP FELIX_TYPHAK8SSERVICENAME CLUSTER_TYPE\n';
  const oldDaemonSet = 'DaemonSet/calico-node,,FELIX_TYPHAK8SSERVICENAME IP\n';

  test('is deleted after the rollout of calico-node', async () => {
    const running = withTypha(own, { clients: [oldPod, 'Pod/calico-node-b,,IP\n'] });
    const { appliedChanges, notes } = await install(running, { variant: 'plain' });
    const expected = ['manifest calico', expect.stringContaining('rolled out'), deletion];
    expect([namesOf(appliedChanges).slice(-3), notes]).toEqual([expected, []]);
  });

  test.each<[string, Running, Vars]>([
    ['no pod uses it', { typha: 'none' }, { variant: 'plain' }],
    ['the variant is unset, and calico-config has left it', { typha: 'none' }, {}],
    ['its last client is terminating', { clients: [oldPod.replace(',,', ',2027-01-01,')] }, { variant: 'plain' }],
  ])('is deleted without a wait if %s', async (_, running, vars) => {
    const { appliedChanges, notes } = await install(withTypha(own, running), vars);
    expect([namesOf(appliedChanges).slice(-2), notes]).toEqual([['manifest calico', deletion], []]);
  });

  test.each<[string, Running, Vars, readonly string[]]>([
    ['with the variant typha', withTypha(own), { variant: 'typha' }, []],
    ['while the variant is unset', withTypha(own), {}, []],
    ['if it is not from konverge', withTypha({}), { variant: 'plain' }, ['did not install it']],
    ['while a pod uses it', withTypha(own, { clients: [oldPod] }), { variant: 'plain' }, ['use it: calico-node-a']],
    [
      'if the DaemonSet keeps its variable',
      withTypha(own, { clients: [oldDaemonSet + oldPod] }),
      { variant: 'plain' },
      ['set env daemonset/calico-node FELIX_TYPHAK8SSERVICENAME-'],
    ],
  ])('stays %s', async (_, running, vars, texts) => {
    const { appliedChanges, notes } = await install(running, vars);
    expect(namesOf(appliedChanges)).not.toContain(deletion);
    expect(notes).toEqual(texts.map((text) => expect.stringContaining(text)));
  });

  test.each<[string, Running, boolean]>([
    ['the manifest is on the host', {}, true],
    ['the manifest has yet to be downloaded', { text: 'another manifest' }, true],
    ['an earlier run has left the variable of another manager', { typha: 'none' }, false],
  ])('--check predicts its deletion correctly if %s', async (_, given, expected) => {
    const running = withTypha(own, { ...given, clients: [oldDaemonSet + oldPod] });
    const step = calico({ ...release(), podSubnet, variant: 'plain' });
    const result = await fakeCluster(running).run(step, 'mn01', { check: true });
    expect(JSON.stringify(result).includes('delete the Deployment calico-typha')).toBe(expected);
  });
});

const registries = { imageRegistry: 'quay.io/calico', formerRegistry: 'docker.io/calico' };

test.each([
  ['docker.io/calico/node:v3.31.7', 'docker.io'],
  ['docker.io/calico/node:v3.31.6', 'quay.io'],
  ['quay.io/calico/node:v3.31.7', 'quay.io'],
  ['own.example/calico/node:v3.31.7', 'quay.io'],
])('a cluster that runs %s pulls and runs images from %s', async (image, registry) => {
  const { applied } = await install({ image }, registries);
  const names = new Set(applied.match(/[\w.]+\/calico\/[\w-]+:v[\d.]+/g));
  expect(new Set([...names].map((name) => name.split('/')[0]))).toEqual(new Set([registry]));
  const pulled = await fakeCluster({ image }).run(calicoImages({ ...release(), ...registries, step: 'pull' }), 'wn01');
  expect(new Set(pulled.said())).toEqual(new Set([...names].map((name) => `wn01: image ${name}`)));
});

describe('calico-images', () => {
  const next = release('another manifest', '3.32.1');

  test('downloads only a manifest that the host does not have', async () => {
    const run = async (vars: typeof next) =>
      (await fakeCluster({}).run(calicoImages({ ...vars, step: 'download' }), 'mn01')).said();
    expect(await run(next)).toEqual(['mn01: download /etc/kubernetes/konverge/calico-next.yaml']);
    expect(await run(release())).toEqual([]);
  });

  test.each([
    ['1.33.4', 'v3.31.7', false],
    ['1.34.3', 'v3.31.7', true],
    ['1.33.4', 'v3.31.6', true],
  ])('an upgrade to Kubernetes %s from Calico %s pulls images: %s', async (kubernetes, tag, pulls) => {
    const step = calicoImages({ ...release(), ...registries, step: 'pull', kubernetes });
    const result = await fakeCluster({ image: `quay.io/calico/node:${tag}` }).run(step, 'wn01');
    expect(result.said().length > 0).toBe(pulls);
  });

  test('without the manifest, plans the pull in a dry run and otherwise says that it is skipped', async () => {
    const step = calicoImages({ ...next, step: 'pull' });
    expect((await fakeCluster({}).run(step, 'wn01', { check: true })).said()).toEqual(['wn01: images Calico v3.32.1']);
    expect((await fakeCluster({}).run(step, 'wn01')).notes).toEqual([expect.stringContaining('not pulled')]);
  });
});

describeUpstream("Calico's own manifests", () => {
  const files = ['3.28.0', '3.31.7', '3.32.1'].flatMap((v) => [`calico-${v}`, `calico-typha-${v}`]);
  const cases = [...files, 'calico-typha-release-v3.33'].flatMap((file) =>
    (['ipip', 'vxlan'] as const).map((encapsulation) => [file, encapsulation] as const),
  );

  test.each(cases)('%s passes the roles with %s', async (file, encapsulation) => {
    const version = /3\.\d+\.\d+/.exec(file)?.[0] ?? '3.33.0';
    // The manifest of a release branch differs from that of its tag in the tags of the images.
    const text = readUpstream(`calico/${file}.yaml`).replaceAll(':release-v3.33', ':v3.33.0');
    const vars = { ...release(text, version), imageRegistry: 'own.example/calico' };
    const running = { text, output: '' };
    const { applied } = await install(running, { ...vars, encapsulation });
    expect(applied.match(/-bird-(?:live|ready)/g) ?? []).toHaveLength(encapsulation === 'ipip' ? 2 : 0);
    expect(applied.match(/-felix-(?:live|ready)/g)).toHaveLength(2);
    const images = new Set([...applied.matchAll(/"?image"?: ?"?([^\s",]+)/g)].map(([, ref]) => `wn01: image ${ref}`));
    expect([...images].filter((line) => !line.includes('own.example/calico/'))).toEqual([]);
    expect(images.size).toBeGreaterThan(1);
    const pulled = await fakeCluster(running).run(calicoImages({ ...vars, step: 'pull' }), 'wn01');
    expect(new Set(pulled.said())).toEqual(images);
  });
});

test.each([
  ['Always', 'Always', ['IP pool pool6']],
  ['CrossSubnet', 'Always', []],
  ['Always', 'CrossSubnet', []],
])('mode CrossSubnet after %s, with the IPv6 pool at %s, patches %j', async (applied, vxlanMode, patched) => {
  const cidr = 'fd00:10:244::/56';
  const output = [
    stateOutput({ node: ['CrossSubnet', 'Never'] }).replace(
      '"env":[',
      `$&{"name":"CALICO_IPV6POOL_VXLAN","value":"${applied}"},`,
    ),
    JSON.stringify({ items: [{ metadata: { name: 'pool6' }, spec: { cidr, vxlanMode } }] }),
  ].join('\n');
  const { appliedChanges } = await install({ output }, { podSubnet: [podSubnet, cidr], mode: 'CrossSubnet' });
  expect(appliedChanges.flatMap(({ name }) => /IP pool.*/.exec(name) ?? [])).toEqual(patched);
});

test('a default does not replace a newer Calico that was applied without konverge', async () => {
  const newer = { image: 'docker.io/calico/node:v3.31.9' };
  await expect(install(newer, { refuseDowngrade: true })).rejects.toThrow('the cluster runs Calico 3.31.9');
  expect((await install(newer)).applied).toContain('node:v3.31.7');
  expect((await install({}, { refuseDowngrade: true })).applied).toContain('node:v3.31.7');
});
