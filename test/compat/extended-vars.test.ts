import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { hasExplicitTaint } from '../../cluster/features/nodes/schema.ts';
import { type ClusterVars, checkCluster, clusterVars, roleVars } from '../../entries/cluster.ts';
import { clusterOf, groupVars } from '../../entries/konverge.ts';
import { patch } from '../../playbooks/patch.ts';
import { site } from '../../playbooks/site.ts';
import { upgrade } from '../../playbooks/upgrade.ts';
import { baseVars, createInventoryFolder, fiveHosts, loadFromFolder } from '../support/inventory.ts';

const groups = { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01'], etcd: ['wn02'] };
const external = baseVars.replace('cluster:\n', 'cluster:\n  etcd: external\n');

/** Playbooks run without a type check, so `shape` may contradict `ClusterVars`. */
function load(shape: z.ZodRawShape, more = '') {
  const extended = clusterVars.extend(shape).pipe(z.custom<ClusterVars>());
  const inventory = { vars: groupVars('group_vars', extended, checkCluster), hosts: fiveHosts, groups };
  return loadFromFolder(createInventoryFolder({ 'all.yaml': external + more }), inventory);
}

type Loaded = Awaited<ReturnType<typeof load>>;

/** The role and its vars for each step of the built-in playbooks, on a control-plane node and a worker. */
function listSteps(loaded: Loaded) {
  const cluster = clusterOf(loaded);
  const { hosts } = cluster.all;
  return [site, upgrade, patch]
    .flatMap((book) => book.build(cluster))
    .flatMap((play) =>
      play.hosts
        .filter(({ name }) => name.endsWith('01'))
        .flatMap((host) =>
          play.steps.filter((step) => step.isFor(host)).map((step) => [step.role, step.prepare(host, hosts).vars]),
        ),
    );
}

const comparable = (loaded: Loaded): string => JSON.stringify(listSteps(loaded)).replaceAll(loaded.folder, '');

describe("a project's var with the name of a newer one", () => {
  test.each([
    ['addons', '{ metrics-server: true, shop: true }'],
    ['coredns', '{ replicas: 3 }'],
    ['security', '{ profile: cis, encryption: true, level: 2 }'],
    ['node', '{ labels: { rack: a }, taints: { gpu: NoSchedule } }'],
    ['helm', '{ enabled: true }'],
    ['patch', '{ window: sunday }'],
    ['bundle', '{ images: 3 }'],
  ])('%s: %s changes no built-in step, and gets a note', async (name, value) => {
    const loaded = await load({ [name]: z.record(z.string(), z.unknown()) }, `${name}: ${value}\n`);
    expect(comparable(loaded)).toBe(comparable(await load({})));
    expect(loaded.showVars('mn01')?.some(({ path }) => path.startsWith(`${name}.`))).toBe(true);
    expect(loaded.notes.join('\n')).toContain(`${name}: has a schema of your own`);
  });

  const { addons, helm, security } = clusterVars.shape;
  test.each([
    ['addons', addons.unwrap().refine(() => true), '{ metrics-server: true }'],
    ['helm', helm.unwrap().extend({ own: z.string().optional() }), '{ enabled: true }'],
    ['security', security.describe('ours'), '{ encryption: true }'],
  ])("%s with a schema that is derived from konverge's is still konverge's", async (name, schema, value) => {
    const text = `${name}: ${value}\n`;
    const steps = comparable(await load({ [name]: schema }, text));
    expect(steps).toBe(comparable(await load({}, text)));
    expect(steps).not.toBe(comparable(await load({})));
  });
});

test('the vars that were object schemas can be extended, and keep their defaults', () => {
  const { cluster, chrony, kubeadm, calico, certificates, verify } = clusterVars.shape;
  const own = { own: z.string().default('mine') };
  const extended = clusterVars.extend({
    cluster: cluster.extend({ ...own, endpoint: cluster.shape.endpoint.extend(own) }),
    chrony: chrony.extend(own),
    kubeadm: kubeadm.unwrap().extend(own).prefault({}),
    calico: calico.unwrap().extend(own).prefault({}),
    certificates: certificates.unwrap().extend(own).prefault({}),
    verify: verify.unwrap().extend(own).prefault({}),
  });
  const input = { versions: { kubernetes: '1.34.3' }, kubeadm: { taintControlPlanes: false } };
  const vars = extended.parse(input);
  const parts = [vars.cluster, vars.cluster.endpoint, vars.chrony, vars.kubeadm, vars.calico, vars.certificates];
  expect([...parts, vars.verify].map((part) => part.own)).toEqual(Array(7).fill('mine'));
  expect(vars).toMatchObject(clusterVars.parse(input));
  expect(hasExplicitTaint(vars.kubeadm)).toBe(true);
  expect(cluster.unwrap()).toBeInstanceOf(z.ZodObject);
});

test.each([
  ['', []],
  ['kernelModules: [overlay, br_netfilter, nf_conntrack]\n', ['overlay', 'br_netfilter', 'nf_conntrack']],
])('with %j, playbooks read three kernel modules, and site gives an etcd host %j', async (text, onEtcd) => {
  const { group } = clusterOf(await load({}, text));
  const { hosts } = group('etcd');
  expect(hosts.map(({ vars }) => vars.kernelModules)).toEqual([['overlay', 'br_netfilter', 'nf_conntrack']]);
  expect(hosts.map((host) => roleVars(group).sysctl(host).modules)).toEqual([onEtcd]);
});
