import { assert, expect, test } from 'vitest';
import { checkCluster } from '../../../cluster/checks/index.ts';
import { buildCalicoVars } from '../../../cluster/features/network/plugins/calico.ts';
import { roleVars } from '../../../cluster/role-vars.ts';
import { capTyphaReplicas } from '../../../kube/calico/network.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { site } from '../../../playbooks/site.ts';
import { baseVars, fiveHosts, loadFixture, loadProblems } from '../../support/inventory.ts';

const minimal = baseVars.slice(0, baseVars.indexOf('sysctl:'));
const modules = ['overlay', 'br_netfilter', 'nf_conntrack'];
const forwarding = { 'net.ipv4.ip_forward': 1, 'net.bridge.bridge-nf-call-iptables': 1 };
const protect = 'kubeadm: { kubelet: { protectKernelDefaults: true } }\n';

/** Returns the modules, sysctls and packages of a host. wn01 is a worker, and wn02 only runs an external etcd. */
async function derived(more: string, { name = 'wn01', files = {} } = {}) {
  const groups = { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01'], etcd: ['wn02'] };
  const all = minimal.replace('cluster:\n', 'cluster:\n  etcd: external\n') + more;
  const loaded = await loadFixture({ files: { 'all.yaml': all, ...files }, groups });
  const vars = roleVars(createCluster(loaded, ['etcd']).group);
  const host = loaded.hosts.find((candidate) => candidate.name === name);
  assert(host);
  const { networkManager: _, keepForeignRoutes: _routes, undoDropped: _undo, ...kernel } = vars.sysctl(host);
  return { ...kernel, packages: vars.packageRepos(host).extra };
}

test('a node forwards packets without any sysctl in the vars', async () => {
  expect(await derived('')).toEqual({ modules, settings: forwarding, packages: [] });
});

test('a host that is not a node gets only the operator’s lists', async () => {
  const more = 'sysctl: { vm.swappiness: 1 }\nkubeadm: { kubeProxy: { mode: ipvs } }\n';
  expect(await derived(more, { name: 'wn02' })).toEqual({
    modules: [],
    settings: { 'vm.swappiness': 1 },
    packages: [],
  });
});

test('the operator’s lists add to the requirements, and another spelling is not repeated', async () => {
  expect(await derived('kernelModules: [dm_crypt, br-netfilter]\nsysctl: { net/ipv4/ip_forward: 1 }\n')).toEqual({
    modules: ['dm_crypt', 'br-netfilter', 'overlay', 'nf_conntrack'],
    settings: { 'net/ipv4/ip_forward': 1, 'net.bridge.bridge-nf-call-iptables': 1 },
    packages: [],
  });
});

test.each([
  ['{ mode: ipvs }', ['ip_vs', 'ip_vs_rr'], ['ipvsadm']],
  ['{ mode: ipvs, ipvs: { scheduler: wlc } }', ['ip_vs', 'ip_vs_wlc'], ['ipvsadm']],
  ['{ mode: iptables, ipvs: { scheduler: wlc } }', [], []],
])('kube-proxy %s on the control plane applies to workers', async (kubeProxy, more, packages) => {
  const files = { 'control-plane.yaml': `kubeadm: { kubeProxy: ${kubeProxy} }\n` };
  expect(await derived('', { files })).toEqual({ modules: [...modules, ...more], settings: forwarding, packages });
});

test('protectKernelDefaults adds the six sysctls that the kubelet checks', async () => {
  expect((await derived(protect)).settings).toEqual({
    ...forwarding,
    'vm.overcommit_memory': 1,
    'vm.panic_on_oom': 0,
    'kernel.panic': 10,
    'kernel.panic_on_oops': 1,
    'kernel.keys.root_maxkeys': 1_000_000,
    'kernel.keys.root_maxbytes': 25_000_000,
  });
});

test('a sysctl that the kubelet rejects is refused, and one that it overwrites gets a note', async () => {
  const text = `${minimal}sysctl: { kernel.panic: 0 }\n`;
  const [problem] = await loadProblems({ files: { 'all.yaml': text + protect } });
  expect(problem).toContain(
    'sysctl.kernel.panic: must be 10, or the kubelet does not start with protectKernelDefaults',
  );
  const { hosts } = await loadFixture({ files: { 'all.yaml': text } });
  expect(checkCluster(hosts)).toContainEqual(
    expect.objectContaining({ severity: 'note', message: 'the kubelet sets it to 10 each time it starts' }),
  );
});

const reserved = 'net.ipv4.ip_local_reserved_ports';
const wide = 'net/ipv4/ip_local_port_range: 15000 65000';
test.each([
  [`sysctl: { ${wide} }`, '30000-32767'],
  [`sysctl: { ${wide}, ${reserved}: 20000 }`, '20000,30000-32767'],
  [`sysctl: { ${wide}, ${reserved}: 30000-32767 }`, '30000-32767'],
  ['kubeadm: { apiServerExtraArgs: { service-node-port-range: 20000-40000 } }', '20000-40000'],
])('NodePorts are reserved with %s', async (more, ports) => {
  expect((await derived(`${more}\n`)).settings[reserved]).toBe(ports);
});

test.each([
  [[], 1],
  [['wn01'], 2],
  [['wn01', 'wn02'], 3],
])('the defaults fit one control-plane node with the workers %j', async (workers, replicas) => {
  const hosts = Object.fromEntries(Object.entries(fiveHosts).filter(([name]) => ['mn01', ...workers].includes(name)));
  const loaded = await loadFixture({
    files: { 'all.yaml': minimal },
    hosts,
    groups: { controlPlane: ['mn01'], workers },
  });
  for (const play of site.build(createCluster(loaded, ['etcd'])))
    for (const step of play.steps)
      for (const host of play.hosts.filter((candidate) => step.isFor(candidate))) step.prepare(host, loaded.hosts);
  const withEtcd = [...loaded.hosts, { groups: ['etcd'] }];
  for (const host of loaded.hosts) expect(capTyphaReplicas(buildCalicoVars(host), withEtcd)).toBe(replicas);
  const pending = checkCluster(loaded.hosts).filter(({ message }) => message.includes('will stay Pending'));
  expect(pending).toEqual([]);
});
