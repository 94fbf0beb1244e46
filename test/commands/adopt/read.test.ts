import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { discoverCluster } from '../../../commands/adopt/discover.ts';
import { adoptionGuard } from '../../../commands/adopt/guard.ts';
import { convertEncryption } from '../../../commands/adopt/read/control-plane.ts';
import { parseFlags } from '../../../commands/adopt/read/survey.ts';
import { resolveMirror } from '../../../kube/downloads/mirrors.ts';
import { generateKey, listKeyNames, parseConfig } from '../../../kube/encryption/config.ts';
import { adoptMarker } from '../../../kube/paths.ts';
import { reveal, secret } from '../../../lib/index.ts';
import { discoverStub, encryptionConfig, key, type StubCluster, stubCluster, stubKubespray } from './stub-cluster.ts';

const varsOf = async (cluster: StubCluster, index = 0) => (await discoverStub(cluster)).inventory.hosts[index]?.vars;

/** Returns what the guard says if the hosts are edited after the discovery, or the vars. */
async function refusals(
  edit: (cluster: StubCluster) => unknown,
  vars = {},
  accepted: string[] = [],
  cluster = stubCluster(),
) {
  const { hosts } = (await discoverStub(cluster, vars)).inventory;
  edit(cluster);
  return (await adoptionGuard(accepted).check({ hosts, read: cluster.read })).map(
    ({ host, message, fix }) => `${host}: ${message}; ${fix}`,
  );
}

const noEdit = () => {};

