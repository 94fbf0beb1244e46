import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { fakeHosts, host, planRole } from '../../../entries/testing.ts';
import { etcdVars } from '../../../kube/etcd/external/vars.ts';
import { assertSafeEtcdManifestChange } from '../../../kube/etcd/stacked-version.ts';
import { parseEtcdManifestVersion } from '../../../kube/etcd/versions.ts';
import { clusterShape } from '../../../kube/kubeadm/settings.ts';
import { defineRole } from '../../../lib/index.ts';
import { assertNoProblems } from '../../../lib/internal.ts';
import { formatSections } from '../../../lib/script/sections.ts';
import { supportedVersionChange } from '../../../roles/etcd/install.ts';
import { etcdIntermediate } from '../../../roles/etcd-intermediate/index.ts';
import { withEtcdSettings } from '../../../roles/kubeadm-upgrade/etcd.ts';
import { kubeadmUpgrade } from '../../../roles/kubeadm-upgrade/index.ts';
import { checkEtcd } from '../../../roles/upgrade-preflight/etcd-checks.ts';
import { upgradePreflightVars } from '../../../roles/upgrade-preflight/vars.ts';
import { clusterInput } from '../../support/cluster-settings.ts';
import { answerBeforeChanges, inventory } from '../../support/kubernetes-hosts.ts';
import { allAt, etcdManifestWith, fakeCluster } from '../fake-cluster.ts';

type Step = Parameters<typeof kubeadmUpgrade>[0]['step'];
const pin = (imageTag: string) => ({ etcd: { image: { imageTag } } });
const upgradeStep = (step: Step, version: string, vars = {}) =>
  kubeadmUpgrade({ ...clusterInput({ version }), imageRepository: 'r.example', ...vars, step });

