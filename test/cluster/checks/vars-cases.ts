import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { appendedLine, appendVars, type InvalidCase, replaceVars } from './invalid-case.ts';

export const varsCases: readonly InvalidCase[] = [
  [
    'Calico from a branch',
    replaceVars("'3.28.0'", 'master'),
    "group_vars/all.yaml:13:3  versions.calico: 'master' is not a release version",
    "fix: set it to a string such as '3.31.7'",
  ],
  [
    'a version with a v',
    replaceVars("'1.29.6'", 'v1.29.6'),
    "group_vars/all.yaml:8:3  versions.kubernetes: 'v1.29.6' must not start with v",
    "fix: write '1.29.6'",
  ],
  [
    'a version without quotes',
    replaceVars("'1.29.6'", '1.30'),
    'group_vars/all.yaml:8:3  versions.kubernetes: expected a string, got a number',
    "fix: set it to a string such as '1.34.11'",
  ],
  [
    'a version without a checksum',
    replaceVars('1.6.33', '1.6.34'),
    'group_vars/all.yaml:9:3  versions.containerd: no sha256 is known for containerd-1.6.34',
    'fix: run `npx konverge lock`',
  ],
  [
    'a manifest without a checksum',
    replaceVars("'3.28.0'", "'3.28.99'"),
    'group_vars/all.yaml:13:3  versions.calico: no sha256 is known for calico-typha-3.28.99',
    'fix: run `npx konverge lock`',
  ],
  [
    'buildkit without checksums',
    replaceVars('  runc:', "  buildkit: '0.99.0'\n  runc:", 'buildkit: { enabled: true }\n'),
    'group_vars/all.yaml:10:3  versions.buildkit: no sha256 is known for buildkit-0.99.0',
  ],
  [
    'one checksum for two architectures',
    appendVars(`checksums: { runc-1.1.12: ${'a'.repeat(64)} }\n`),
    `group_vars/all.yaml:${appendedLine}:14  checksums.runc-1.1.12: must have one checksum per architecture`,
  ],
  [
    'two checksums for one manifest',
    appendVars(`checksums:\n  calico-typha-3.28.0: { amd64: ${'a'.repeat(64)} }\n`),
    `group_vars/all.yaml:${appendedLine + 1}:3  checksums.calico-typha-3.28.0: must be a single checksum`,
  ],
  [
    'a checksum without an architecture',
    appendVars('checksums: { runc-1.1.12: {} }\n'),
    `group_vars/all.yaml:${appendedLine}:14  checksums.runc-1.1.12: must have amd64 or arm64`,
  ],
  [
    'a malformed checksum',
    appendVars('checksums: { runc-1.1.12: { amd64: abc } }\n'),
    `group_vars/all.yaml:${appendedLine}:29  checksums.runc-1.1.12.amd64: is not a valid sha256 checksum (64 lower-case hexadecimal digits)`,
  ],
  [
    'Kubernetes with an unknown pause image',
    replaceVars("'1.29.6'", "'1.99.0'\n  nerdctl: '2.3.5'\n  buildkit: '0.31.2'\n  etcd: '3.6.14'"),
    'group_vars/all.yaml:8:3  versions.kubernetes: the pause image of Kubernetes 1.99.0 is not known',
  ],
  [
    'more Typhas than hosts',
    replaceVars('typhaReplicas: 3', 'typhaReplicas: 6'),
    'group_vars/all.yaml:20:3  calico.typhaReplicas: 6 replicas need one node each (host port 5473), but there are only 5 nodes',
  ],
  [
    'an unknown Calico mode',
    replaceVars('typhaReplicas: 3', 'mode: CrossSubne'),
    "group_vars/all.yaml:20:3  calico.mode: 'CrossSubne' is not one of Always, CrossSubnet, Never",
    "fix: did you mean 'CrossSubnet'?",
  ],
  [
    'a sysctl with a non-ASCII character',
    replaceVars('net.ipv4.ip_forward: 1', 'fs.inotify.max_user_watches: 524288   。'),
    "group_vars/all.yaml:16:3  sysctl.fs.inotify.max_user_watches: '524288   。' contains the invalid character '。'",
    'fix: use a number or printable ASCII text',
  ],
  [
    'a sysctl given twice',
    replaceVars('net.ipv4.ip_forward: 1', 'vm.swappiness: 0\n  vm.swappiness: 1'),
    'group_vars/all.yaml:17:3  sysctl.vm.swappiness: is set twice, first at group_vars/all.yaml:16:3',
    'fix: remove one of them',
  ],
  [
    'a boolean sysctl',
    replaceVars('net.ipv4.ip_forward: 1', 'net.ipv4.ip_forward: true'),
    'group_vars/all.yaml:16:3  sysctl.net.ipv4.ip_forward: expected a number, got a boolean; or expected a string, got a boolean',
  ],
  [
    'a sysctl without a value',
    replaceVars('net.ipv4.ip_forward: 1', 'net.ipv4.ip_forward: " "'),
    "group_vars/all.yaml:16:3  sysctl.net.ipv4.ip_forward: ' ' is empty or has leading or trailing",
  ],
  [
    'a sysctl with an invalid name',
    replaceVars('net.ipv4.ip_forward: 1', 'net ipv4: 1'),
    'group_vars/all.yaml:16:3  sysctl.net ipv4: is not a valid sysctl name',
    'fix: set it to a string such as net.ipv4.ip_forward',
  ],
  [
    'routing switched off',
    replaceVars('net.ipv4.ip_forward: 1', 'net.ipv4.ip_forward: 0'),
    'group_vars/all.yaml:16:3  sysctl.net.ipv4.ip_forward: must be 1 for pod networking',
    'fix: set it to 1',
  ],
  [
    'routing switched off through a sysctl alias',
    replaceVars('net.ipv4.ip_forward: 1', 'net/ipv4/conf/all/forwarding: 0'),
    'group_vars/all.yaml:16:3  sysctl.net/ipv4/conf/all/forwarding: must be 1 for pod networking',
  ],
  [
    'bootstrap tokens off, which joining nodes need',
    appendVars("kubeadm: { apiServerExtraArgs: { enable-bootstrap-token-auth: 'false' } }\n"),
    `group_vars/all.yaml:${appendedLine}:34  kubeadm.apiServerExtraArgs.enable-bootstrap-token-auth: nodes join with a bootstrap token`,
  ],
  [
    'anonymous-auth off, which haproxy needs',
    appendVars("kubeadm: { apiServerExtraArgs: { anonymous-auth: 'false' } }\n"),
    `group_vars/all.yaml:${appendedLine}:34  kubeadm.apiServerExtraArgs.anonymous-auth: haproxy checks /readyz anonymously and would mark every API server as down`,
  ],
  [
    'nf_conntrack_max set by both sysctl and kube-proxy',
    {
      files: {
        'control-plane.yaml':
          'sysctl: { net.netfilter.nf_conntrack_max: 1 }\nkubeadm: { kubeProxy: { conntrack: { maxPerCore: 9 } } }\n',
      },
    },
    'group_vars/control-plane.yaml:1:11  sysctl.net.netfilter.nf_conntrack_max: conflicts with kubeadm.kubeProxy.conntrack.maxPerCore, from which kube-proxy sets it (mn01, mn02, mn03)',
    'fix: remove one of the two',
  ],
  [
    'cluster vars that differ between hosts',
    { files: { 'workers.yaml': 'cluster:\n  dnsDomain: other.local\n' } },
    'group_vars/workers.yaml:2:3  cluster.dnsDomain: differs from the value on mn01, but must be the same on all hosts (wn01, wn02)',
    'fix: set it only in all.yaml',
  ],
  [
    'a misspelt var',
    replaceVars('podSubnet', 'podSubnets'),
    'group_vars/all.yaml:3:3  cluster.podSubnets: no such var',
    "fix: did you mean 'podSubnet'?",
  ],
  [
    'a var in the wrong place',
    appendVars('maxConnections: 5000\n'),
    `group_vars/all.yaml:${appendedLine}:1  maxConnections: no such var`,
    'fix: move it to haproxy.maxConnections',
  ],
  [
    'an unknown var that resembles none',
    appendVars('zzzzzz: 1\n'),
    `group_vars/all.yaml:${appendedLine}:1  zzzzzz: no such var`,
    'fix: remove it, or look up its name in node_modules/konverge/docs/reference/variables.md or in your own schema',
  ],
  [
    'a mirror that is misspelt',
    appendVars('mirror: aliyum\n'),
    `group_vars/all.yaml:${appendedLine}:1  mirror: 'aliyum' is not one of upstream, aliyun; or 'aliyum' is not one of http://ADDRESS:5080; or expected a map, got a string`,
    "fix: did you mean 'aliyun'?",
  ],
  [
    'an incomplete custom mirror',
    appendVars(
      'mirror:\n  kubernetesPackages: http://m/k8s\n  imageRepository: m/k8s\n  calicoImages: m/calico\n  calicoManifests: http://m\n',
    ),
    `group_vars/all.yaml:${appendedLine}:1  mirror.releases: is missing`,
  ],
  [
    'trustedCAs without a certificate',
    appendVars('trustedCAs: company-ca.crt\n'),
    `group_vars/all.yaml:${appendedLine}:1  trustedCAs: contains no certificate`,
    'fix: paste the CA certificate in PEM format',
  ],
  [
    'a proxy without a scheme',
    appendVars('proxy: { http: proxy.test:3128 }\n'),
    `group_vars/all.yaml:${appendedLine}:10  proxy.http: 'proxy.test:3128' is not a valid http(s) URL`,
  ],
  [
    'an image repository with a scheme',
    appendVars(
      'mirror:\n  kubernetesPackages: http://m/k8s\n  imageRepository: http://m/k8s\n  calicoImages: m/calico\n  releases: http://m\n  calicoManifests: http://m\n',
    ),
    `group_vars/all.yaml:${appendedLine + 2}:3  mirror.imageRepository: 'http://m/k8s' is not a valid image repository`,
  ],
  [
    'a mirror without a scheme',
    appendVars('containerd:\n  registries:\n    docker.io: { mirrors: [mirror.example] }\n'),
    `group_vars/all.yaml:${appendedLine + 2}:28  containerd.registries.docker.io.mirrors.0: 'mirror.example' is not a valid http(s) URL`,
  ],
  [
    'no time server',
    replaceVars('{ pools: [ntp.aliyun.com] }', '{ pools: [], keepSources: false }'),
    'group_vars/all.yaml:14:1  chrony: has no NTP server',
    'fix: set servers or pools',
  ],
  [
    'an invalid time server',
    replaceVars('[ntp.aliyun.com]', '[ntp_aliyun_com]'),
    "group_vars/all.yaml:14:19  chrony.pools.0: 'ntp_aliyun_com' is neither an IPv4 address nor a DNS name",
  ],
  [
    'an unknown time zone',
    appendVars('timezone: Asia/Shangai\n'),
    `group_vars/all.yaml:${appendedLine}:1  timezone: 'Asia/Shangai' is not a valid time zone`,
    'fix: choose one from `timedatectl list-timezones`',
  ],
  [
    'a time zone with the wrong case',
    appendVars('timezone: Asia/shanghai\n'),
    `group_vars/all.yaml:${appendedLine}:1  timezone: 'Asia/shanghai' is not a valid time zone`,
    'fix: write Asia/Shanghai',
  ],
  [
    'a DNS name in capitals',
    replaceVars('  endpoint:', '  dnsDomain: Cluster.Local\n  endpoint:'),
    "group_vars/all.yaml:5:3  cluster.dnsDomain: 'Cluster.Local' is not a valid DNS name",
  ],
  [
    'all preflight errors ignored',
    appendVars('kubeadm: { ignorePreflightErrors: [All] }\n'),
    `group_vars/all.yaml:${appendedLine}:12  kubeadm.ignorePreflightErrors: 'all' would hide errors`,
  ],
  [
    'yes for true',
    appendVars('nerdctl:\n  enabled: yes\n'),
    `group_vars/all.yaml:${appendedLine + 1}:3  nerdctl.enabled: expected a boolean, got a string`,
    'fix: set it to true',
  ],
  [
    'a number in quotes',
    replaceVars('weight: -60', "weight: '-60'"),
    'group_vars/all.yaml:18:3  keepalived.weight: expected a number, got a string',
    'fix: remove the quotes: -60',
  ],
  [
    'a vars file for an unknown group',
    { files: { 'worker.yaml': 'firewall: rules\n' } },
    'group_vars/worker.yaml  matches no group',
    "fix: did you mean 'workers'? rename it to one of all.yaml, control-plane.yaml, workers.yaml",
  ],
  [
    'a wrong value on the command line',
    { overrides: await parseOverrides(['firewall=rulez']) },
    "-e firewall  firewall: 'rulez' is not one of off, rules",
    "fix: did you mean 'rules'?",
  ],
];
