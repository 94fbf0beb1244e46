import { describe, expect, it } from 'vitest';
import { Document } from 'yaml';
import { clusterVars } from '../../../cluster/vars.ts';
import { translateVars } from '../../../commands/import-kubespray/translate.ts';
import { unsupportedVars } from '../../../commands/import-kubespray/unsupported-vars.ts';
import { parseVarsYaml } from '../../../lib/inventory/yaml-tree.ts';

const translateYaml = (yaml: string) => {
  const { tree } = parseVarsYaml(yaml, 'all.yml', { SECRET: 'open-sesame' }, { dialect: 'ansible' });
  return translateVars(new Map(tree?.entries), clusterVars);
};
const translatedValues = (yaml: string): Readonly<Record<string, unknown>> =>
  Object.fromEntries(translateYaml(yaml).translated.map(({ path, value }) => [path.join('.'), value]));

/** Kubespray vars and their konverge equivalents. */
const table: readonly (readonly [string, Readonly<Record<string, unknown>>])[] = [
  ['cluster_name: prod.lan', { 'cluster.name': 'prod.lan', 'cluster.dnsDomain': 'prod.lan' }],
  ['cluster_name: a.lan\ndns_domain: b.lan', { 'cluster.name': 'a.lan', 'cluster.dnsDomain': 'b.lan' }],
  [
    'kube_apiserver_enable_admission_plugins: [EventRateLimit, NodeRestriction, ImagePolicyWebhook]',
    { 'kubeadm.apiServerExtraArgs.enable-admission-plugins': 'NodeRestriction' },
  ],
  ['kube_apiserver_enable_admission_plugins: [EventRateLimit]', {}],
  [
    'kube_apiserver_enable_admission_plugins: [EventRateLimit]\nkube_kubeadm_apiserver_extra_args: { admission-control-config-file: /a }',
    {
      'kubeadm.apiServerExtraArgs.enable-admission-plugins': 'EventRateLimit',
      'kubeadm.apiServerExtraArgs': { 'admission-control-config-file': '/a' },
    },
  ],
  ['kube_pods_subnet: 10.233.64.0/18', { 'cluster.podSubnet': '10.233.64.0/18' }],
  ['kube_service_addresses: 10.233.0.0/18', { 'cluster.serviceSubnet': '10.233.0.0/18' }],
  ['kube_vip_address: 10.0.0.9', { 'cluster.endpoint.vip': '10.0.0.9', 'cluster.endpoint.port': 6443 }],
  [
    'kube_vip_address: 10.0.0.9\nkube_vip_interface: eth1\nloadbalancer_apiserver: { address: 10.0.0.9, port: 8383 }',
    { 'cluster.endpoint.vip': '10.0.0.9', 'cluster.endpoint.port': 8383, 'keepalived.interface': 'eth1' },
  ],
  [
    'kube_vip_address: 10.0.0.8\nloadbalancer_apiserver: { address: 10.0.0.9, port: 8383 }',
    { 'cluster.endpoint.host': '10.0.0.9', 'cluster.endpoint.port': 8383 },
  ],
  [
    'loadbalancer_apiserver: { port: 443 }\napiserver_loadbalancer_domain_name: lb.lan',
    { 'cluster.endpoint.host': 'lb.lan', 'cluster.endpoint.port': 443 },
  ],
  ['apiserver_loadbalancer_domain_name: localhost', {}],
  [
    `metallb_enabled: true\nmetallb_config: { address_pools: { a: { ip_range: [10.0.0.64/28] } }, layer2: [a], controller: ${'{ a: ['.repeat(6)}1${'] }'.repeat(6)} }`,
    { 'addons.metallb': { pools: { a: ['10.0.0.64/28'] } } },
  ],
  [
    'enable_dual_stack_networks: true\nkube_pods_subnet: 10.233.64.0/18\nkube_pods_subnet_ipv6: fd00::/56',
    { 'cluster.podSubnet': ['10.233.64.0/18', 'fd00::/56'] },
  ],
  [
    'kube_network_plugin: cilium\ncilium_kube_proxy_replacement: strict\nkube_proxy_mode: ipvs',
    { 'network.plugin': 'cilium', 'network.kubeProxy': false },
  ],
  ['cilium_kube_proxy_replacement: true\nkube_proxy_remove: true', {}],
  ['kube_network_plugin: kube-ovn', { 'network.plugin': 'none' }],
  [
    'kube_network_plugin: custom_cni\ncustom_cni_chart_ref: a/net\ncustom_cni_chart_repository_url: https://c.lan\ncustom_cni_chart_version: 1.2.3',
    {
      'network.plugin': 'chart',
      'network.chart.chart': 'net',
      'network.chart.repository': 'https://c.lan',
      'network.chart.version': '1.2.3',
    },
  ],
  [
    'upstream_dns_servers: [10.0.0.53]\ncoredns_external_zones: [{ zones: [a.lan.], nameservers: [10.0.0.54] }]',
    { 'coredns.upstreams': ['10.0.0.53'], 'coredns.stubDomains': { 'a.lan': ['10.0.0.54'] } },
  ],
  [
    'dns_upstream_forward_extra_opts: { policy: sequential, force_tcp: "", prefer_udp: , max_fails: 3, except: a.lan }',
    { 'coredns.forward': { policy: 'sequential', forceTcp: true, preferUdp: true, maxFails: 3 } },
  ],
  [
    'kube_cert_validity_period: 17520h\nkube_ca_cert_validity_period: 87600h\nauto_renew_certificates: true',
    { 'certificates.validityDays': 730, 'certificates.schedule': 'monthly' },
  ],
  [
    'node_labels: { rack: 1, node-role.kubernetes.io/gpu: }',
    { 'node.labels': { rack: '1', 'node-role.kubernetes.io/gpu': '' } },
  ],
  ['metrics_server_enabled: false\nmetrics_server_replicas: 2\nhelm_enabled: false', {}],
  ['kube_apiserver_port: 6444', { 'cluster.apiPort': 6444 }],
  ['apiserver_loadbalancer_domain_name: api.lan', { 'cluster.endpoint.name': 'api.lan' }],
  ['supplementary_addresses_in_ssl_keys: [10.0.0.1, api.lan]', { 'cluster.certSANs': ['10.0.0.1', 'api.lan'] }],
  ['etcd_deployment_type: host', { 'cluster.etcd': 'external' }],
  ['etcd_deployment_type: kubeadm', { 'cluster.etcd': 'stacked' }],
  ['kube_version: v1.30.4', { 'versions.kubernetes': '1.30.4' }],
  ['containerd_version: 1.7.20', { 'versions.containerd': '1.7.20' }],
  ['runc_version: v1.1.13', { 'versions.runc': '1.1.13' }],
  ['cni_version: v1.4.0', { 'versions.cniPlugins': '1.4.0' }],
  ['crictl_version: v1.30.0', { 'versions.crictl': '1.30.0' }],
  ['nerdctl_version: 1.7.4', { 'versions.nerdctl': '1.7.4' }],
  ['calico_version: v3.27.3', { 'versions.calico': '3.27.3' }],
  ['etcd_version: v3.5.12', { 'versions.etcd': '3.5.12' }],
  ['pod_infra_version: 3.10', { 'versions.pause': '3.10' }],
  ['kube_network_plugin: calico', { 'network.plugin': 'calico' }],
  ['kube_network_plugin: cilium', { 'network.plugin': 'cilium' }],
  ['calico_ipip_mode: Never\ncalico_vxlan_mode: Always', { 'calico.encapsulation': 'vxlan', 'calico.mode': 'Always' }],
  [
    'calico_ipip_mode: CrossSubnet\ncalico_vxlan_mode: Never',
    { 'calico.encapsulation': 'ipip', 'calico.mode': 'CrossSubnet' },
  ],
  ['calico_mtu: "1480"\ncalico_veth_mtu: 1440', { 'calico.mtu': 1440 }],
  ['calico_ip_auto_method: interface=eth.*', { 'calico.autodetection': 'interface=eth.*' }],
  ['typha_enabled: yes\ntypha_replicas: 2', { 'calico.variant': 'typha', 'calico.typhaReplicas': 2 }],
  [
    'containerd_registries_mirrors: [{ prefix: docker.io, mirrors: [{ host: "https://m.lan", capabilities: [pull], skip_verify: false }] }]',
    { 'containerd.registries': { 'docker.io': { mirrors: ['https://m.lan'] } } },
  ],
  [
    'containerd_registries_mirrors: [{ prefix: r.lan, server: "http://r.lan", mirrors: [{ host: "http://r.lan", skip_verify: true, override_path: true }] }]',
    {
      'containerd.registries': {
        'r.lan': { mirrors: ['http://r.lan'], server: 'http://r.lan', overridePath: true, skipVerify: true },
      },
    },
  ],
  ['etcd_data_dir: /data/etcd', { 'etcd.dataDir': '/data/etcd' }],
  [
    'etcd_heartbeat_interval: "250"\netcd_election_timeout: "5000"',
    { 'etcd.heartbeatInterval': 250, 'etcd.electionTimeout': 5000 },
  ],
  ['etcd_snapshot_count: 10000', { 'etcd.snapshotCount': 10_000 }],
  ['etcd_quota_backend_bytes: "2147483648"', { 'etcd.quota': 2048 }],
  ['etcd_quota_backend_bytes: 8G', { 'etcd.quota': 8192 }],
  [
    'kubelet_config_extra_args: { evictionSoft: { memory.available: 300Mi } }\nkubelet_max_pods: 200',
    { 'kubeadm.kubelet': { evictionSoft: { 'memory.available': '300Mi' } }, 'kubeadm.kubelet.maxPods': 200 },
  ],
  [
    'kubelet_shutdown_grace_period: 60s\nkubelet_shutdown_grace_period_critical_pods: 20s',
    { 'kubeadm.kubelet.shutdownGracePeriod': '60s', 'kubeadm.kubelet.shutdownGracePeriodCriticalPods': '20s' },
  ],
  [
    'kubelet_logfiles_max_nr: 5\nkubelet_logfiles_max_size: 10Mi',
    { 'kubeadm.kubelet.containerLogMaxFiles': 5, 'kubeadm.kubelet.containerLogMaxSize': '10Mi' },
  ],
  ['kube_proxy_mode: ipvs', { 'kubeadm.kubeProxy.mode': 'ipvs' }],
  [
    'kube_kubeadm_apiserver_extra_args: { max-requests-inflight: 800 }',
    { 'kubeadm.apiServerExtraArgs': { 'max-requests-inflight': '800' } },
  ],
  [
    'kube_kubeadm_controller_extra_args: { v: 2 }\nkube_kubeadm_scheduler_extra_args: { v: 4 }',
    { 'kubeadm.controllerManagerExtraArgs': { v: '2' }, 'kubeadm.schedulerExtraArgs': { v: '4' } },
  ],
  ['kubeadm_ignore_preflight_errors: [NumCPU]', { 'kubeadm.ignorePreflightErrors': ['NumCPU'] }],
  ['additional_sysctl: [{ name: kernel.pid_max, value: 131072 }]', { sysctl: { 'kernel.pid_max': 131_072 } }],
  [
    'ntp_manage_config: true\nntp_servers: [0.pool.ntp.org iburst, time.lan]',
    { 'chrony.servers': ['time.lan'], 'chrony.pools': ['0.pool.ntp.org'] },
  ],
  ['ntp_manage_config: false\nntp_servers: [time.lan]', {}],
  ['ntp_timezone: Europe/Berlin', { timezone: 'Europe/Berlin' }],
  ['preinstall_selinux_state: enforcing', { selinux: 'enforcing' }],
  ['preinstall_selinux_state: disabled', {}],
  [
    `kubelet_custom_flags: ['--v=2', '--node-labels "a=b" --fail-cgroupv1']`,
    { 'kubeadm.kubeletExtraArgs': { v: '2', 'node-labels': 'a=b', 'fail-cgroupv1': 'true' } },
  ],
  [
    'node_taints: ["a=b:NoSchedule", "c=:NoExecute", "c:NoSchedule"]',
    { 'node.taints': { a: 'b:NoSchedule', c: ['NoExecute', 'NoSchedule'] } },
  ],
  [
    'kube_feature_gates: [A=true]\nkubelet_feature_gates: [B=False]\nkube_scheduler_feature_gates: [C=true, D=true]',
    {
      'kubeadm.kubelet.featureGates': { B: false },
      'kubeadm.kubeProxy.featureGates': { A: true },
      'kubeadm.apiServerExtraArgs.feature-gates': 'A=true',
      'kubeadm.controllerManagerExtraArgs.feature-gates': 'A=true',
      'kubeadm.schedulerExtraArgs.feature-gates': 'C=true,D=true',
    },
  ],
  ['kube_proxy_mode: iptables\nkube_proxy_strict_arp: true', { 'kubeadm.kubeProxy.mode': 'iptables' }],
];

