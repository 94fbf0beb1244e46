import { describe, expect, test } from 'vitest';
import type { z } from 'zod';
import { fakeFacts, fakeHosts, host } from '../../../entries/testing.ts';
import { calicoPorts } from '../../../kube/calico/network.ts';
import { parseReport } from '../../../kube/host/report.ts';
import { requiredPorts } from '../../../kube/ports.ts';
import { asKonvergeError, type Facts, sh } from '../../../lib/index.ts';
import { preflight } from '../../../roles/preflight/index.ts';
import { kernelOptions } from '../../../roles/preflight/kernel.ts';
import { type preflightVars } from '../../../roles/preflight/vars.ts';
import { answerByName } from '../../support/named-probes.ts';
import { workerRoles } from '../../support/node-roles.ts';
import { runOn, type Shell, shells } from '../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../support/sandbox.ts';

type Vars = Partial<z.input<typeof preflightVars>>;
type Requirements = NonNullable<Vars['requirements']>;

const network = calicoPorts({ encapsulation: 'vxlan', variant: 'typha' });
const ports = [...requiredPorts({ ...workerRoles, controlPlane: true, etcd: true, network })];
const standard: Requirements = {
  containerd: '2.3.4',
  calico: '3.32.1',
  etcdDataDir: '/var/lib/etcd',
  stackedEtcd: true,
  conflictingPackages: ['runc'],
};

interface Scenario extends Omit<Vars, 'requirements'> {
  readonly with?: Requirements;
  readonly facts?: Partial<Facts>;
}

/** Runs the role and returns the text of its problems. `probe` returns the output of the role's probe script. */
async function check(probe: (script: string) => string, { with: requirements, facts = {}, ...vars }: Scenario = {}) {
  const subnets = { podSubnet: '10.244.0.0/16', serviceSubnet: '10.96.0.0/16' };
  const base = { ...subnets, controlPlane: true, version: '1.36.4', ports };
  const step = preflight({ ...base, ...vars, requirements: { ...standard, ...requirements } });
  const hosts = [host('mn01', '10.0.0.11')];
  const result = fakeHosts({
    hosts,
    answer: answerByName({ preflight: (_, script) => probe(script) }),
    facts: () => facts,
  });
  const error = await result.run(step, 'mn01').then(() => undefined, asKonvergeError);
  if (error !== undefined && error.code !== 'Refused') throw error;
  return { problems: error?.details.said ?? error?.message ?? '', notes: result.notes };
}

const listen = (port: number, name: string, protocol = 'tcp'): string =>
  `listen ${protocol} LISTEN 0 1 *:${port} *:* ${name === '' ? '' : `users:(("${name}",pid=1,fd=3))`}`;
const options = (...without: readonly string[]): string =>
  kernelOptions.flatMap((name) => (without.includes(name) ? [] : [`option ${name}`])).join('\n');
const cgroup1 = 'cgroup1 cpu cpuacct cpuset devices freezer memory pids';
const unverified = { ignorePreflightErrors: ['SystemVerification'] };
const oldCpu = 'cpu fpu sse2 pni cx16';
const etcdOnly: Scenario = { node: false, controlPlane: false, with: { stackedEtcd: false } };
const el10 = { facts: { kernel: '6.12.0-55.el10.x86_64' } };
const reserving = (cpuList: string, cpus = 0, memory = 0) => ({ with: { reserved: { cpuList, cpus, memory } } });
const rules = { with: { publicPorts: [] } };