describe('stacked etcd', () => {
  /** Columns: tag in the manifest, reported version, target Kubernetes, vars, intermediate image. */
  test.each<[string, string, string, object, string | undefined]>([
    ['3.5.21-0', '3.5.21', '1.34.3', {}, 'r.example/etcd:3.5.32-0'],
    ['3.5.24-0', '3.5.24', '1.34.11', {}, 'r.example/etcd:3.5.32-0'],
    ['v3.5.25-vendor.1', '3.5.25', '1.35.8', {}, 'r.example/etcd:3.5.32-0'],
    [
      'v3.5.21',
      '3.5.21',
      '1.34.3',
      { etcd: { image: { imageRepository: 'quay.io/coreos', imageTag: 'v3.6.14' } } },
      'quay.io/coreos/etcd:v3.5.33',
    ],
    ['stable', '3.5.9', '1.34.3', {}, 'r.example/etcd:3.5.32-0'],
    ['3.6.8-0', '3.6.8', '1.37.2', {}, 'r.example/etcd:3.6.13-0'],
    ['3.6.10-0', '3.6.10', '1.36.4', pin('3.7.0-0'), 'r.example/etcd:3.6.13-0'],
    [
      '3.5.21-0',
      '3.5.21',
      '1.34.3',
      { etcd: { image: { imageRepository: 'own:5000/k' } } },
      'own:5000/k/etcd:3.5.32-0',
    ],
    ['3.5.26-0', '3.5.26', '1.34.3', {}, undefined],
    ['3.6.11-0', '3.6.11', '1.37.2', {}, undefined],
    ['3.6.5-0', '3.6.5', '1.35.8', {}, undefined],
    ['3.5.16-0', '3.5.16', '1.33.13', {}, undefined],
    ['3.5.21-0', '3.5.21', '1.34.3', pin('3.5.21-0'), undefined],
  ])('at %s (%s), Kubernetes %s with %j passes through %s', async (etcdTag, etcd, version, vars, image) => {
    const cluster = fakeCluster(allAt('1.33.4'), { etcd, etcdTag });
    const pulled = await cluster.run(upgradeStep('pull', version, vars), 'mn02');
    expect(pulled.said()).toEqual(image === undefined ? [] : [`mn02: image ${image}`]);
    const restarted = await cluster.run(upgradeStep('etcd', version, vars), 'mn02');
    const pod = restarted.appliedChanges.find(({ name }) => name === 'static-pod etcd');
    expect(pod?.changes[0]?.to).toBe(image);
  });

  test('a member restarts only while etcd is healthy and the node is out of service', async () => {
    const cluster = fakeCluster(allAt('1.33.4'), { etcd: '3.5.21', etcdTag: '3.5.21-0' });
    const steps = (await cluster.run(upgradeStep('etcd', '1.34.3'), 'mn01')).said();
    expect(steps.filter((step) => /^mn01: .*(etcd|haproxy|leadership)/.test(step))).toEqual([
      'mn01: image r.example/etcd:3.5.32-0',
      'mn01: gate etcd is healthy with member mn01',
      'mn01: command drain haproxy backend mn01',
      'mn01: etcd move leadership away from mn01',
      'mn01: static-pod etcd',
      'mn01: gate etcd is healthy with member mn01',
      'mn01: command enable haproxy backend mn01',
    ]);
  });

  test('kubeadm does not run while a member is too old, but a dry run assumes the earlier play', async () => {
    const cluster = fakeCluster(allAt('1.33.4'), { etcd: '3.5.24' });
    const step = upgradeStep('upgrade', '1.34.3');
    await expect(cluster.run(step, 'mn01')).rejects.toMatchObject({
      code: 'Refused',
      message: expect.stringMatching(/3\.5\.26.*3\.5\.24/),
    });
    expect(cluster.said().join()).not.toMatch(/kubeadm-upgrade|haproxy/);
    expect((await cluster.run(step, 'mn01', { check: true })).said()).toContain('mn01: kubeadm-upgrade mn01');
  });

  test('a pin that the vars no longer have is removed from kubeadm-config before kubeadm runs', async () => {
    const configuration = 'apiVersion: kubeadm.k8s.io/v1beta4\netcd: {local: {imageTag: 3.5.32-0}}';
    const run = (on: string, check: boolean) =>
      fakeCluster(allAt('1.35.8'), { configuration }).run(upgradeStep('upgrade', '1.36.4'), on, { check });
    expect((await run('mn01', false)).said().join()).toMatch(/ConfigMap kubeadm-config.*kubeadm-upgrade mn01/);
    expect((await run('mn02', true)).said().join()).not.toContain('ConfigMap');
  });

  test.each([
    ['1.33.13', []],
    ['1.34.11', ['r.example/etcd:3.5.32-0']],
    ['1.36.4', []],
    ['1.37.2', ['r.example/etcd:3.6.13-0']],
  ])('a bundle for %s gets %j', async (version, images) => {
    const { resources } = await planRole(upgradeStep('pull', version), { hosts: inventory });
    expect(resources.map(({ id }) => id)).toEqual(images);
  });

  test.each([
    ['3.5.21-0', '3.6.5-0', '3.5.21', /requires 3\.5\.26/],
    ['3.5.32-0', '3.6.5-0', '3.5.24', /requires 3\.5\.26/],
    ['3.5.32-0', '3.7.0-0', '3.5.32', /skip a minor/],
    ['3.6.5-0', '3.5.32-0', '3.6.5', /cannot be downgraded/],
    ['3.5.32-0', '3.6.5-0', '3.5.32', undefined],
    ['3.5.32-0', '3.5.21-0', '3.5.32', undefined],
    ['stable', '3.6.5-0', '3.5.21', undefined],
  ])('changing the pin from %s to %s while members report %s: %s', async (from, to, etcd, error) => {
    const manifests = { current: etcdManifestWith(from), desired: etcdManifestWith(to) };
    const role = defineRole({
      name: 'change-pin',
      vars: z.strictObject(clusterShape),
      run: (context, vars) => assertSafeEtcdManifestChange(context, vars, manifests),
    });
    const result = fakeCluster(allAt('1.34.3'), { etcd }).run(role(clusterInput({ version: '1.34.3' })), 'mn01');
    expect(await result.then(() => 'accepted', String)).toMatch(error ?? /^accepted$/);
  });
});

test.each([
  ['    image: registry.k8s.io/etcd:3.5.21-0', '3.5.21'],
  ['  - image: "mirror:5000/etcd:v3.6.5"', '3.6.5'],
  [`    image: r:5000/etcd:3.6.13-0@sha256:${'a'.repeat(64)}`, '3.6.13'],
  ['    image: mirror:5000/etcd', undefined],
  ['', undefined],
])('the manifest line %j has etcd %s', (line, version) => {
  expect(parseEtcdManifestVersion(`spec:\n${line}\n    imagePullPolicy: IfNotPresent\n`)).toBe(version);
});

test.each([
  ['v1beta4', [{ name: 'log-level', value: 'on' }]],
  ['v1beta3', { 'log-level': 'on' }],
])('withEtcdSettings writes %s and keeps the other fields', (version, extraArgs) => {
  const stored = `apiVersion: kubeadm.k8s.io/${version}\nclusterName: a\netcd:\n  local:\n    dataDir: /d\n    imageTag: 3.5.21-0\n`;
  const etcd = clusterShape.etcd.parse({ extraArgs: { 'log-level': 'on' } });
  const updated = withEtcdSettings(stored, etcd);
  const { etcd: result, clusterName } = parse(updated, { version: '1.1' });
  expect([clusterName, result]).toEqual(['a', { local: { dataDir: '/d', extraArgs } }]);
  expect(withEtcdSettings(updated, etcd)).toBe(updated);
});

