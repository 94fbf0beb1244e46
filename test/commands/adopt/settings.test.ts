import { X509Certificate } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { adoptionGuard } from '../../../commands/adopt/guard.ts';
import { parseEnvironment } from '../../../commands/adopt/read/runtime-unit.ts';
import { validateRegistries } from '../../../kube/containerd/registries.ts';
import { caPem } from '../../support/kubernetes-hosts.ts';
import { discoverStub, type StubCluster, stubCluster, stubKubespray } from './stub-cluster.ts';

type StubHost = StubCluster['worker'];

const unitPath = '/etc/systemd/system/containerd.service';
const kubeletConfig = '/var/lib/kubelet/config.yaml';

/** Discovers a cluster in which both hosts have the same edit. */
async function discover(edit: (host: StubHost, cluster: StubCluster) => unknown, cluster = stubCluster()) {
  for (const host of [cluster.cp, cluster.worker]) edit(host, cluster);
  const found = await discoverStub(cluster);
  const shared = [...found.vars].filter(([path]) => path.startsWith('group_vars'));
  return {
    ...found,
    cp: found.inventory.hosts[0]?.vars,
    worker: found.inventory.hosts[1]?.vars,
    shared: JSON.stringify(shared),
    said: found.notes.join('\n'),
  };
}

const withUnit =
  (text: string, dropIn?: string) =>
  ({ files, survey }: StubHost) => {
    survey['runtimeUnit'] = unitPath;
    files[unitPath] = `[Service]\n${text}\n`;
    if (dropIn === undefined) return;
    survey['runtimeDropIns'] = `${unitPath}.d/own.conf`;
    files[`${unitPath}.d/own.conf`] = `[Service]\n${dropIn}\n`;
  };

describe("containerd's unit", () => {
  it.each<[unit: string, dropIn: string | undefined, expected: object]>([
    ['LimitNPROC=infinity\nLimitNOFILE=1048576\nLimitMEMLOCK=infinity', undefined, { limits: { MEMLOCK: 'infinity' } }],
    ['LimitNOFILE=200000\nLimitCORE=0', undefined, { openFiles: 200_000, limits: { CORE: 0 } }],
    ['LimitNOFILE=infinity', undefined, { limits: { NOFILE: 'infinity' } }],
    ['LimitMEMLOCK=64M\nSlice=a.slice', 'LimitMEMLOCK=1G:2G\nSlice=', { limits: { MEMLOCK: '1G:2G' } }],
    [
      'Slice=kube.slice\nEnvironment=A=1',
      'Environment="B=x y"',
      { slice: 'kube.slice', environment: { A: '1', B: 'x y' } },
    ],
  ])('reads %j with the drop-in %j', async (unit, dropIn, expected) => {
    const { vars, inventory } = await discover(withUnit(unit, dropIn));
    expect(vars.get('group_vars/all.yaml')).toHaveProperty('containerd', expected);
    expect(inventory.notes).toEqual([]);
  });

  it('names the variables that may be secret, without their values', async () => {
    const variables = 'HTTP_PROXY=http://me:hunter2@proxy:3128 ALL_PROXY=me:hunter2@proxy API_TOKEN=hunter2 HOST=%H';
    const { text, worker, said } = await discover(withUnit(`Environment=${variables}`));
    expect(text).not.toContain('hunter2');
    expect(worker?.containerd.environment).toBeUndefined();
    expect(said).toMatch(/HTTP_PROXY.*ALL_PROXY.*API_TOKEN.*HOST of containerd/s);
  });

  it.each([
    [['A=1 B=2', 'A=3'], { A: '3', B: '2' }],
    [['A=1', '', 'B='], { B: '' }],
    [[`A="x y" 'B=it"s' C=5%%`], { A: 'x y', B: 'it"s', C: '5%' }],
    [['A=x\\ny'], { A: undefined }],
  ])('parses the environment %j', (lines, expected) => {
    expect(Object.fromEntries(parseEnvironment(lines))).toStrictEqual(expected);
  });

  it("keeps Kubespray's reserved cgroup without a warning", async () => {
    const { worker, inventory, obstacles } = await discover((host) => {
      withUnit('Slice=kube.slice')(host);
      host.files['/etc/systemd/system/kubelet.service'] =
        '[Service]\nExecStartPre=/bin/mkdir -p /sys/fs/cgroup/cpuset/kube.slice\n';
      host.files['/etc/kubernetes/kubelet-config.yaml'] +=
        '\nenforceNodeAllocatable: [pods, kube-reserved]\nkubeReservedCgroup: /kube.slice';
    }, stubKubespray());
    expect(worker).toMatchObject({
      containerd: { slice: 'kube.slice' },
      kubeadm: { kubelet: { kubeReservedCgroup: '/kube.slice' } },
    });
    expect([...inventory.notes, ...obstacles].join()).not.toMatch(/slice|cgroup/i);
  });
});