describe('a new host', () => {
  test.each<[string, Scenario, string]>([
    [cgroup1, {}, 'cgroup v1, which the kubelet'],
    [cgroup1, { with: unverified }, 'cgroup v1, which the kubelet'],
    [cgroup1, { with: { failCgroupV1: false } }, 'cgroup v1, which kubeadm'],
    [cgroup1, { version: '1.33.4', with: { failCgroupV1: true } }, 'cgroup v1'],
    ['cgroup2 cpu cpuset io pids', { with: unverified }, 'missing: memory'],
    ['cgroup2 cpu memory', {}, 'missing: cpuset, pids'],
    ['', { facts: { kernel: '4.18.0-553.el8.x86_64' } }, 'needs 4.19'],
    ['cgroup2 cpu cpuset memory pids', { facts: { kernel: '4.19.0' } }, 'needs 5.2'],
    ['', { facts: { kernel: '5.10.0-28-amd64' }, with: { kubeProxyMode: 'nftables' } }, 'needs kernel 5.13'],
    [options('CGROUP_BPF', 'MEMCG'), {}, 'CONFIG_MEMCG, CONFIG_CGROUP_BPF'],
    ['config absent', {}, 'cannot verify kernel'],
    ['kmsg absent', {}, '/dev/kmsg'],
    ['no-module br_netfilter', {}, 'modules br_netfilter'],
    ['blocked-module /etc/modprobe.d/cis.conf:install overlay /bin/false', {}, 'cis.conf'],
    [oldCpu, {}, 'lacks lahf_lm, popcnt, sse4_1, sse4_2, ssse3'],
    ['glibc 2.31', {}, 'needs glibc 2.34'],
    ['mount /opt/cni/bin ext4 rw,noexec /opt', {}, '/opt is mounted with noexec'],
    ['mount /var/lib/dpkg ext4 rw,noexec /var', {}, 'run from /var/lib/dpkg'],
    ['mount /usr/local/bin ext4 ro /usr', etcdOnly, '/usr is mounted with ro'],
    ['mount /data/c nfs4 rw /data', { with: { containerdRoot: '/data/c' } }, '/data/c is on nfs4'],
    ['mount /var/lib/containerd zfs rw /\nzfs 2.1.11-1', {}, 'zfs 2.1.11-1'],
    ['mount /var/lib/containerd xfs rw /\nno-ftype /var/lib/containerd', {}, 'without ftype=1'],
    ['free /opt/cni/bin /dev/a 1 1 10240 1% /opt', {}, '/opt/cni/bin has 10 MiB free, but needs 256'],
    ['etcd-entry lost+found\netcd-entry backup.db', {}, 'it contains backup.db'],
    ['no-route 10.96.0.1', {}, 'no route for the service subnet'],
    ['resolv-conf /etc/resolv.conf', {}, 'has no name server'],
    ['resolv-conf /etc/resolv.conf\npod-dns 127.0.0.1\npod-dns ::1', {}, 'only the local name server'],
    ['resolv-conf /run/r\npod-dns 10.96.0.2\ndns 127.0.0.53', {}, 'contains the name server 10.96.0.2'],
    ['localhost unknown', {}, 'localhost does not resolve'],
    ['leftover /usr/local/bin/kubelet', {}, '/usr/local/bin/kubelet'],
    ['package apt\npackage runc\t1.1\tinstalled\tinstall\npackage # dnf.conf', {}, 'installed: runc 1.1'],
    [listen(2379, 'etcd'), {}, 'etcd, which konverge did not install'],
    [listen(2380, 'etcd'), etcdOnly, 'port 2380'],
    [`own kubeadm\n${listen(8443, 'haproxy')}`, {}, 'haproxy, which konverge did not install'],
    [listen(10_250, ''), {}, 'an unknown process'],
    [listen(4789, 'vxland', 'udp'), {}, 'port 4789 is in use by vxland'],
    ['no-module br_netfilter\nextra-modules 6.12.0-99.el10', el10, 'no repository has kernel-modules-extra'],
    ['online-cpus 0-1', reserving('0-7'), 'the host has the CPUs 0-1'],
    ['online-cpus 0,2', reserving('', 2.5), 'take 2.5 CPUs, but the host has 2'],
    ['online-cpus 0-1', reserving('', 0, 2 ** 20), 'take 1048576 MiB'],
    ['ufw active', rules, 'ufw is active'],
    [`firewalld absent\n${listen(2222, 'sshd')}`, rules, 'port 2222 instead of 22'],
  ])('is refused for %j with %j', async (lines, scenario, expected) => {
    expect((await check(() => `new yes\n${lines}\n`, scenario)).problems).toContain(expected);
  });

  test.each<[string, Scenario]>([
    [cgroup1, { version: '1.34.3' }],
    [cgroup1, { with: { ...unverified, failCgroupV1: false } }],
    [`${cgroup1}\n${oldCpu}\nresolv-conf /etc/resolv.conf`, etcdOnly],
    ['config absent\ncgroup2 memory', { with: { ignorePreflightErrors: ['all'] } }],
    ['', { version: '1.31.4', facts: { kernel: '4.18.0' } }],
    ['', { facts: { kernel: '5.14.0-427.el9.x86_64' }, with: { kubeProxyMode: 'nftables' } }],
    [options('NETFILTER_XT_TARGET_REDIRECT', 'CGROUP_FREEZER'), {}],
    ['no-module br_netfilter', { facts: { kernel: '6.12.0-55.el10_0.x86_64' } }],
    [`${oldCpu}\nglibc 2.31`, { with: { calico: '3.30.7', containerd: '2.0.11' } }],
    [oldCpu, { with: { calico: undefined } }],
    ['mount /var/lib/containerd ext4 rw,noexec,errors=remount-ro /var/lib/containerd', {}],
    ['mount /var/lib/containerd zfs rw /\nzfs 2.2.2-0ubuntu9', {}],
    ['mount /var/lib/containerd overlay rw /', { with: { overlayfs: false } }],
    ['etcd-entry lost+found\nfree /var/lib/etcd /dev/b 1 1 2000000 1% /var/lib/etcd', {}],
    ['etcd-entry notes', { with: { ignorePreflightErrors: ['DirAvailable--var-lib-etcd'] } }],
    ['no-route 10.96.0.1', { with: { kubeProxyMode: 'ipvs' } }],
    ['resolv-conf /etc/resolv.conf\npod-dns 127.0.0.1\npod-dns 10.0.0.1', {}],
    ['package apt\npackage # dnf.conf', {}],
    [`own kubeadm\n${listen(2379, 'etcd')}\n${listen(9099, 'calico')}`, {}],
    [`own etcd\nown haproxy\n${listen(2379, 'etcd')}\n${listen(8443, 'haproxy')}`, {}],
    [listen(4789, '', 'udp'), {}],
    ['no-module br_netfilter\nextra-modules 6.12.0-55.el10\nextra-modules 6.12.0-99.el10', el10],
    ['online-cpus 0-63', reserving('0,32-33', 100, 512)],
    [`firewalld absent\n${listen(2222, 'sshd')}`, { with: { publicPorts: ['2222/tcp'] } }],
  ])('is accepted for %j with %j', async (lines, scenario) => {
    expect((await check(() => `new yes\n${lines}\n`, scenario)).problems).toBe('');
  });

  test('only gets a note for a check in `ignore`', async () => {
    const result = await check(() => `new yes\n${oldCpu}\n`, { ignore: ['platform'] });
    expect(result).toEqual({ problems: '', notes: [expect.stringContaining('x86-64-v2')] });
  });
});