describe('Kubespray settings', () => {
  it.each(table)('translates %s', (yaml, expected) => {
    expect(translatedValues(yaml)).toEqual(expected);
  });

  it('the schema accepts every translated value', () => {
    const failures = table.flatMap(([yaml, expected]) => {
      const document = new Document({});
      for (const [path, value] of Object.entries(expected)) document.setIn(path.split('.'), document.createNode(value));
      const { error } = clusterVars.partial().safeParse(document.toJS());
      // Each case sets only part of a map, so issues about missing vars are expected.
      const issues = (error?.issues ?? []).filter(({ message }) => !/undefined|is missing|names no/.test(message));
      return issues.map(({ message }) => `${yaml}: ${message}`);
    });
    expect(failures).toEqual([]);
  });
});

describe('expressions', () => {
  it.each([
    [
      'dns_domain: "{{ cluster_name }}"\ncluster_name: a.lan',
      { 'cluster.name': 'a.lan', 'cluster.dnsDomain': 'a.lan' },
    ],
    ['kube_pods_subnet: "10.{{ n }}.0.0/16"\nn: 7', { 'cluster.podSubnet': '10.7.0.0/16' }],
    ['supplementary_addresses_in_ssl_keys: ["{{ vip }}"]\nvip: 10.0.0.9', { 'cluster.certSANs': ['10.0.0.9'] }],
    [
      'loadbalancer_apiserver: "{{ lb }}"\nlb: { address: "{{ vip }}" }\nvip: 10.0.0.9',
      { 'cluster.endpoint.host': '10.0.0.9', 'cluster.endpoint.port': 6443 },
    ],
    ['dns_domain: "{{ a }}"\na: "{{ dns_domain }}"', {}],
    ['kube_version: "{{ v | default(1) }}"\nv: 1.30.4', {}],
  ])('resolves plain references only: %s', (yaml, expected) => {
    expect(translatedValues(yaml)).toEqual(expected);
  });

  it('leaves unresolved and sensitive values for the user to set', () => {
    const { untranslated, translated } = translateYaml('kube_version: "{{ x | y }}"\ndns_domain: !env SECRET\n');
    expect(translated).toEqual([]);
    expect(untranslated.map(({ name, text, alternative }) => `${name}: ${text} ${alternative}`)).toEqual([
      'dns_domain: ••••• set cluster.dnsDomain manually',
      'kube_version: {{ … }} set versions.kubernetes manually',
    ]);
  });
});