it('reads the resources and the environment of a control-plane pod', async () => {
  const env = [
    { name: 'GOMEMLIMIT', value: '900MiB' },
    { name: 'AWS_SECRET_ACCESS_KEY', value: 'hunter2' },
  ];
  const { cp, text, inventory } = await discover((_, { setPod }) =>
    setPod('kube-apiserver', [], undefined, { resources: { requests: { memory: '1Gi' } }, env }),
  );
  expect(cp?.kubeadm.pods).toEqual({
    apiServer: { resources: { requests: { memory: '1Gi' } }, env: { GOMEMLIMIT: '900MiB' } },
  });
  expect(text).not.toContain('hunter2');
  expect(inventory.notes).toEqual([]);
});

it.each([
  [{ requests: { cpu: '0.1', memory: '70Mi' }, limits: { memory: '170Mi' } }, undefined],
  [{ requests: { cpu: '100m', memory: '70Mi' }, limits: { memory: '300Mi' } }, { limits: { memory: '300Mi' } }],
  [{ requests: { cpu: '100m', memory: '1Gi' } }, { requests: { memory: '1Gi' }, limits: { memory: null } }],
])("reads CoreDNS's resources %j", async (resources, expected) => {
  const cluster = stubCluster();
  const { outputs } = cluster;
  const api = outputs['adopt-api'];
  if (typeof api !== 'function') throw new Error('the stub has no function for adopt-api');
  Object.assign(outputs, {
    'adopt-api': (host: string, script: string) => ({
      ...Object(api(host, script)),
      dnsResources: JSON.stringify(resources),
    }),
  });
  expect((await discover(() => {}, cluster)).cp?.coredns?.resources).toEqual(expected);
});

it("reads the lifetime of etcd's certificates", async () => {
  const { validFrom, validTo } = new X509Certificate(caPem);
  const days = Math.round((Date.parse(validTo) - Date.parse(validFrom)) / 86_400_000);
  const cluster = stubKubespray();
  cluster.cp.files['/etc/etcd.env'] += '\nETCD_CERT_FILE=/etc/ssl/etcd/ssl/member-cp.pem';
  cluster.cp.files['/etc/ssl/etcd/ssl/member-cp.pem'] = caPem;
  expect(days).toBeGreaterThan(365);
  expect((await discover(() => {}, cluster)).cp?.etcd.certificateDays).toBe(days);
});

it('keeps an address of the cluster DNS that only the ConfigMap would preserve', async () => {
  const { vars, inventory } = await discover(() => {});
  expect(vars.get('group_vars/all.yaml')).toHaveProperty('kubeadm.kubelet.clusterDNS', ['10.96.0.3']);
  expect(inventory.notes).toEqual([]);
});

it('omits the values that konverge sets anyway, so that validation has nothing to say', async () => {
  const { text, inventory } = await discover(({ survey, files }) => {
    survey['kubeletArgs'] += '\n--root-dir=/var/lib/kubelet\n--cluster-domain=cluster.local\n--cluster-dns=10.96.0.10';
    files[kubeletConfig] = 'clusterDNS: [10.96.0.10]\nclusterDomain: cluster.local';
  });
  expect(text).not.toMatch(/root-dir|cluster-?(?:domain|dns)/i);
  expect(inventory.notes).toEqual([]);
});

it.each([
  ['server = "https://docker.io"\n[host."https://registry-1.docker.io"]', ['https://registry-1.docker.io']],
  ['server = "http://docker.io/"\n[host."https://m.example"]', ['https://m.example']],
  ['[host."https://m.example"]\n[host."https://m.example/a b"]', undefined],
])('writes only a registry that the role accepts: %j', async (toml, mirrors) => {
  const { worker } = await discover(({ files }) => (files['/etc/containerd/certs.d/docker.io/hosts.toml'] = toml));
  expect(worker?.containerd.registries['docker.io']?.mirrors).toEqual(mirrors);
  expect(worker && validateRegistries(worker.containerd)).toEqual([]);
});

