import { describe, expect, test } from 'vitest';
import { loadProblems } from '../../support/inventory.ts';
import { componentCases } from './component-cases.ts';
import { appendedLine, appendVars } from './invalid-case.ts';
import { checkLayers, verdicts } from './verdicts.ts';

/** Splits `error a, note b`, and puts `prefix` before each path. */
const expand = (text: string, prefix = ''): readonly string[] =>
  text === '' ? [] : text.split(', ').map((verdict) => verdict.replace(' ', ` ${prefix}`));

describe.each(Object.entries(componentCases))('kubeadm.%s', (name, cases) => {
  test.each(cases)('%s: %j', (settings, verdict = '', version = '1.34.3') => {
    const all = `versions: { kubernetes: ${version} }, kubeadm: { ${name}: { ${settings} } }`;
    expect(verdicts({ all })).toEqual(expand(verdict, `kubeadm.${name}.`));
  });
});

describe('volumes of the API server', () => {
  const volume = (name: string, mountPath: string, more = ''): string =>
    `{ name: ${name}, hostPath: /srv/k8s, mountPath: ${mountPath}, ${more} }`;
  const withVolumes = (volumes: string, flags: string) => ({
    all: `kubeadm: { apiServerExtraVolumes: [${volumes}], apiServerExtraArgs: { ${flags} } }`,
  });
  const audit = 'audit-policy-file: /audit/policy.yaml, audit-log-path: /audit/log/audit.log';

  test.each([
    [volume('enc', '/enc/'), 'encryption-provider-config: /enc/keys.yaml', ''],
    [volume('enc', '/enc/keys.yaml', 'pathType: File'), 'encryption-provider-config: /enc/keys.yaml', ''],
    [volume('enc', '/enc', 'pathType: File'), 'token-auth-file: /enc/tokens', 'error Args.token-auth-file'],
    [volume('audit', '/audit'), audit, 'error Args.audit-log-path'],
    [`${volume('audit', '/audit')}, ${volume('log', '/audit/log', 'readOnly: false')}`, audit, ''],
    [volume('Audit_Log', '/audit'), '', 'error Volumes.0.name'],
    [volume('k8s-certs', '/certs'), '', 'error Volumes.0.name'],
    [volume('k8s-certs', '/etc/kubernetes/pki'), '', ''],
    [volume('pki', '/etc/kubernetes/pki'), '', 'error Volumes.0.mountPath'],
    [`${volume('a', '/a')}, ${volume('b', '/a')}`, '', 'error Volumes.1.mountPath'],
    [
      `${volume('a', '/a')}, ${volume('a', '/b')}`,
      'token-auth-file: /a/t',
      'note Volumes.0.name, error Args.token-auth-file',
    ],
  ])('[%s] with { %s }: %j', (volumes, flags, verdict) => {
    expect(verdicts(withVolumes(volumes, flags))).toEqual(expand(verdict, 'kubeadm.apiServerExtra'));
  });

  test.each([
    ['/srv/k8s/keys.yaml', '/enc/keys.yaml'],
    ['/etc/enc/keys.yaml', 'mountPath: /etc/enc } to kubeadm.apiServerExtraVolumes'],
    ['keys.yaml', 'absolute'],
  ])('the fix for %s names %s', (file, fix) => {
    const [problem] = checkLayers(withVolumes(volume('enc', '/enc'), `encryption-provider-config: ${file}`));
    expect(problem?.fix).toContain(fix);
  });
});

const ageKey = 'age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p';
const otherPlugin = 'network: { plugin: none }';
const podSubnet = (cidr: string, mask: number): string =>
  `cluster: { podSubnet: ${cidr} }, kubeadm: { controllerManagerExtraArgs: { node-cidr-mask-size: "${mask}" } }`;