test("haproxy may have the API server's port only if they already share it", async () => {
  const haproxy = `${listen(6443, 'haproxy')}\n`;
  expect((await check(() => `${haproxy}${listen(6443, 'kube-apiserver')}\n`)).problems).toBe('');
  expect((await check(() => haproxy)).problems).toContain('6443 is in use by haproxy');
});

test('parseReport reads keyed lines and sections', () => {
  const report = parseReport('a 1\nbegin b\na 2\nbegin c\nend\nodd\na 3 4\n');
  expect([report('a'), report('b'), report('c')]).toEqual([['1', '3 4'], ['a 2', 'begin c'], []]);
});

/** Runs the role with its real probe. */
async function checkSandbox(shell: Shell, box: Sandbox, scenario: Scenario): Promise<string> {
  let script = '';
  await check((text) => {
    script ||= text;
    return '';
  }, scenario);
  const { code, stdout, stderr } = await runOn(shell, sh`eval ${script}`, box.environment);
  expect([code, stderr.toString()]).toEqual([0, '']);
  return (await check(() => stdout.toString(), scenario)).problems;
}

test.each(shells)('the probe finds the faults of a real host in %s, but not once it has joined', async (shell) => {
  const box = await sandbox({ layers: ['/usr/local'] });
  await box.put('/etc/pods.conf', 'search lan\nnameserver 127.0.0.1 # dnsmasq\n');
  await box.put('/usr/local/bin/kubeadm', '');
  await box.put('/var/lib/etcd-test/old.db', '');
  await box.stub('ip', '[ "$3" != get ]');
  await box.stub('ss', `echo '${listen(2379, 'etcd').slice('listen '.length)}'`);
  await runOn(
    'dash',
    sh`rm -rf /etc/kubernetes /var/lib/kubelet; mount -t tmpfs -o noexec,ro none /opt`,
    box.environment,
  );
  const requirements = { resolvConf: '/etc/pods.conf', etcdDataDir: '/var/lib/etcd-test', publicPorts: [] };
  const minimum = { disk: 2 ** 40 };
  const scenario = { minimum, with: { ...requirements, modules: ['no_such_module'], conflictingPackages: ['dpkg'] } };
  const problems = await checkSandbox(shell, box, scenario);
  for (const expected of [
    '/opt is mounted with noexec',
    '/opt is mounted with ro',
    '/etc/pods.conf has only the local name server 127.0.0.1,',
    'left /usr/local/bin/kubeadm',
    'contains old.db',
    '/var/lib/kubelet has ',
    'no route for the service subnet',
    'modules no_such_module',
    'installed: dpkg',
    'etcd, which konverge did not install',
  ])
    expect(problems).toContain(expected);
  await box.put('/etc/kubernetes/kubelet.conf', '');
  await box.put('/etc/resolv.conf', '');
  expect(await checkSandbox(shell, box, { ...scenario, version: undefined })).toBe('');
});