it.each([
  ['v1.34.1', []],
  ['v1.34.9', []],
  ['v1.33.4', [expect.stringContaining('the kubelet is v1.33.4')]],
])('compares the minor version of the kubelet %s', async (version, expected) => {
  const { obstacles } = await discover(({ node }) => (node.status.nodeInfo.kubeletVersion = version));
  expect(obstacles).toEqual(expected);
});

it.each([
  ['firewalld', 'unmanaged', false],
  ['firewalld', 'rules', false],
  ['firewalld', 'off', true],
  ['ufw', 'unmanaged', false],
  ['ufw', 'rules', true],
])('an active %s with firewall: %s is refused: %s', async (active, firewall, isRefused) => {
  const cluster = stubCluster();
  const { worker, obstacles } = await discover(({ survey }) => (survey['firewall'] = active), cluster);
  expect([worker?.firewall, obstacles]).toEqual(['unmanaged', []]);
  const { hosts } = (await discoverStub(cluster, { firewall })).inventory;
  const problems = await adoptionGuard([]).check({ hosts, read: cluster.read });
  expect(problems.some(({ message }) => message.includes('the vars do not keep it'))).toBe(isRefused);
});

describe('a new node', () => {
  const cri = '[plugins."io.containerd.cri.v1.runtime".containerd';
  const config = (toml: string) => (host: StubHost) => (host.files['/etc/containerd/config.toml'] += toml);

  it.each<[needs: string, edit: (host: StubHost) => unknown]>([
    ['nvidia', config(`${cri}]\ndefault_runtime_name = "nvidia"\n${cri}.runtimes.nvidia]\nruntime_type = "a"`)],
    ['kata', config(`${cri}.runtimes.kata]\nruntime_type = "io.containerd.kata.v2"`)],
    ['stargz', config(`[proxy_plugins.stargz]\ntype = "snapshot"\naddress = "/run/stargz.sock"`)],
    ['/usr/bin/crun', config(`${cri}.runtimes.runc.options]\nBinaryName = "/usr/bin/crun"`)],
    ['/etc/ecr.yaml', ({ survey }) => (survey['kubeletArgs'] += '\n--image-credential-provider-config=/etc/ecr.yaml')],
    ['/etc/own-resolv.conf', ({ files }) => (files[kubeletConfig] += 'resolvConf: /etc/own-resolv.conf')],
  ])('does not inherit a setting that needs %s', async (needs, edit) => {
    const { shared, worker, said } = await discover((host) => [config('oom_score = -5\n')(host), edit(host)]);
    expect(shared).not.toContain(needs);
    expect(shared).toContain('oom_score');
    expect(JSON.stringify(worker)).toContain(needs);
    expect(worker?.containerd.extra).toContain('oom_score');
    expect(said).toMatch(new RegExp(`is in host_vars, because it needs .*${needs}`));
  });

  it('inherits the paths that the programs create', async () => {
    const { shared, said } = await discover((host) => {
      config('state = "/run/own"')(host);
      host.survey['kubeletArgs'] += '\n--runtime-cgroups=/system.slice/containerd.service\n--volume-plugin-dir=/opt/v';
    });
    for (const path of ['/run/own', '/system.slice/containerd.service', '/opt/v']) expect(shared).toContain(path);
    expect(said).not.toContain('host_vars');
  });

  it('has no static pods if the workers have none', async () => {
    const { vars, obstacles } = await discover(({ files, name }) => {
      if (name === 'worker') files[kubeletConfig] += 'staticPodPath: ""';
    });
    expect(vars.get('group_vars/workers.yaml')).toHaveProperty('kubeadm.kubelet.staticPodPath', '');
    expect(obstacles).toEqual([]);
  });

  it("does not inherit the address of another node's kubelet", async () => {
    const { shared, worker, obstacles } = await discover(
      ({ files, address }) => (files[kubeletConfig] += `address: ${address}`),
    );
    expect(worker?.kubeadm.kubelet['address']).toBe('10.0.0.2');
    expect([shared.includes('"address"'), obstacles]).toEqual([false, []]);
  });

  it.each([
    ['nameserver 10.96.0.3\nnameserver 192.0.2.53', '10.96.0.3'],
    ['nameserver 127.0.0.53\nDNS=169.254.25.10', '169.254.25.10'],
    ['nameserver 169.254.169.254', undefined],
  ])('is said to lack the name servers of %j', async (servers, expected) => {
    const { said } = await discover(({ survey }) => (survey['nameServers'] = servers), stubKubespray());
    expect(/resolves the names of Services through (\S+),/.exec(said)?.[1]).toBe(expected);
  });
});