describe('external etcd', () => {
  const member = host('e1', '10.0.0.51', 'etcd');
  const source = { amd64: { urls: ['https://example.invalid/etcd.tar.gz'], sha256: 'a'.repeat(64) } };
  const statuses = (...versions: string[]) => JSON.stringify(versions.map((version) => ({ Status: { version } })));
  const output = (installed?: string, running?: string, others: string[] = []): string =>
    formatSections({
      ...(installed !== undefined && { binary: `etcd Version: ${installed}\nGit SHA: 0` }),
      ...(running !== undefined && { local: statuses(running), cluster: statuses(running, ...others) }),
    });

  const healthy = 'gate etcd is healthy with member e1';
  const restart = 'etcd-restart etcd.service';
  test.each([
    ['an old member', '3.6.14', output('3.5.21', '3.5.21'), [healthy, restart, healthy]],
    ['a run killed before the restart', '3.6.14', output('3.5.33', '3.5.21'), [healthy, restart, healthy]],
    ['a member that is down', '3.7.0', output('3.6.8'), [restart, healthy]],
    ['a member that is new enough', '3.6.14', output('3.5.26', '3.5.26'), []],
    ['an upgraded member', '3.6.14', output('3.6.14', '3.6.14'), []],
    ['a new host', '3.6.14', '', []],
    ['a target without a prerequisite', '3.5.33', output('3.4.23', '3.4.23'), []],
  ])('etcd-intermediate on %s', async (_, target, state, expected) => {
    const hosts = fakeHosts({
      hosts: [member],
      answer: answerBeforeChanges({ 'etcd-versions': state, 'etcd-state': '' }),
    });
    const steps = (await hosts.run(etcdIntermediate({ target, version: '3.5.33', source }), 'e1')).said();
    expect(steps.slice(1)).toEqual(expected.map((step) => `e1: ${step}`));
    expect(steps[0]?.includes('archive') ?? false).toBe(expected.length > 0);
  });

  test.each([
    ['3.6.14', output('3.5.21', '3.5.21'), false, /requires 3\.5\.26/],
    ['3.6.14', output('3.5.33', '3.5.33', ['3.5.24']), false, /one runs 3\.5\.24/],
    ['3.7.0', output('3.6.10'), false, /requires 3\.6\.11/],
    ['3.7.0', output('3.5.33', '3.5.33'), true, /skip a minor/],
    ['3.5.33', output('3.6.14', '3.6.14', ['3.6.14']), false, /cannot be downgraded/],
    ['3.5.33', output('3.6.14', '3.6.14', ['3.5.33']), false, /^accepted$/],
    ['3.6.14', output('3.5.21', '3.5.21'), true, /^accepted$/],
    ['3.6.14', output('3.5.33', '3.5.33', ['3.6.14']), false, /^accepted$/],
    ['3.5.21', output('3.5.33', '3.5.33'), false, /^accepted$/],
    ['3.7.0', '', false, /^accepted$/],
  ])('role etcd installing %s over %j', (version, state, assumeIntermediate, message) => {
    const check = supportedVersionChange(member.address, etcdVars.parse({ version, source }), '', assumeIntermediate);
    expect(check.refuse?.(check.probe.parse(Buffer.from(state)))?.message ?? 'accepted').toMatch(message);
  });
});

describe('etcd 3.7 is refused while a log has entries of 3.5', () => {
  const input = clusterInput({ version: '1.37.2' });
  const manifests = { current: etcdManifestWith('3.6.13-0'), desired: etcdManifestWith('3.7.1-0') };
  const endpoints = inventory.slice(0, 3).map(({ address }) => `https://${address}:2379`);
  const external = { endpoints, caFile: '/e/ca', certFile: '/e/crt', keyFile: '/e/key' };
  const preflight = defineRole({
    name: 'preflight',
    vars: upgradePreflightVars,
    run: async (context, vars) => assertNoProblems(await checkEtcd(context, vars)),
  });
  const changePin = defineRole({
    name: 'change-pin',
    vars: z.strictObject(clusterShape),
    run: (context, vars) => assertSafeEtcdManifestChange(context, vars, manifests),
  });

  test.each([
    ['the preflight of stacked etcd', preflight({ ...input, containerd: '2.3.7' })],
    [
      'the preflight of external etcd',
      preflight({ ...input, containerd: '2.3.7', etcd: { external }, etcdVersion: '3.7.1' }),
    ],
    ['the upgrade of a node', upgradeStep('upgrade', '1.37.2')],
    ['a new pin', changePin(input)],
  ])('by %s', async (_, step) => {
    const run = (found: string) =>
      fakeCluster(allAt('1.36.4'), { etcd: '3.6.13', probes: { 'etcd-v2-entries': found } }).run(step, 'mn01');
    await expect(run('yes')).rejects.toThrow('etcd 3.7 could crash on mn01, mn02, mn03');
    await expect(run('')).resolves.toBeDefined();
  });
});
