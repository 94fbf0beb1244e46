import { join } from 'node:path';
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import * as conventions from '../../../commands/import-kubespray/conventions.ts';
import { translateInventory } from '../../../commands/import-kubespray/translate-inventory.ts';
import { varMappings } from '../../../commands/import-kubespray/var-mappings.ts';
import { nestVars } from '../../../commands/init/place-vars.ts';
import { clusterVars } from '../../../entries/cluster.ts';
import { readAnsibleInventory } from '../../../lib/ansible/read-inventory.ts';
import { withPlaceholders } from '../../../lib/core/pins.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { createPins } from '../../../lib/inventory/lock-file.ts';
import { site } from '../../../playbooks/site.ts';
import { createInventoryFolder, loadFixture } from '../../support/inventory.ts';

// Whatever the import reports as converted must be valid, and must reach a role that site runs.

type Vars = Readonly<Record<string, unknown>>;

const sum = 'a'.repeat(64);
const volumes = [{ name: 'extra', hostPath: '/srv/extra', mountPath: '/srv/extra', writable: true }];
const gates = ['RotateKubeletServerCertificate=True'];
const each = (names: string, value: unknown): Vars => Object.fromEntries(names.split(' ').map((name) => [name, value]));

const addons =
  'metrics_server_enabled enable_nodelocaldns metallb_enabled local_path_provisioner_enabled gateway_api_enabled cert_manager_enabled argocd_enabled dashboard_enabled';

const etcd: Vars = {
  etcd_heartbeat_interval: 200,
  etcd_election_timeout: 4000,
  etcd_snapshot_count: 20_000,
  etcd_quota_backend_bytes: '4G',
  etcd_compaction_retention: 1,
  etcd_max_request_bytes: 2_000_000,
  etcd_listen_metrics_urls: 'http://0.0.0.0:2381',
  etcd_metrics: 'extensive',
  etcd_log_level: 'warn',
  etcd_extra_vars: { ETCD_MAX_WALS: 7 },
  etcd_data_dir: '/data/etcd',
};

