import { appendedLine, appendVars, type InvalidCase, replaceVars } from './invalid-case.ts';

/** Builds a case that sets `kubeadm.NAME.KEY` to a YAML value and expects this message and fix. */
function flag(name: string, key: string, value: string, message: string, fix: string): InvalidCase {
  const text = `kubeadm:\n  ${name}:\n    ${key}: ${value}\n`;
  return [
    `${name} ${key} ${value}`,
    appendVars(text),
    `group_vars/all.yaml:${appendedLine + 2}:5  kubeadm.${name}.${key}: ${message}`,
    `fix: ${fix}`,
  ];
}

const perHost = 'is derived from the inventory';
const certificates = 'kubeadm generates these certificates';
const [api, manager, scheduler] = ['apiServerExtraArgs', 'controllerManagerExtraArgs', 'schedulerExtraArgs'] as const;
const nodePorts = 'service-node-port-range';

/** Extra flags and fields that contradict the configuration that konverge manages. */
export const flagCases: readonly InvalidCase[] = [
  flag(api, 'secure-port', "'6444'", 'is set by cluster.apiPort', 'set cluster.apiPort'),
  flag(api, 'advertise-address', '10.0.0.1', perHost, 'remove it'),
  flag(api, 'bind-address', '127.0.0.1', 'every API server must listen', 'remove it'),
  flag(api, 'bind-address', '192.168.10.11', 'every API server must listen', 'remove it'),
  flag(api, 'etcd-servers', 'https://10.0.0.1:2379', 'is set by cluster.etcd: external', 'set cluster.etcd: external'),
  flag(api, 'client-ca-file', '/etc/ca.crt', certificates, 'remove it'),
  flag(api, 'authorization-mode', 'AlwaysAllow', 'kubelets need the Node authorizer', 'include Node and RBAC'),
  flag(api, 'authorization-mode', 'RBAC', 'kubelets need the Node authorizer', 'include Node and RBAC'),
  flag(api, nodePorts, "'30000'", "'30000' is not a valid port range", 'give the first and last port'),
  flag(
    api,
    nodePorts,
    '2000-7000',
    '2000-7000 contains 4789/udp (calico-node), 5473/tcp (calico-typha), 6443/tcp (kube-apiserver), 2379/tcp (etcd), 2380/tcp (etcd), 2381/tcp (etcd)',
    'use a range without',
  ),
  flag(
    api,
    'disable-admission-plugins',
    "'PodSecurity,ServiceAccount'",
    'pods, including kube-proxy',
    'remove ServiceAccount',
  ),
  flag(manager, 'use-service-account-credentials', "'false'", 'the controllers get their permissions', 'remove it'),
  flag('kubeProxy', 'mode', 'iptable', 'is not a kube-proxy mode', 'use iptables, ipvs or nftables'),
  flag(manager, 'cluster-cidr', '10.1.0.0/16', 'is set by cluster.podSubnet', 'set cluster.podSubnet'),
  flag(manager, 'leader-elect', "'false'", 'leader election is required', 'remove it'),
  flag(manager, 'controllers', "'*'", 'nodes cannot join', 'include bootstrapsigner and tokencleaner'),
  flag(manager, 'controllers', "'*,-ttl'", 'nodes cannot join', 'include bootstrapsigner'),
  flag(manager, 'controllers', "'*,-bootstrapsigner'", 'nodes cannot join', 'include bootstrapsigner'),
  flag(manager, 'node-cidr-mask-size', 'large', "'large' is not a valid node mask size", 'use 8 to 30'),
  flag(scheduler, 'secure-port', "'10300'", "kubeadm's probes use port 10259", 'remove it'),
  flag('etcdExtraArgs', 'data-dir', '/data', 'must equal etcd.dataDir', 'set etcd.dataDir'),
  flag('etcdExtraArgs', 'listen-client-urls', 'https://0.0.0.0:2379', perHost, 'remove it'),
  flag('etcdExtraArgs', 'listen-metrics-urls', 'http://0.0.0.0:9', "kubeadm's probes use port 2381", 'keep port 2381'),
  flag('kubeletExtraArgs', 'node-ip', '10.0.0.1', 'is set to the address of the host', 'set address in hosts.ts'),
  flag('kubeletExtraArgs', 'root-dir', 'kubelet', 'must be an absolute path', 'remove it'),
  flag('kubeletExtraArgs', 'container-runtime-endpoint', 'unix:///crio', 'konverge runs containerd', 'remove it'),
  flag('kubelet', 'cgroupDriver', 'cgroupfs', 'must match the cgroup driver of containerd', 'remove it'),
  flag('kubelet', 'clusterDNS', '[dns.example]', 'is not a list of IP addresses', 'remove it to use the tenth'),
  flag('kubelet', 'clusterDomain', 'a.local', 'is set by cluster.dnsDomain', 'set cluster.dnsDomain'),
  flag('kubelet', 'port', '10300', 'the API server, firewall rules and preflight expect', 'remove it'),
  flag('kubelet', 'kind', 'Pod', 'identifies the configuration document', 'remove it'),
  flag('kubeProxy', 'clusterCIDR', '10.1.0.0/16', 'is set by cluster.podSubnet', 'set cluster.podSubnet'),
  flag('kubeProxy', 'metricsBindAddress', "'0.0.0.0:9'", 'preflight reserves port 10249', 'keep port 10249'),
  [
    'a nested reserved field',
    appendVars('kubeadm: { kubelet: { authentication: { x509: { clientCAFile: /ca.crt } } } }\n'),
    `group_vars/all.yaml:${appendedLine}:49  kubeadm.kubelet.authentication.x509.clientCAFile: ${certificates}`,
  ],
  [
    'a pod subnet too small for a custom node mask',
    replaceVars(
      '10.244.0.0/16',
      '10.244.0.0/24',
      "kubeadm: { controllerManagerExtraArgs: { node-cidr-mask-size: '26' } }\n",
    ),
    'group_vars/all.yaml:3:3  cluster.podSubnet: 10.244.0.0/24 has room for 4 nodes with a /26 each, but there are 5',
    'fix: use a /23 or larger',
  ],
];

/** Flags and fields that are accepted without a note. */
export const validFlags: readonly string[] = [
  'apiServerExtraArgs: { authorization-mode: "RBAC,Node", event-ttl: 2h, bind-address: 0.0.0.0 }',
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
