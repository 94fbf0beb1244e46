import { expect, test } from 'vitest';
import { z } from 'zod';
import { resolveEffects } from '../../../cluster/checks/effects.ts';
import { declaredEffects } from '../../../cluster/checks/index.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { loadFixture } from '../../support/inventory.ts';
import { checkLayers, type Layers, verdicts } from './verdicts.ts';

const effects = resolveEffects(declaredEffects);

/** Lists the dotted names of the vars. A var that its effect reads as a whole counts as one. */
function listVars(rule: z.core.JSONSchema._JSONSchema, name = ''): readonly string[] {
  if (typeof rule === 'boolean' || rule.properties === undefined || effects[name]?.read !== undefined) return [name];
  return Object.entries(rule.properties).flatMap(([key, child]) =>
    listVars(child, name === '' ? key : `${name}.${key}`),
  );
}

test('a feature says where each var of the schema has an effect', () => {
  const vars = listVars(z.toJSONSchema(clusterVars, { io: 'input', unrepresentable: 'any' }));
  expect(Object.keys(effects).toSorted()).toEqual(vars.toSorted());
  const isDeclared = (name: string): boolean => vars.some((path) => `${path}.`.startsWith(`${name}.`));
  expect(Object.keys(declaredEffects).filter((name) => !isDeclared(name))).toEqual([]);
});

const external = 'cluster: { etcd: external }';
const flag = (text: string): string => `kubeadm: { apiServerExtraArgs: { ${text} } }`;

test.each<[Layers, ...string[]]>([
  // Modes.
  [{ all: 'etcd: { quota: 8192, dataDir: /data/etcd }' }, 'note etcd.quota'],
  [{ all: 'etcd: { extraArgs: { log-level: warn } }' }, 'note etcd.extraArgs.log-level'],
  [{ all: 'versions: { etcd: 3.6.14 }' }, 'note versions.etcd'],
  [{ all: `${external}, etcd: { quota: 8192 }`, etcd: '' }],
  [
    { all: `${external}, kubeadm: { etcdImage: { imageRepository: r.test } }`, etcd: '' },
    'note kubeadm.etcdImage.imageRepository',
  ],
  [{ all: 'network: { plugin: none }, calico: { mtu: 1400, mode: Always }' }, 'note calico.mtu'],
  [{ all: 'calico: { variant: plain, typhaReplicas: 2 }' }, 'note calico.typhaReplicas'],
  [{ all: 'network: { manifest: { file: cilium.yaml } }' }, 'note network.manifest'],
  [{ all: 'firewalld: { extra: [9100/tcp] }' }],
  [{ all: 'firewall: unmanaged, firewalld: { extra: [9100/tcp] }' }, 'note firewalld.extra'],
  [{ all: 'firewalld: { extra: [9100/tcp] }', workers: 'firewall: rules' }],
  [{ all: 'buildkit: { namespace: builds }' }, 'note buildkit.namespace'],
  [{ all: 'nerdctl: { namespace: default }', workers: 'nerdctl: { enabled: false }' }],
  // Hosts that do not use the var.
  [{ workers: flag('profiling: "false"') }, 'note kubeadm.apiServerExtraArgs.profiling'],
  [{ all: flag('profiling: "false"'), wn02: flag('v: "4"') }, 'note kubeadm.apiServerExtraArgs.v'],
  [{ workers: 'kubeadm: { kubeProxy: { mode: ipvs } }' }, 'note kubeadm.kubeProxy.mode'],
  [{ workers: 'calico: { encapsulation: vxlan }' }, 'note calico.encapsulation'],
  [
    { wn01: 'keepalived: { priority: 50 }, kubeconfig: { users: [ops] }' },
    'note keepalived.priority',
    'note kubeconfig.users',
  ],
  [{ controlPlane: 'preflight: { workerMinimum: { cpus: 4 } }' }, 'note preflight.workerMinimum.cpus'],
  [{ all: external, etcd: 'kubeadm: { kubelet: { maxPods: 50 } }' }, 'note kubeadm.kubelet.maxPods'],
  [{ all: external, etcd: '', controlPlane: 'etcd: { dataDir: /data/etcd }' }, 'note etcd.dataDir'],
  [{ workers: 'status: { etcdLag: 5 }' }, 'note status.etcdLag'],
  [{ workers: 'sysctl: { net.netfilter.nf_conntrack_max: 999999 }' }, 'note sysctl.net.netfilter.nf_conntrack_max'],
  [{ controlPlane: `${flag('profiling: "false"')}, haproxy: { rise: 2 }, calico: { mtu: 1400 }` }],
  [{ workers: 'kubeadm: { kubelet: { maxPods: 200 } }', mn02: 'keepalived: { interface: eth1 }' }],
  // Cluster-wide vars that differ.
  [{ mn01: 'calico: { mtu: 1400 }' }, 'note calico.mtu'],
  [{ mn03: flag('v: "4"') }, 'note kubeadm.apiServerExtraArgs.v'],
  [{ mn02: 'etcd: { dataDir: /data/etcd }' }, 'error etcd.dataDir'],
  [{ all: 'keepalived: { authPass: one }', mn02: 'keepalived: { authPass: two }' }, 'error keepalived.authPass'],
  [{ all: 'keepalived: { authPass: one }', mn02: 'keepalived: { interval: 2 }' }],
  [{ workers: 'mirror: aliyun' }, 'note mirror'],
  [{ wn02: 'versions: { kubernetes: 1.34.11 }' }, 'note versions.kubernetes'],
])('%j', (layers, ...expected) => {
  expect(verdicts(layers)).toEqual(expected);
});

test('a difference in a secret does not show its values', () => {
  const problems = checkLayers({ all: 'keepalived: { authPass: alpha }', mn02: 'keepalived: { authPass: omega }' });
  expect(problems).toMatchObject([{ host: 'mn02' }]);
  expect(JSON.stringify(problems)).not.toMatch(/alpha|omega/);
});

test('the note names the line and the hosts on which a var has no effect', async () => {
  const { notes } = await loadFixture({ files: { 'workers.yaml': 'haproxy:\n  rise: 3\n' } });
  expect(notes).toEqual([expect.stringMatching(/workers\.yaml:2:3 {2}haproxy\.rise: .*\(wn01, wn02\)/)]);
});

test('the node mask of control-plane.yaml counts, whichever host is first', async () => {
  const files = { 'control-plane.yaml': "kubeadm: { controllerManagerExtraArgs: { node-cidr-mask-size: '17' } }" };
  const groups = { controlPlane: ['wn02'], workers: ['mn01', 'mn02', 'mn03', 'wn01'] };
  await expect(loadFixture({ files, groups })).rejects.toThrow('room for 2 nodes');
});