describe('unsupported settings', () => {
  it.each([
    ['kube_network_plugin: weave', ['kube_network_plugin: weave']],
    ['kube_network_plugin: calico\ncontainer_manager: containerd\nkube_network_node_prefix: 24', []],
    ['container_manager: crio', ['container_manager: crio']],
    ['http_proxy: http://me:pw-12345@proxy.lan:3128\nhttps_proxy: ""', ['http_proxy: http://•••••@proxy.lan:3128']],
    ['registry_enabled: true\ningress_nginx_enabled: false\nkrew_enabled: no', ['registry_enabled: true']],
    ['argocd_enabled: true\ndashboard_enabled: true\ningress_nginx_enabled: true', ['ingress_nginx_enabled: true']],
    ['argocd_enabled: true\nargocd_version: 2.14.5', ['argocd_version: 2.14.5']],
    ['argocd_enabled: false\nargocd_version: 2.14.5', []],
    ['kubeadm_patches: { enabled: false, source_dir: x }\nnode_taints: []', []],
    ['kubeadm_patches: { enabled: true }', ['kubeadm_patches: {"enabled":true}']],
    ['nameservers: [10.0.0.53]', ['nameservers: ["10.0.0.53"]']],
  ])('reports only enabled features: %s', (yaml, expected) => {
    expect(translateYaml(yaml).untranslated.map(({ name, text }) => `${name}: ${text}`)).toEqual(expected);
  });

  it('lists unknown vars by name', () => {
    expect(translateYaml('bin_dir: /usr/local/bin\nkube_version: 1.30.4\ntimezone: UTC\n').unknown).toEqual([
      'bin_dir',
    ]);
    expect(unsupportedVars.length).toBeGreaterThan(30);
  });
});
