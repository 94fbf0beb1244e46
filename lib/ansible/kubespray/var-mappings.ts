import {
  bare,
  flagTexts,
  isTrue,
  type Meanings,
  mebibytes,
  number,
  part,
  registries,
  settings,
  timeServers,
  words,
} from './converters.ts';

/** A var of Kubespray, or of inventories like its own, and what says the same here. */
export interface VarMapping {
  readonly from: string;
  /** the path of our var */
  readonly to: string;
  /** their value in our words, undefined = it asks for nothing here; without it the value is the same */
  readonly convert?: (value: unknown, vars: Meanings) => unknown;
  /** what differs, for the operator */
  readonly remark?: string;
}

const unless = (nothing: unknown) => (value: unknown) => (value === nothing ? undefined : value);
/** An encapsulation that is not `Never` is the one that is meant. */
const mode = (value: unknown): unknown => (value === 'Never' ? undefined : value);
const encapsulation = (name: string) => (value: unknown) => (value === 'Never' ? undefined : name);

/** Later ones win over earlier ones with the same `ours`. */
export const varMappings: readonly VarMapping[] = [
  { from: 'cluster_name', to: 'cluster.dnsDomain', remark: 'there the name is the DNS domain' },
  { from: 'dns_domain', to: 'cluster.dnsDomain' },
  { from: 'kube_pods_subnet', to: 'cluster.podSubnet' },
  { from: 'kube_service_addresses', to: 'cluster.serviceSubnet' },
  { from: 'kube_vip_address', to: 'cluster.endpoint.vip', remark: 'keepalived holds it' },
  { from: 'loadbalancer_apiserver', to: 'cluster.endpoint.vip', convert: part('address'), remark: 'its `address`' },
  {
    from: 'loadbalancer_apiserver',
    to: 'cluster.endpoint.port',
    convert: (value) => unless(6443)(part('port')(value)),
    remark: 'its `port`; not 6443, which the API server itself has',
  },
  { from: 'kube_apiserver_port', to: 'cluster.apiPort', convert: number },
  { from: 'apiserver_loadbalancer_domain_name', to: 'cluster.endpoint.name' },
  { from: 'supplementary_addresses_in_ssl_keys', to: 'cluster.certSANs', convert: words },
  {
    from: 'etcd_deployment_type',
    to: 'cluster.etcd',
    convert: (value) => (value === 'kubeadm' ? 'stacked' : 'external'),
    remark: '`kubeadm` is `stacked`, all others are `external`',
  },

  { from: 'kube_version', to: 'versions.kubernetes', convert: bare },
  { from: 'containerd_version', to: 'versions.containerd', convert: bare },
  { from: 'runc_version', to: 'versions.runc', convert: bare },
  { from: 'cni_version', to: 'versions.cniPlugins', convert: bare },
  { from: 'crictl_version', to: 'versions.crictl', convert: bare },
  { from: 'nerdctl_version', to: 'versions.nerdctl', convert: bare },
  { from: 'calico_version', to: 'versions.calico', convert: bare },
  { from: 'etcd_version', to: 'versions.etcd', convert: bare },
  { from: 'pod_infra_version', to: 'versions.pause', convert: bare },

  {
    from: 'kube_network_plugin',
    to: 'network.plugin',
    convert: (value) => (value === 'calico' ? 'calico' : 'none'),
    remark: 'any other than `calico` is `none`: apply its manifest yourself, or name it in `network.manifest`',
  },
  { from: 'calico_ipip_mode', to: 'calico.encapsulation', convert: encapsulation('ipip'), remark: 'unless `Never`' },
  { from: 'calico_ipip_mode', to: 'calico.mode', convert: mode, remark: 'unless `Never`' },
  { from: 'calico_vxlan_mode', to: 'calico.encapsulation', convert: encapsulation('vxlan'), remark: 'unless `Never`' },
  { from: 'calico_vxlan_mode', to: 'calico.mode', convert: mode, remark: 'unless `Never`' },
  { from: 'calico_mtu', to: 'calico.mtu', convert: number },
  { from: 'calico_veth_mtu', to: 'calico.mtu', convert: number },
  { from: 'calico_ip_auto_method', to: 'calico.autodetection' },
  {
    from: 'typha_enabled',
    to: 'calico.variant',
    convert: (value) => (isTrue(value) ? 'typha' : 'plain'),
    remark: 'true is `typha`, false is `plain`',
  },
  { from: 'typha_replicas', to: 'calico.typhaReplicas', convert: number },

  { from: 'containerd_registries_mirrors', to: 'containerd.registries', convert: registries, remark: 'by registry' },
  { from: 'etcd_data_dir', to: 'etcd.dataDir' },
  { from: 'etcd_heartbeat_interval', to: 'etcd.heartbeatInterval', convert: number },
  { from: 'etcd_election_timeout', to: 'etcd.electionTimeout', convert: number },
  { from: 'etcd_snapshot_count', to: 'etcd.snapshotCount', convert: number },
  { from: 'etcd_quota_backend_bytes', to: 'etcd.quota', convert: mebibytes, remark: 'in MiB' },

  { from: 'kubelet_config_extra_args', to: 'kubeadm.kubelet' },
  { from: 'kubelet_max_pods', to: 'kubeadm.kubelet.maxPods', convert: number },
  { from: 'kubelet_shutdown_grace_period', to: 'kubeadm.kubelet.shutdownGracePeriod' },
  {
    from: 'kubelet_shutdown_grace_period_critical_pods',
    to: 'kubeadm.kubelet.shutdownGracePeriodCriticalPods',
  },
  { from: 'kubelet_logfiles_max_nr', to: 'kubeadm.kubelet.containerLogMaxFiles', convert: number },
  { from: 'kubelet_logfiles_max_size', to: 'kubeadm.kubelet.containerLogMaxSize' },
  { from: 'kube_proxy_mode', to: 'kubeadm.kubeProxy.mode' },
  { from: 'kube_kubeadm_apiserver_extra_args', to: 'kubeadm.apiServerExtraArgs', convert: flagTexts },
  { from: 'kube_kubeadm_controller_extra_args', to: 'kubeadm.controllerManagerExtraArgs', convert: flagTexts },
  { from: 'kube_kubeadm_scheduler_extra_args', to: 'kubeadm.schedulerExtraArgs', convert: flagTexts },
  { from: 'kubeadm_ignore_preflight_errors', to: 'kubeadm.ignorePreflightErrors', convert: words },

  { from: 'additional_sysctl', to: 'sysctl', convert: settings, remark: 'a map of names and values' },
  { from: 'ntp_servers', to: 'chrony.servers', convert: timeServers(false), remark: 'with `ntp_manage_config: true`' },
  { from: 'ntp_servers', to: 'chrony.pools', convert: timeServers(true), remark: 'those named pool; likewise' },
  { from: 'ntp_timezone', to: 'timezone' },
  {
    from: 'preinstall_selinux_state',
    to: 'selinux',
    convert: unless('disabled'),
    remark: '`disabled` is not: permissive does the same',
  },
  { from: 'kube_vip_interface', to: 'keepalived.interface' },
];