describe('discovery', () => {
  it.each([
    ['', '', { port: 6444 }],
    ['10.0.0.1:6443', '', { port: 6444 }],
    ['k8s-cp:6443', '10.0.0.1 k8s-cp', { port: 6444 }],
    ['10.0.0.9:8443', '', { host: '10.0.0.9', port: 8443 }],
    ['api.example.com', '', { host: 'api.example.com', port: 6443 }],
    ['lb.internal:443', '10.0.0.9 lb.internal', { host: '10.0.0.9', name: 'lb.internal', port: 443 }],
  ])('reads the endpoint "%s", and adopt accepts the result', async (endpoint, hosts, expected) => {
    const cluster = stubCluster();
    cluster.stored.controlPlaneEndpoint = endpoint;
    cluster.cp.files['/etc/hosts'] = hosts;
    expect((await varsOf(cluster))?.cluster.endpoint).toEqual({ vip: '', ...expected });
    expect(await refusals(noEdit, {}, [], cluster)).toEqual([]);
  });

  it.each([
    ['m.test', 'm.test/coredns', 'upstream', undefined],
    ['m.test', 'dns.test', undefined, 'dns.test'],
    ['registry.aliyuncs.com/google_containers', undefined, 'flat', undefined],
  ])('reads the image layout of %s with CoreDNS in %s', async (imageRepository, dns, layout, override) => {
    const cluster = stubCluster();
    Object.assign(cluster.stored, { imageRepository, dns: { imageRepository: dns } });
    const vars = await varsOf(cluster);
    expect(vars && resolveMirror(vars).imageLayout).toBe(layout);
    expect(vars?.kubeadm.coreDnsImage.imageRepository).toBe(override);
    expect(await refusals(noEdit, {}, [], cluster)).toEqual([]);
  });

  it("reads Kubespray's etcd, kubelet, proxy and encryption, without the key", async () => {
    const { inventory, groups, text } = await discoverStub(stubKubespray());
    expect(groups).toEqual({ controlPlane: ['cp'], workers: ['worker'], etcd: ['cp'] });
    expect(inventory.hosts[0]?.vars).toMatchObject({
      cluster: { etcd: 'external', endpoint: { localhost: true } },
      etcd: { dataDir: '/data/etcd', electionTimeout: 5000, quota: 4096, extraArgs: { 'max-wals': '7' } },
      kubeadm: { kubelet: { maxPods: 90, clusterDNS: ['169.254.25.10'] }, kubeProxy: { mode: 'ipvs' } },
      security: { encryption: true },
    });
    expect(text).not.toContain(key);
    expect(await refusals(noEdit, {}, [], stubKubespray())).toEqual([]);
  });

  it('gives a setting of one host only to that host', async () => {
    const cluster = stubCluster();
    cluster.worker.survey['kubeletArgs'] += '\n--max-pods\n50';
    cluster.worker.survey['timeSources'] = 'server ntp1.example.com iburst\nNTP=10.0.0.7 10.0.0.8';
    cluster.worker.files['/etc/containerd/config.toml'] += 'root = "/data/containerd"\noom_score = -5';
    expect(await varsOf(cluster, 1)).toMatchObject({
      kubeadm: { kubeletExtraArgs: { 'max-pods': '50' } },
      chrony: { servers: ['ntp1.example.com', '10.0.0.7', '10.0.0.8'] },
      containerd: { root: '/data/containerd', extra: 'oom_score = -5\n' },
    });
    expect((await varsOf(cluster))?.kubeadm.kubeletExtraArgs).toEqual({});
  });

  it('copies public files and mirrors, and leaves credentials on the hosts', async () => {
    const cluster = stubCluster();
    cluster.setPod(
      'kube-apiserver',
      ['--audit-policy-file=/etc/audit.yaml', '--token-auth-file=/etc/own/tokens'],
      ['/etc/audit.yaml', '/etc/own'],
    );
    Object.assign(cluster.cp.files, {
      '/etc/audit.yaml': 'kind: Policy',
      '/etc/own/tokens': 'hunter2',
      '/etc/containerd/config.toml': 'version = 3\n[plugins.cri.registry.configs.a.auth]\npassword = "hunter2"',
      '/etc/containerd/certs.d/a.example/hosts.toml': '[host."https://m.example".header]\nauthorization = "hunter2"',
      '/etc/containerd/certs.d/b.example/hosts.toml': '[host."https://me:hunter2@m.example"]',
      '/etc/containerd/certs.d/c.example/hosts.toml': '[host."https://m.example"]\nskip_verify = true',
    });
    const { text, inventory } = await discoverStub(cluster);
    expect(text).not.toContain('hunter2');
    expect(text).toMatch(/a\.example.*b\.example.*\/etc\/own\/tokens.*--accept containerd\.registry/s);
    expect(inventory.hosts[0]?.vars).toMatchObject({
      componentFiles: { apiServer: { 'audit-policy-file.yaml': { content: 'kind: Policy' } } },
      kubeadm: { apiServerExtraVolumes: [{ hostPath: '/etc/own' }] },
      containerd: { registries: { 'c.example': { mirrors: ['https://m.example'], skipVerify: true } } },
    });
  });

  it('keeps every value of a repeated issuer', async () => {
    const cluster = stubCluster();
    const issuers = ['https://a.test', 'https://b.test'];
    cluster.setPod(
      'kube-apiserver',
      issuers.map((issuer) => `--service-account-issuer=${issuer}`),
    );
    const { vars } = await discoverStub(cluster);
    expect(JSON.stringify([...vars])).toContain(JSON.stringify(issuers).slice(1));
  });

  it("keeps a flag with the host's address out of the group of one, and says so", async () => {
    const cluster = stubCluster();
    cluster.setPod('etcd', ['--listen-metrics-urls=http://10.0.0.1:2381,http://127.0.0.1:2381']);
    cluster.setPod('kube-apiserver', ['--oidc-issuer-url=https://10.0.0.10', '--oidc-client-id=k']);
    const { vars, notes } = await discoverStub(cluster);
    expect(JSON.stringify(vars.get('host_vars/cp.yaml'))).toContain('listen-metrics-urls');
    const shared = JSON.stringify([...vars].filter(([path]) => path.startsWith('group_vars')));
    expect(shared).not.toContain('listen-metrics-urls');
    expect(shared).toContain('oidc-issuer-url');
    expect(notes.filter((note) => note.includes("the host's address"))).toEqual([
      expect.stringContaining('kubeadm.etcdExtraArgs.listen-metrics-urls is in host_vars'),
    ]);
  });

  it('names the pins, and the network plugins that use etcd', async () => {
    const cluster = stubKubespray();
    expect((await discoverStub(cluster)).text).not.toContain('uses etcd');
    cluster.worker.survey['etcdClients'] = 'Cilium\n';
    const { text } = await discoverStub(cluster);
    expect(text).toContain('upgrade does not update it: versions.etcd, versions.containerd, versions.runc;');
    expect(text).toMatch(/Cilium uses etcd with the certificates in \/etc\/cilium\/certs.*\(worker\)/);
  });

  it('says what accepting the loss of --anonymous-auth=false does', async () => {
    const [refusal] = await refusals(({ setPod }) => setPod('kube-apiserver', ['--anonymous-auth=false']));
    expect(refusal).toMatch(/no var can keep it.*To allow anonymous requests, run adopt with --accept/);
    expect(refusal).not.toContain('kubeadm.pods');
  });

  it('asks for a pod network that the cluster does not record', async () => {
    const cluster = stubCluster();
    delete cluster.stored.networking['podSubnet'];
    await expect(discoverStub(cluster)).rejects.toThrow('does not record its pod network');
    expect((await discoverStub(cluster, {}, '10.7.0.0/16')).text).toContain('podSubnet: 10.7.0.0/16');
  });

  it('refuses a version out of range, and a worker as the first host', async () => {
    const cluster = stubCluster();
    await expect(discoverCluster({ from: '10.0.0.2', read: cluster.read, podSubnet: undefined })).rejects.toThrow(
      'not a control-plane node',
    );
    cluster.stored.kubernetesVersion = 'v1.24.1';
    await expect(discoverStub(cluster)).rejects.toThrow('Kubernetes 1.24 is too old');
  });
});

type Case = [message: string, edit: (cluster: StubCluster) => unknown];