/** Each row has the vars that enable a feature, and a value for each var that is tried with them. */
const cases: readonly (readonly [Vars, Vars])[] = [
  [{}, { ...etcd, etcd_metrics_port: 2381, etcd_version: 'v3.6.99', etcd_kubeadm_enabled: true }],
  [{ etcd_deployment_type: 'kubeadm' }, etcd],
  [
    {},
    {
      ...each('cluster_name dns_domain apiserver_loadbalancer_domain_name', 'prod.test'),
      ...each('kube_pods_subnet kube_service_addresses', '172.20.0.0/16'),
      kube_apiserver_port: 6444,
      supplementary_addresses_in_ssl_keys: ['api.test'],
      kube_vip_address: '192.0.2.9',
      loadbalancer_apiserver: { address: '192.0.2.9', port: 8383 },
      etcd_deployment_type: 'kubeadm',
      kubeadm_ignore_preflight_errors: ['NumCPU'],
      kube_version: 'v1.35.4',
      containerd_version: '2.3.99',
      runc_version: 'v1.3.99',
      cni_version: 'v1.9.99',
      crictl_version: 'v1.36.99',
      nerdctl_version: '2.3.99',
      pod_infra_version: '3.9',
      calico_version: 'v3.32.0',
      kube_network_plugin: 'cilium',
      ...each('calico_vxlan_mode calico_ipip_mode', 'CrossSubnet'),
      ...each('calico_mtu calico_veth_mtu', 1400),
      calico_ip_auto_method: 'interface=eth.*',
      typha_enabled: true,
      containerd_storage_dir: '/data/containerd',
      containerd_limit_open_file_num: 100_000,
      ...each('containerd_registries containerd_insecure_registries', { 'r.test': 'http://r.test' }),
      containerd_registries_mirrors: [{ prefix: 'quay.io', mirrors: [{ host: 'https://m.test' }] }],
      ...each('http_proxy https_proxy', 'http://proxy.test:3128'),
      additional_sysctl: [{ name: 'vm.max_map_count', value: 262_144 }],
      ntp_timezone: 'Europe/Berlin',
      preinstall_selinux_state: 'enforcing',
    },
  ],
  [
    {},
    {
      ...each('kubelet_max_pods kubelet_logfiles_max_nr kubelet_image_gc_low_threshold', 50),
      ...each('kubelet_pod_pids_limit kube_pid_reserved system_pid_reserved kube_read_only_port', 10_255),
      kubelet_image_gc_high_threshold: 90,
      ...each('kubelet_shutdown_grace_period kubelet_shutdown_grace_period_critical_pods', '30s'),
      ...each('kubelet_logfiles_max_size kube_memory_reserved system_memory_reserved', '50Mi'),
      ...each('kube_ephemeral_storage_reserved system_ephemeral_storage_reserved', '1Gi'),
      ...each('kube_cpu_reserved system_cpu_reserved', '50m'),
      kubelet_status_update_frequency: '5s',
      kubelet_cpu_manager_policy: 'static',
      kubelet_topology_manager_policy: 'best-effort',
      kubelet_topology_manager_scope: 'pod',
      ...each('kubelet_seccomp_default kubelet_rotate_server_certificates', 'yes'),
      kubelet_fail_swap_on: false,
      kube_resolv_conf: '/etc/resolv.kubelet',
      eviction_hard: { 'memory.available': '200Mi' },
      node_taints: ['gpu=yes:NoSchedule'],
      node_labels: { rack: 'a' },
      kubelet_custom_flags: ['--v=4'],
      kubelet_config_extra_args: { serializeImagePulls: false },
      tls_min_version: 'VersionTLS12',
      tls_cipher_suites: ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'],
      ...each('kube_feature_gates kubelet_feature_gates kube_proxy_feature_gates', gates),
      ...each('kube_apiserver_feature_gates kube_controller_feature_gates kube_scheduler_feature_gates', gates),
    },
  ],
  [
    {},
    {
      kube_proxy_mode: 'nftables',
      kube_proxy_metrics_bind_address: '0.0.0.0:10249',
      ...each('kube_proxy_masquerade_all kube_proxy_strict_arp kube_profiling kube_api_aggregator_routing', true),
      ...each('kube_proxy_conntrack_max_per_core kube_proxy_conntrack_min', 65_536),
      kube_proxy_nodeport_addresses_cidr: '192.0.2.0/24',
      ...each('kube_proxy_nodeport_addresses kube_proxy_exclude_cidrs', ['192.0.2.0/24']),
      kube_proxy_scheduler: 'lc',
      kube_apiserver_node_port_range: '30000-31000',
      kube_apiserver_enable_admission_plugins: ['NodeRestriction', 'AlwaysPullImages'],
      kube_apiserver_disable_admission_plugins: ['DefaultStorageClass'],
      ...each('kube_apiserver_request_timeout event_ttl_duration kube_controller_node_monitor_grace_period', '2m'),
      kube_controller_node_monitor_period: '3s',
      kube_apiserver_pod_eviction_not_ready_timeout_seconds: 60,
      kube_apiserver_pod_eviction_unreachable_timeout_seconds: 60,
      kube_controller_terminated_pod_gc_threshold: 100,
      kube_api_runtime_config: ['api/all=true'],
      ...each('kube_controller_manager_bind_address kube_scheduler_bind_address', '127.0.0.1'),
      ...each('kube_kubeadm_apiserver_extra_args kube_kubeadm_controller_extra_args', { v: 4 }),
      kube_kubeadm_scheduler_extra_args: { v: 4 },
      ...each('apiserver_extra_volumes controller_manager_extra_volumes scheduler_extra_volumes', volumes),
    },
  ],
  [{ kube_vip_address: '192.0.2.10' }, { kube_vip_interface: 'eth1' }],
  [{ loadbalancer_apiserver: { port: 443 } }, { apiserver_loadbalancer_domain_name: 'lb.test' }],
  [
    { ipv6_stack: true, kube_network_plugin: 'flannel' },
    {
      kube_pods_subnet_ipv6: 'fd00:1::/56',
      kube_service_addresses_ipv6: 'fd00:2::/112',
      kube_network_node_prefix: 25,
      kube_network_node_prefix_ipv6: 118,
      flannel_version: '0.26.7',
      flannel_backend_type: 'host-gw',
    },
  ],
  [
    { kube_network_plugin: 'cilium' },
    {
      ...each('kube_proxy_remove cilium_kube_proxy_replacement', true),
      cilium_version: 'v1.18.2',
      cilium_mtu: '1400',
      cilium_extra_values: { debug: { enabled: true } },
      ...each('cilium_enable_portmap cilium_enable_bpf_masquerade', true),
      ...each(
        'cilium_enable_bgp_control_plane cilium_l2announcements cilium_enable_hubble cilium_enable_hubble_ui',
        true,
      ),
      cilium_tunnel_mode: 'geneve',
      cilium_native_routing_cidr: '10.233.0.0/16',
      cilium_native_routing_cidr_ipv6: 'fd00::/48',
      cilium_operator_replicas: 2,
      cilium_encryption_type: 'wireguard',
    },
  ],
  [
    { kube_network_plugin: 'cilium', cilium_encryption_type: 'wireguard' },
    { ...each('cilium_encryption_enabled cilium_encryption_node_encryption', true), cilium_tunnel_mode: 'disabled' },
  ],
  [{ kube_network_plugin: 'cilium', cilium_tunnel_mode: 'disabled' }, { cilium_auto_direct_node_routes: true }],
  [
    { kube_network_plugin: 'kube-router' },
    { kube_router_run_service_proxy: true, kube_router_version: '2.1.1', kube_router_extra_args: ['--v=2'] },
  ],
  [
    {
      kube_network_plugin: 'custom_cni',
      custom_cni_chart_ref: 'a/a',
      custom_cni_chart_repository_url: 'https://a.test',
      custom_cni_chart_version: '1.0.0',
    },
    {
      ...each('custom_cni_chart_ref custom_cni_chart_release_name custom_cni_chart_namespace', 'b'),
      custom_cni_chart_repository_url: 'https://b.test',
      custom_cni_chart_version: '2.0.0',
      custom_cni_chart_values: { a: 1 },
    },
  ],
  [
    {},
    {
      upstream_dns_servers: ['192.0.2.53'],
      dns_upstream_forward_extra_opts: { policy: 'sequential' },
      ...each('coredns_external_zones nodelocaldns_external_zones', [
        { zones: ['a.test'], nameservers: ['192.0.2.53'] },
      ]),
      ...each('kube_cert_validity_period kube_ca_cert_validity_period', '17520h'),
      ...each('auto_renew_certificates helm_enabled', true),
      ...each(addons, true),
    },
  ],
  [{ nodelocaldns_ip: '' }, { enable_nodelocaldns: true }],
  [
    each(`${addons} auto_renew_certificates`, true),
    {
      auto_renew_certificates_systemd_calendar: 'weekly',
      metrics_server_replicas: 2,
      nodelocaldns_ip: '169.254.1.1',
      ...each('metallb_namespace cert_manager_namespace argocd_namespace dashboard_namespace', 'other'),
      dashboard_replicas: 2,
      metallb_ip_range: ['192.0.2.64/28'],
      metallb_config: { address_pools: { a: { ip_range: ['192.0.2.64/28'] } }, layer2: ['a'] },
      local_path_provisioner_claim_root: '/data/volumes/',
      local_path_provisioner_reclaim_policy: 'Retain',
      local_path_provisioner_is_default_storageclass: 'false',
      gateway_api_channel: 'experimental',
      gateway_api_version: 'v1.2.1',
      cert_manager_version: '1.15.3',
    },
  ],
  [{}, each('kube_encrypt_secret_data kubernetes_audit kube_pod_security_use_default', true)],
  [
    each('kubernetes_audit kube_pod_security_use_default', true),
    {
      audit_log_hostpath: '/data/audit',
      ...each('audit_log_maxsize audit_log_maxbackups audit_log_maxage', 5),
      audit_policy_custom_rules: '- level: Request\n',
      kube_pod_security_default_enforce: 'restricted',
      ...each('kube_pod_security_default_warn kube_pod_security_default_audit', 'baseline'),
      kube_pod_security_default_enforce_version: 'v1.30',
      ...each('kube_pod_security_exemptions_namespaces kube_pod_security_exemptions_usernames', ['a']),
      kube_pod_security_exemptions_runtime_class_names: ['a'],
    },
  ],
  [
    {},
    each(
      'kube_image_repo kubeadm_image_repo docker_image_repo quay_image_repo gcr_image_repo github_image_repo',
      'm.test/a',
    ),
  ],
  [{ helm_enabled: true }, each('files_repo github_url get_helm_url', 'https://m.test')],
  [{ typha_enabled: true }, { typha_replicas: 2 }],
  [{ kubelet_fail_swap_on: false }, { kubelet_swap_behavior: 'NoSwap' }],
  [{ kube_network_plugin: 'flannel' }, { kube_network_node_prefix: 25 }],
  [{ http_proxy: 'http://proxy.test:3128' }, each('no_proxy additional_no_proxy', 'a.test, .b.test')],
  [{ ntp_manage_config: true }, { ntp_servers: ['time.test iburst', '0.pool.test'] }],
  [
    { kube_oidc_auth: true, kube_oidc_url: 'https://a.test', kube_oidc_client_id: 'a', kube_oidc_groups_claim: 'a' },
    {
      kube_oidc_url: 'https://b.test',
      ...each('kube_oidc_client_id kube_oidc_username_claim kube_oidc_groups_claim', 'b'),
      ...each('kube_oidc_username_prefix kube_oidc_groups_prefix', 'oidc:'),
    },
  ],
];

