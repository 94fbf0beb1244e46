import { appendedLine, appendVars, type InvalidCase, replaceVars } from './invalid-case.ts';

/** `apiServerExtraArgs`, `secure-port`, a value in YAML, what is said, and how it is mended. */
function flag(name: string, key: string, value: string, said: string, fix: string): InvalidCase {
  const text = `kubeadm:\n  ${name}:\n    ${key}: ${value}\n`;
  return [
    `${name} ${key} ${value}`,
    appendVars(text),
    `group_vars/all.yaml:${appendedLine + 2}:5  kubeadm.${name}.${key}: ${said}`,
    `fix: ${fix}`,
  ];
}

const oneEach = 'it is different on each host, and follows from the inventory';
const certificates = 'kubeadm makes these certificates, and every other component knows them';
const [api, manager, scheduler] = ['apiServerExtraArgs', 'controllerManagerExtraArgs', 'schedulerExtraArgs'] as const;
const nodePorts = 'service-node-port-range';

/** Flags and fields that are given freely, and overrule what the cluster was told. */
export const flagCases: readonly InvalidCase[] = [
  flag(api, 'secure-port', "'6444'", 'cluster.apiPort says it', 'write cluster.apiPort instead'),
  flag(api, 'advertise-address', '10.0.0.1', oneEach, 'leave it out'),
  flag(api, 'bind-address', '127.0.0.1', 'haproxy and the host itself both ask it', 'leave it out'),
  flag(api, 'etcd-servers', 'https://10.0.0.1:2379', 'cluster.etcd: external says it', 'write cluster.etcd: external'),
  flag(api, 'client-ca-file', '/etc/ca.crt', certificates, 'leave it out'),
  flag(
    api,
    'authorization-mode',
    'AlwaysAllow',
    'kubelets and everything in kube-system have their rights by them',
    'name Node and RBAC too',
  ),
  flag(api, nodePorts, "'30000'", "'30000' is no range of ports", 'write the first and the last port'),
  flag(
    api,
    nodePorts,
    '2000-7000',
    '2000-7000 holds 5473/tcp of calico-typha, 6443/tcp of kube-apiserver, 2379/tcp of etcd, 2380/tcp of etcd, 2381/tcp of etcd',
    'take a range without them',
  ),
  flag(
    api,
    'disable-admission-plugins',
    "'PodSecurity,ServiceAccount'",
    'pods would have no token, and kube-proxy is one of them',
    'take ServiceAccount out of it',
  ),
  flag(
    manager,
    'use-service-account-credentials',
    "'false'",
    'each controller has rights of its own, and they together none',
    'leave it out',
  ),
  flag('kubeProxy', 'mode', 'iptable', 'kube-proxy does not know it', 'write iptables, ipvs or nftables'),
  flag(manager, 'cluster-cidr', '10.1.0.0/16', 'cluster.podSubnet says it', 'write cluster.podSubnet'),
  flag(manager, 'leader-elect', "'false'", 'on several control planes one alone may act', 'leave it out'),
  flag(manager, 'controllers', "'*'", 'hosts join by what these do', 'name bootstrapsigner and tokencleaner too'),
  flag(manager, 'node-cidr-mask-size', 'large', "'large' is no size of a network", 'take 8 to 30'),
  flag(scheduler, 'secure-port', "'10300'", "kubeadm's probes ask port 10259", 'leave it out'),
  flag('etcdExtraArgs', 'data-dir', '/data', 'etcd.dataDir says it', 'write etcd.dataDir'),
  flag('etcdExtraArgs', 'listen-client-urls', 'https://0.0.0.0:2379', oneEach, 'leave it out'),
  flag('etcdExtraArgs', 'listen-metrics-urls', 'http://0.0.0.0:9', "kubeadm's probes ask port 2381", 'keep port 2381'),
  flag('kubeletExtraArgs', 'node-ip', '10.0.0.1', 'it is the address of the host', 'write address in hosts.ts'),
  flag(
    'kubeletExtraArgs',
    'container-runtime-endpoint',
    'unix:///crio',
    'containerd is what runs here, at its own socket',
    'leave it out',
  ),
  flag(
    'kubelet',
    'cgroupDriver',
    'cgroupfs',
    'containerd leaves cgroups to systemd, and both must do alike',
    'leave it out',
  ),
  flag('kubelet', 'clusterDNS', '[10.0.0.10]', 'cluster.serviceSubnet says it', 'leave it out: it is the tenth'),
  flag('kubelet', 'clusterDomain', 'a.local', 'cluster.dnsDomain says it', 'write cluster.dnsDomain'),
  flag(
    'kubelet',
    'port',
    '10300',
    'API servers, firewall and preflight know the kubelet at port 10250',
    'leave it out',
  ),
  flag('kubelet', 'kind', 'Pod', 'it is what makes this document the one it is', 'leave it out'),
  flag('kubeProxy', 'clusterCIDR', '10.1.0.0/16', 'cluster.podSubnet says it', 'write cluster.podSubnet'),
  flag('kubeProxy', 'metricsBindAddress', "'0.0.0.0:9'", 'preflight keeps free port 10249', 'keep port 10249'),
  [
    'a field inside a field',
    appendVars('kubeadm: { kubelet: { authentication: { x509: { clientCAFile: /ca.crt } } } }\n'),
    `group_vars/all.yaml:${appendedLine}:49  kubeadm.kubelet.authentication.x509.clientCAFile: ${certificates}`,
  ],
  [
    'too few networks of pods, each as large as was said',
    replaceVars(
      '10.244.0.0/16',
      '10.244.0.0/24',
      "kubeadm: { controllerManagerExtraArgs: { node-cidr-mask-size: '26' } }\n",
    ),
    'group_vars/all.yaml:3:3  cluster.podSubnet: 10.244.0.0/24 has room for 4 nodes with a /26 each, and there are 5',
    'fix: take a /23 or larger',
  ],
];

/** What an operator may well say of the same flags and fields. */
export const validFlags: readonly string[] = [
  'apiServerExtraArgs: { authorization-mode: "Node,RBAC,Webhook", event-ttl: 2h, bind-address: 0.0.0.0 }',
  'apiServerExtraArgs: { service-node-port-range: 30000-31000 }',
  'controllerManagerExtraArgs: { bind-address: 0.0.0.0, leader-elect: "true" }',
  'controllerManagerExtraArgs: { allocate-node-cidrs: "false" }',
  'controllerManagerExtraArgs: { controllers: "*,bootstrapsigner,tokencleaner,-ttl" }',
  'apiServerExtraArgs: { disable-admission-plugins: "DefaultStorageClass" }',
  'schedulerExtraArgs: { bind-address: 0.0.0.0, v: "2" }',
  'etcdExtraArgs: { listen-metrics-urls: "http://127.0.0.1:2381,http://0.0.0.0:2381", snapshot-count: "5000" }',
  'kubelet: { cgroupDriver: systemd, maxPods: 200, clusterDNS: [169.254.20.10], failSwapOn: false }',
  'kubelet: { authentication: { anonymous: { enabled: false } }, serializeImagePulls: false }',
  'kubeProxy: { mode: ipvs, metricsBindAddress: "0.0.0.0:10249" }',
  'kubeletExtraArgs: { max-pods: "200", v: "4" }',
];