describe('the guard', () => {
  it.each<Case>([
    ['runs cri-o://1.34.0', ({ worker }) => (worker.node.status.nodeInfo.containerRuntimeVersion = 'cri-o://1.34.0')],
    ['the kubelet is v1.33.4', ({ worker }) => (worker.node.status.nodeInfo.kubeletVersion = 'v1.33.4')],
    ['not Ready', ({ worker }) => worker.node.status.conditions.pop()],
    ['the inventory lacks other', ({ worker }) => (worker.node.metadata.name = 'other')],
    ['no Node worker with the address', ({ worker }) => worker.node.status.addresses.pop()],
    ['systemd cgroup driver', ({ worker }) => (worker.survey['runtimeDump'] = 'SystemdCgroup = false')],
    ['docker.io depends', ({ worker }) => (worker.survey['removalError'] = 'docker.io depends on containerd')],
    ['no kubelet is running', ({ worker }) => (worker.survey['kubeletArgs'] = '')],
    ['the CA and its key', ({ cp }) => (cp.survey['hasCaKey'] = '')],
    ['would change etcd.dataDir', ({ setPod }) => setPod('etcd', ['--data-dir=/data/etcd'])],
    ['etcd would lose its volume', ({ setPod }) => setPod('etcd', [], ['/wal'])],
    ['--service-account-key-file', ({ setPod }) => setPod('kube-apiserver', ['--service-account-key-file=/a'])],
    ['runs other:v1', ({ setPod }) => setPod('kube-scheduler', [], undefined, { image: 'other:v1' })],
  ])('always refuses: %s', async (message, edit) => {
    const found = (await refusals(edit)).join('\n');
    expect(found).toContain(message);
    expect(found).not.toContain('--accept');
  });

  it.each<Case>([
    ['kube-vip.yaml', ({ cp }) => (cp.files['/etc/kubernetes/manifests/kube-vip.yaml'] = '')],
    ['kubeadm.apiServerExtraArgs.v', ({ setPod }) => setPod('kube-apiserver', ['--v=4'])],
    ['kube-apiserver.anonymous-auth', ({ setPod }) => setPod('kube-apiserver', ['--anonymous-auth=False'])],
    [
      'kube-scheduler.resources',
      ({ setPod }) => setPod('kube-scheduler', [], undefined, { resources: { limits: { memory: '1Gi' } } }),
    ],
    ['kubelet.address', ({ worker }) => (worker.files['/var/lib/kubelet/config.yaml'] += 'address: 10.0.0.99')],
    ['firewall', ({ worker }) => (worker.survey['firewall'] = 'firewalld')],
    ['ufw', ({ worker }) => (worker.survey['firewall'] = 'ufw')],
  ])('refuses until %s is accepted', async (id, edit) => {
    expect(await refusals(edit)).toEqual([expect.stringContaining(`--accept ${id}`)]);
    expect(await refusals(edit, {}, [id])).toEqual([]);
  });

  it.each([
    ['cluster.serviceSubnet', { cluster: { serviceSubnet: '10.97.0.0/16' } }],
    ['security.encryption', { security: { encryption: false } }],
  ])('refuses another %s even if it is accepted', async (name, vars) => {
    expect((await refusals(noEdit, vars, [name], stubKubespray()))[0]).toContain(`would change ${name}`);
  });

  it('refuses haproxy on the port of the running API servers', async () => {
    expect((await refusals(noEdit, { cluster: { endpoint: { port: 6443 } } }))[0]).toContain('another port');
  });

  it('lets a run continue on a node whose conversion was interrupted', async () => {
    const interrupt = ({ worker }: StubCluster) => {
      worker.node.status.conditions.pop();
      worker.files[adoptMarker] = 'converting\n';
    };
    expect(await refusals(interrupt)).toEqual([]);
  });
});

it('converts only one secretbox key for Secrets, which is older than any generated key', () => {
  expect(parseConfig(reveal(convertEncryption(encryptionConfig()) ?? secret('')))?.providers).toEqual([
    'key',
    'identity',
  ]);
  for (const text of [encryptionConfig('aescbc'), encryptionConfig('secretbox', '[secrets, configmaps]'), '{', ''])
    expect(convertEncryption(text)).toBeUndefined();
  const [generated] = generateKey(['key1']);
  expect(listKeyNames(['key1', generated])).toEqual([generated, 'key1']);
});

it('parseFlags reads any value, after = or as the next argument', async () => {
  const flags = fc.uniqueArray(fc.tuple(fc.stringMatching(/^[a-z][a-z-]*$/), fc.string(), fc.boolean()), {
    selector: ([name]) => name,
  });
  await fc.assert(
    fc.property(flags, (list) => {
      const args = list.flatMap(([name, value, isInline]) =>
        isInline || value.startsWith('-') ? `--${name}=${value}` : [`--${name}`, value],
      );
      expect([...parseFlags(['program', ...args])]).toEqual(list.map(([name, value]) => [name, [value]]));
    }),
    { seed: 1 },
  );
});