const checksums = each('containerd-2.3.99 runc-1.3.99 cni-plugins-1.9.99 crictl-1.36.99 nerdctl-2.3.99 etcd-3.6.99', {
  amd64: sum,
});

/** Imports the vars. Returns the vars of the roles that site runs, and the `from to` of each mapping that was used. */
async function importVars(vars: Vars) {
  const folder = createInventoryFolder({
    '/inventory.ini':
      '[kube_control_plane]\nc ip=192.0.2.11 ip6=fd00::11\n[etcd]\nc\n[kube_node]\nw ip=192.0.2.12 ip6=fd00::12\n',
    'all.yml': stringify({ enable_nodelocaldns: false, ...vars }, { aliasDuplicateObjects: false }),
  });
  const inventory = readAnsibleInventory(
    join(folder, 'inventory.ini'),
    {
      required: ['controlPlane', 'workers'],
      optional: ['etcd'],
    },
    conventions,
  );
  const translations = translateInventory(inventory, clusterVars, { kubernetes: '1.36.4' });
  const translated = translations.get('c')?.translated ?? [];
  const loaded = await loadFixture(
    {
      files: { 'all.yaml': `${stringify(nestVars(translated))}checksums: ${JSON.stringify(checksums)}\n` },
      hosts: inventory.hosts,
      groups: { controlPlane: ['c'], workers: ['w'], etcd: ['c'] },
    },
    { pins: withPlaceholders(createPins([])) },
  );
  const steps = site
    .build(createCluster(loaded, ['etcd']))
    .flatMap(({ steps: all, hosts }) =>
      all.flatMap((step) =>
        hosts.filter((host) => step.isFor(host)).map((host) => step.prepare(host, loaded.hosts).vars),
      ),
    );
  // kube-router's flags are applied by a function among the vars of its step.
  return { effect: JSON.stringify([steps, loaded.hosts[0]?.vars.network.kubeRouter]), translated };
}

const unused = new Set(varMappings);

it.each(cases.map((row, i) => [i, ...row] as const))(
  'row %i has an effect',
  { timeout: 120_000 },
  async (_, base, tried) => {
    const before = await importVars(base);
    const failures: string[] = [];
    for (const [name, value] of Object.entries(tried)) {
      const after = await importVars({ ...base, [name]: value }).catch(
        (error: unknown) => void failures.push(`${name}: ${String(error)}`),
      );
      if (after?.effect === before.effect) failures.push(`${name} has no effect`);
      const paths =
        after?.translated.filter((leaf) => leaf.name === name).map(({ path }) => `${path.join('.')}.`) ?? [];
      for (const mapping of unused)
        if (mapping.from === name && paths.some((path) => path.startsWith(`${mapping.to}.`))) unused.delete(mapping);
    }
    expect(failures).toEqual([]);
  },
);

it('the rows cover every mapping', () => {
  expect([...unused].map(({ from, to }) => `${from} ${to}`)).toEqual([]);
});
