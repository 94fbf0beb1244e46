import {
  isTruthy,
  selectField,
  selectNtpSources,
  toMebibytes,
  toNumber,
  toRegistries,
  toStringList,
  toStringMap,
  toSysctlMap,
  toVersion,
  type VarLookup,
} from './converters.ts';

/** Maps a var of Kubespray, or of a similar inventory, to a konverge var. */
export interface VarMapping {
  readonly from: string;
  /** The dotted path of the konverge var. */
  readonly to: string;
  /** Converts the value, or returns undefined to set nothing. By default the value is copied. */
  readonly convert?: (value: unknown, lookUp: VarLookup) => unknown;
  /** A remark for the table in the docs. */
  readonly remark?: string;
}

const omitValue = (omitted: unknown) => (value: unknown) => (value === omitted ? undefined : value);
/** The encapsulation whose mode is not `Never` is the one in use. */
const toEncapsulation = (name: string) => (value: unknown) => (value === 'Never' ? undefined : name);

/** Later entries override earlier entries with the same `to`. */
export const varMappings: readonly VarMapping[] = [
  { from: 'cluster_name', to: 'cluster.dnsDomain', remark: 'Kubespray uses the name as the DNS domain' },
  { from: 'dns_domain', to: 'cluster.dnsDomain' },
  { from: 'kube_pods_subnet', to: 'cluster.podSubnet' },
  { from: 'kube_service_addresses', to: 'cluster.serviceSubnet' },
  { from: 'kube_vip_address', to: 'cluster.endpoint.vip', remark: 'managed by keepalived' },
  {
    from: 'loadbalancer_apiserver',
    to: 'cluster.endpoint.vip',
    convert: selectField('address'),
    remark: 'the `address` field',
  },
  {
    from: 'loadbalancer_apiserver',
    to: 'cluster.endpoint.port',
    convert: (value) => omitValue(6443)(selectField('port')(value)),
    remark: 'the `port` field, unless it is 6443, which the API server uses',
  },
  { from: 'kube_apiserver_port', to: 'cluster.apiPort', convert: toNumber },
  { from: 'apiserver_loadbalancer_domain_name', to: 'cluster.endpoint.name' },
  { from: 'supplementary_addresses_in_ssl_keys', to: 'cluster.certSANs', convert: toStringList },
  {
    from: 'etcd_deployment_type',
    to: 'cluster.etcd',
    convert: (value) => (value === 'kubeadm' ? 'stacked' : 'external'),
    remark: '`kubeadm` becomes `stacked`, other values become `external`',
  },

  { from: 'kube_version', to: 'versions.kubernetes', convert: toVersion },
  { from: 'containerd_version', to: 'versions.containerd', convert: toVersion },
  { from: 'runc_version', to: 'versions.runc', convert: toVersion },
  { from: 'cni_version', to: 'versions.cniPlugins', convert: toVersion },
  { from: 'crictl_version', to: 'versions.crictl', convert: toVersion },
  { from: 'nerdctl_version', to: 'versions.nerdctl', convert: toVersion },
  { from: 'calico_version', to: 'versions.calico', convert: toVersion },
  { from: 'etcd_version', to: 'versions.etcd', convert: toVersion },
  { from: 'pod_infra_version', to: 'versions.pause', convert: toVersion },

  {
    from: 'kube_network_plugin',
    to: 'network.plugin',
    convert: (value) => (value === 'calico' ? 'calico' : 'none'),
    remark: 'values other than `calico` become `none`: apply the manifest yourself, or set `network.manifest`',
  },
  { from: 'calico_ipip_mode', to: 'calico.encapsulation', convert: toEncapsulation('ipip'), remark: 'unless `Never`' },
  { from: 'calico_ipip_mode', to: 'calico.mode', convert: omitValue('Never'), remark: 'unless `Never`' },
  {
    from: 'calico_vxlan_mode',
    to: 'calico.encapsulation',
    convert: toEncapsulation('vxlan'),
    remark: 'unless `Never`',
  },
  { from: 'calico_vxlan_mode', to: 'calico.mode', convert: omitValue('Never'), remark: 'unless `Never`' },
  { from: 'calico_mtu', to: 'calico.mtu', convert: toNumber },
  { from: 'calico_veth_mtu', to: 'calico.mtu', convert: toNumber },
  { from: 'calico_ip_auto_method', to: 'calico.autodetection' },
  {
    from: 'typha_enabled',
    to: 'calico.variant',
    convert: (value) => (isTruthy(value) ? 'typha' : 'plain'),
    remark: 'true becomes `typha`, false becomes `plain`',
  },
  { from: 'typha_replicas', to: 'calico.typhaReplicas', convert: toNumber },

  {
    from: 'containerd_registries_mirrors',
    to: 'containerd.registries',
    convert: toRegistries,
    remark: 'keyed by registry',
  },
  { from: 'etcd_data_dir', to: 'etcd.dataDir' },
  { from: 'etcd_heartbeat_interval', to: 'etcd.heartbeatInterval', convert: toNumber },
  { from: 'etcd_election_timeout', to: 'etcd.electionTimeout', convert: toNumber },
  { from: 'etcd_snapshot_count', to: 'etcd.snapshotCount', convert: toNumber },
  { from: 'etcd_quota_backend_bytes', to: 'etcd.quota', convert: toMebibytes, remark: 'in MiB' },

  { from: 'kubelet_config_extra_args', to: 'kubeadm.kubelet' },
  { from: 'kubelet_max_pods', to: 'kubeadm.kubelet.maxPods', convert: toNumber },
  { from: 'kubelet_shutdown_grace_period', to: 'kubeadm.kubelet.shutdownGracePeriod' },
  {
    from: 'kubelet_shutdown_grace_period_critical_pods',
    to: 'kubeadm.kubelet.shutdownGracePeriodCriticalPods',
  },
  { from: 'kubelet_logfiles_max_nr', to: 'kubeadm.kubelet.containerLogMaxFiles', convert: toNumber },
  { from: 'kubelet_logfiles_max_size', to: 'kubeadm.kubelet.containerLogMaxSize' },
  { from: 'kube_proxy_mode', to: 'kubeadm.kubeProxy.mode' },
  { from: 'kube_kubeadm_apiserver_extra_args', to: 'kubeadm.apiServerExtraArgs', convert: toStringMap },
  { from: 'kube_kubeadm_controller_extra_args', to: 'kubeadm.controllerManagerExtraArgs', convert: toStringMap },
  { from: 'kube_kubeadm_scheduler_extra_args', to: 'kubeadm.schedulerExtraArgs', convert: toStringMap },
  { from: 'kubeadm_ignore_preflight_errors', to: 'kubeadm.ignorePreflightErrors', convert: toStringList },

  { from: 'additional_sysctl', to: 'sysctl', convert: toSysctlMap, remark: 'converted to a map' },
  {
    from: 'ntp_servers',
    to: 'chrony.servers',
    convert: selectNtpSources('servers'),
    remark: 'only with `ntp_manage_config: true`',
  },
  {
    from: 'ntp_servers',
    to: 'chrony.pools',
    convert: selectNtpSources('pools'),
    remark: 'names that contain `pool`; only with `ntp_manage_config: true`',
  },
  { from: 'ntp_timezone', to: 'timezone' },
  {
    from: 'preinstall_selinux_state',
    to: 'selinux',
    convert: omitValue('disabled'),
    remark: '`disabled` is not converted; use `permissive`',
  },
  { from: 'kube_vip_interface', to: 'keepalived.interface' },
];