test('both BIRD processes of a dual-stack Calico belong to a joined node, and neither to a new host', async () => {
  const bgp = { ports: [...calicoPorts({ encapsulation: 'ipip', variant: 'plain' })] };
  const birds = `${listen(179, 'bird')}\n${listen(179, 'bird6')}\n`;
  expect((await check(() => birds, bgp)).problems).toBe('');
  expect((await check(() => `new yes\n${birds}`, bgp)).problems).toContain('port 179 is in use by bird, bird6');
});

const ubuntu = (kernel: string) => ({
  facts: { kernel, os: { ...fakeFacts(host('a', '10.0.0.1'), 'debian').os, id: 'ubuntu', major: 26 } },
});

test.each<[string, Scenario, string[]]>([
  ['fapolicyd yes', {}, ['fapolicyd is active']],
  ['apparmor yes', ubuntu('7.0.0-14-generic'), ['AppArmor']],
  ['apparmor yes', { ...ubuntu('7.0.0-14-generic'), with: { containerd: '2.3.9' } }, []],
  ['apparmor yes\ninstalled-containerd 2.0.15', ubuntu('7.0.0-14-generic'), []],
  [
    'apparmor yes\ninstalled-containerd 2.2.7',
    { ...ubuntu('7.0.0-14-generic'), with: { containerd: '2.3.9' } },
    ['AppArmor'],
  ],
  ['apparmor yes', ubuntu('6.8.0-50-generic'), []],
  ['iptables -P INPUT DROP', {}, ['does not manage']],
])('%j is at most a note (%#)', async (line, scenario, notes) => {
  expect(await check(() => `${line}\n`, scenario)).toEqual({
    problems: '',
    notes: notes.map((text) => expect.stringContaining(text)),
  });
});