test.each([
  ['kubeadm: { kubelet: { maxPods: 400 } }', ''],
  [`${otherPlugin}, kubeadm: { kubelet: { maxPods: 254 } }`, ''],
  [`${otherPlugin}, kubeadm: { kubelet: { maxPods: 255 } }`, 'note kubeadm.kubelet.maxPods'],
  [`${otherPlugin}, kubeadm: { kubeletExtraArgs: { max-pods: "400" } }`, 'note kubeadm.kubeletExtraArgs.max-pods'],
  [`${otherPlugin}, ${podSubnet('10.244.0.0/16', 26)}`, 'note kubeadm.kubelet.maxPods'],
  [podSubnet('10.244.0.0/23', 26), 'note cluster.podSubnet'],
  [podSubnet('10.244.0.0/27', 30), 'error cluster.podSubnet'],
  ['kubeadm: { kubelet: { maxPods: 90 }, kubeletExtraArgs: { max-pods: "200" } }', 'note kubeadm.kubelet.maxPods'],
  ['kubeadm: { kubelet: { cpuManagerPolicy: static }, kubeletExtraArgs: { kube-reserved: cpu=1 } }', ''],
  ['cluster: { apiPort: 10250 }', 'error cluster.apiPort'],
  ['cluster: { apiPort: 443 }', ''],
  ['haproxy: { livenessPort: 22 }', 'error haproxy.livenessPort'],
  ['haproxy: { livenessPort: 2379 }', 'error haproxy.livenessPort'],
  ['mirror: "http://192.168.10.4:10250"', 'error mirror'],
  ['haproxy: { idleTimeout: 31536000 }', 'error haproxy.idleTimeout'],
  ['haproxy: { maxConnections: 1000000 }', 'note haproxy.maxConnections'],
  ['keepalived: { interface: bond0.100 }', ''],
  ['keepalived: { interface: "eth0 # lan" }', 'error keepalived.interface'],
  ['keepalived: { interface: a-very-long-interface }', 'error keepalived.interface'],
  [
    'firewall: rules, firewalld: { extra: [9100/tcp, 70000/tcp, 90-80/udp] }',
    'error firewalld.extra.1, error firewalld.extra.2',
  ],
  ['images: { extra: ["r.test:5000/a/b__c:1.0", "nginx:1", "r.test/team-/app:1"] }', 'error images.extra.2'],
  ['kubeadm: { coreDnsImage: { imageTag: "coredns:v1.12.1" } }', 'error kubeadm.coreDnsImage.imageTag'],
  ['kubeadm: { coreDnsImage: { imageTag: v1.12.1 } }', ''],
  ['kubeadm: { ignorePreflightErrors: [numcpu, Port-10250, CPU] }', 'note kubeadm.ignorePreflightErrors.2'],
  ['packages: { extra: [g++, "jq curl", containerd.io] }', 'error packages.extra.1, note packages.extra.2'],
  ['cniPlugins: { plugins: [portmap, flannel] }', 'error cniPlugins.plugins.1'],
  ['calico: { autodetection: "interface=eth.*" }', ''],
  ['calico: { autodetection: eth0 }', 'error calico.autodetection'],
  ['calico: { autodetection: cidr=192.168.10.0 }', 'error calico.autodetection'],
  [`chrony: { servers: [${'a'.repeat(64)}.test] }`, 'error chrony.servers.0'],
  [`cluster: { certSANs: [${'a'.repeat(64)}.test] }`, 'note cluster.certSANs.0'],
  ['cluster: { endpoint: { name: localhost } }', 'error cluster.endpoint.name'],
  [`backup: { recipients: [${ageKey}, ${ageKey.slice(0, -1)}] }`, 'error backup.recipients.1'],
  ['backup: { schedule: nevermore }', 'error backup.schedule'],
  ['backup: { schedule: "0 2 * * *" }', 'error backup.schedule'],
  [
    `network: { plugin: manifest, manifest: { url: "ftp://m.test/a", sha256: ${'a'.repeat(64)} } }`,
    'error network.manifest.url',
  ],
  [
    `network: { plugin: manifest, manifest: { file: a.yaml, sha256: ${'a'.repeat(64)} } }`,
    'note network.manifest.sha256',
  ],
  ['sysctl: { net.core.rmem_max: 16M }', 'error sysctl.net.core.rmem_max'],
  ['sysctl: { net/ipv4/tcp_syncookies: "true" }', 'error sysctl.net/ipv4/tcp_syncookies'],
  ['sysctl: { ipv4.tcp_syncookies: 1 }', 'note sysctl.ipv4.tcp_syncookies'],
  ['sysctl: { net.ipv4.tcp_tw_recycle: 0 }', 'note sysctl.net.ipv4.tcp_tw_recycle'],
  ['sysctl: { net.ipv4.ip_local_port_range: 1024-65000 }', 'error sysctl.net.ipv4.ip_local_port_range'],
  ['sysctl: { net.ipv4.tcp_congestion_control: bbr, net.ipv4.tcp_rmem: 4096 87380 6291456 }', ''],
])('{ %s }: %j', (all, verdict) => {
  expect(verdicts({ all })).toEqual(expand(verdict));
});

test('the flags of an external etcd are checked against versions.etcd', () => {
  const layers = (flags: string) => ({ all: 'cluster: { etcd: external }', etcd: `etcd: { extraArgs: { ${flags} } }` });
  expect(verdicts(layers('wal-dir: /mnt/wal'))).toEqual([]);
  expect(verdicts(layers('enable-v2: "true"'))).toEqual(['error etcd.extraArgs.enable-v2']);
});

test('a misspelled field is reported with its line and the right name', async () => {
  expect(await loadProblems(appendVars('kubeadm:\n  kubelet:\n    maxPod: 200\n'))).toEqual([
    expect.stringContaining(`all.yaml:${appendedLine + 2}:5  kubeadm.kubelet.maxPod:`),
    expect.stringContaining("'maxPods'"),
  ]);
});
