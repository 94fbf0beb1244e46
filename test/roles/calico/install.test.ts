import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { waitForCrds, waitForRollout } from '../../../kube/api/waits.ts';
import { calico } from '../../../roles/calico/index.ts';
import { labManifest } from '../../support/calico-manifest.ts';
import { answerBeforeChanges, inventory, kubeadmStateOutput, stateOutputs } from '../../support/kubernetes-hosts.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const text = labManifest.text;
const baseVars = {
  version: labManifest.version,
  source: {
    urls: [
      `https://raw.githubusercontent.com/projectcalico/calico/v${labManifest.version}/manifests/calico-typha.yaml`,
    ],
    sha256: createHash('sha256').update(text).digest('hex'),
  },
  podSubnet: '10.244.0.0/16',
};

interface Scenario {
  readonly hosts: Readonly<Record<string, string>>;
  readonly text?: string;
  readonly pools?: string;
  readonly check?: boolean;
  readonly vars?: Partial<Parameters<typeof calico>[0]>;
}

async function run(on: string, { hosts, text: downloaded = text, pools = '', check = false, vars }: Scenario) {
  const cluster = fakeHosts({
    hosts: inventory,
    answer: answerBeforeChanges({
      ...stateOutputs((name) => hosts[name]),
      'calico-state':
        pools && JSON.stringify({ metadata: { name: 'default' }, spec: { cidr: pools, ipipMode: 'Always' } }),
      'file-content': downloaded,
    }),
  });
  return cluster.run(calico({ ...baseVars, ...vars }), on, { check });
}

const up = {
  mn01: kubeadmStateOutput.controlPlane,
  mn02: kubeadmStateOutput.controlPlane,
  mn03: kubeadmStateOutput.controlPlane,
};
const down = { mn01: '', mn02: '', mn03: '' };
const file = 'download /etc/kubernetes/konverge/calico-upstream.yaml';

test('applies the CRDs before the other objects', async () => {
  const result = await run('mn01', { hosts: up, vars: { variant: 'typha' } });
  expect(result.said()).toEqual([
    `mn01: ${file}`,
    'mn01: manifest calico-crds',
    'mn01: gate the CRDs are established',
    'mn01: manifest calico',
  ]);
  const kinds = text.match(/^kind: .*/gm) ?? [];
  const definitions = kinds.filter((kind) => kind === 'kind: CustomResourceDefinition');
  expect(result.appliedChanges[1]?.changes).toHaveLength(definitions.length);
  expect(result.appliedChanges[3]?.changes).toHaveLength(kinds.length - definitions.length);
  expect(result.notes).toEqual([]);
});

test('downloads the manifest on every node and applies it from the first healthy one', async () => {
  expect((await run('mn02', { hosts: up })).said()).toEqual([`mn02: ${file}`]);
  expect((await run('mn02', { hosts: { ...up, mn01: '' } })).said()).toContain('mn02: manifest calico');
});

test('notes an existing IP pool that differs from podSubnet', async () => {
  expect((await run('mn01', { hosts: up, pools: '10.244.0.0/16' })).notes).toEqual([]);
  expect((await run('mn01', { hosts: up, pools: '10.0.0.0/8' })).notes.join()).toMatch(/pool is 10\.0\.0\.0\/8, not/);
});

test('--check plans the same resources before the cluster or the manifest file exists', async () => {
  const planned = [`mn01: ${file}`, 'mn01: manifest calico-crds', 'mn01: manifest calico'];
  expect((await run('mn01', { hosts: down, text: '', check: true })).said()).toEqual(planned);
  expect((await run('mn01', { hosts: up, text: '', check: true })).said()).toEqual(planned);
  expect((await run('mn02', { hosts: down, text: '', check: true })).said()).toEqual([`mn02: ${file}`]);
  // In an existing cluster the objects may all be present, which only the missing file could show.
  const depends = async (hosts: Scenario['hosts']) =>
    (await run('mn01', { hosts, text: '', check: true })).appliedChanges.map(({ changes }) => changes[0]?.dependsOn);
  expect(await depends(down)).toEqual([undefined, undefined, undefined]);
  expect(await depends(up)).toEqual([undefined, file, file]);
  await expect(run('mn01', { hosts: down })).rejects.toThrow(/no control.plane/);
});

test.each([
  [
    { source: { ...baseVars.source, urls: ['https://github.com/projectcalico/calico/blob/master/x.yaml'] } },
    /blob\/master.* points to a branch/,
  ],
  [{ encapsulation: 'vxlan' as const, mode: 'Never' as const }, /vxlan/],
  [{ typhaReplicas: 5 }, /typhaReplicas is 5/],
  [{ version: 'master' }, /version.*master|master.*version/s],
])('rejects %j before connecting', (overrides, message) => {
  const [mn01] = inventory;
  if (mn01 === undefined) throw new Error('no mn01');
  expect(() => calico({ ...baseVars, ...overrides }).prepare(mn01, inventory)).toThrow(message);
});

describe.each(shells)('%s', (shell) => {
  test.each([
    ['yes', '4,4,3,3,3'],
    ['no', '4,3,3,3,3'],
    ['no', '4,4,3,2,3'],
    ['no', '4,4,3,3,2'],
    ['no', '1,1,3,,'],
    ['no', '1,,,,'],
    ['no', '1,1,0,0,0'],
  ])('the rollout probe prints %s for the DaemonSet status %s', async (expected, state) => {
    const workloads = ['deployment/calico-typha', 'daemonset/calico-node'];
    const options = { namespace: 'kube-system', workloads, seconds: 1, fix: '' };
    const { script } = waitForRollout(options, { address: '10.0.0.11', port: 6443 }).probe;
    const statuses = `Deployment/calico-typha,1,1,2,2,2\\nDaemonSet/calico-node,${state}\\n`;
    const kubectl = `printf 'Deployment/another,2,1,1,0,0\\n${statuses}'`;
    const { stdout } = await runOn(shell, script, { path: [await stubCommands({ kubectl })] });
    expect(stdout.toString().trim()).toBe(expected);
  });

  test.each([
    ['yes', 'a.example.org=True b.example.org=True '],
    ['no', 'a.example.org=True b.example.org=False '],
    ['no', 'a.example.org=True xb.example.org=True '],
    ['no', ''],
  ])('the CRD probe prints %s for the conditions %s', async (expected, state) => {
    const kubectl = `grep -q '"name":"b.example.org"' && printf '%s' '${state}'`;
    const { script } = waitForCrds(['a.example.org', 'b.example.org'], { address: '10.0.0.11', port: 6443 }).probe;
    const { stdout } = await runOn(shell, script, { path: [await stubCommands({ kubectl })] });
    expect(stdout.toString().trim()).toBe(expected);
  });
});
