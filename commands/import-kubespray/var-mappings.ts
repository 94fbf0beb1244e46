import { isTruthy, stringify } from '../../lib/ansible/jinja.ts';
import { addonMappings } from './addon-mappings.ts';
import { componentMappings } from './component-mappings.ts';
import {
  isOff,
  selectNtpSources,
  splitList,
  toEtcdFlags,
  toFlag,
  toMebibytes,
  toNumber,
  toStringList,
  toSysctlMap,
  toVersion,
  type VarLookup,
} from './converters.ts';
import {
  type Condition,
  copiesProxy,
  isOn,
  omitValue,
  section,
  usesRuntime,
  usesStackedEtcd,
  type VarMapping,
} from './mapping.ts';
import { mirrorMappings } from './mirror-mappings.ts';
import { networkMappings } from './network-mappings.ts';
import { securityMappings } from './security-mappings.ts';

const cluster: readonly VarMapping[] = [
  { from: 'cluster_name', to: 'cluster.name' },
  { from: 'cluster_name', to: 'cluster.dnsDomain', remark: 'Kubespray uses the name as the DNS domain' },
  ...section('cluster', [
    ['dns_domain', 'dnsDomain'],
    ['kube_apiserver_port', 'apiPort', toNumber],
    ['supplementary_addresses_in_ssl_keys', 'certSANs', toStringList],
  ]),
  {
    from: 'etcd_deployment_type',
    to: 'cluster.etcd',
    convert: (_, lookUp) => (usesStackedEtcd(lookUp) ? 'stacked' : 'external'),
    remark: '`kubeadm` becomes `stacked`, other values become `external`',
  },
  { from: 'etcd_kubeadm_enabled', to: 'cluster.etcd', convert: (value) => (isTruthy(value) ? 'stacked' : undefined) },
  { from: 'kubeadm_ignore_preflight_errors', to: 'kubeadm.ignorePreflightErrors', convert: toStringList },
  ...section('versions', [
    ['kube_version', 'kubernetes', toVersion],
    ['containerd_version', 'containerd', toVersion],
    ['runc_version', 'runc', toVersion],
    ['cni_version', 'cniPlugins', toVersion],
    ['crictl_version', 'crictl', toVersion],
    ['nerdctl_version', 'nerdctl', toVersion],
    ['pod_infra_version', 'pause', toVersion],
  ]),
];

const containerd: readonly VarMapping[] = section(
  'containerd',
  [
    ['containerd_storage_dir', 'root'],
    ['containerd_limit_open_file_num', 'openFiles', toNumber],
  ],
  { when: usesRuntime('containerd') },
);

const toBytesFlag = (value: unknown): string => {
  const mebibytes = toMebibytes(value);
  return stringify(typeof mebibytes === 'number' ? mebibytes * 1_048_576 : value);
};

const etcdFlags = (prefix: string) =>
  [
    ['etcd_compaction_retention', `${prefix}.auto-compaction-retention`, toFlag],
    ['etcd_max_request_bytes', `${prefix}.max-request-bytes`, toFlag],
    ['etcd_listen_metrics_urls', `${prefix}.listen-metrics-urls`, toFlag],
    ['etcd_metrics', `${prefix}.metrics`, toFlag],
    ['etcd_log_level', `${prefix}.log-level`, toFlag],
    ['etcd_extra_vars', prefix, toEtcdFlags],
  ] as const;

const external = { when: (lookUp: VarLookup) => !usesStackedEtcd(lookUp), remark: 'external etcd' };

const etcd: readonly VarMapping[] = [
  { from: 'etcd_data_dir', to: 'etcd.dataDir' },
  { from: 'etcd_version', to: 'versions.etcd', convert: toVersion, ...external },
  ...section(
    'etcd',
    [
      ['etcd_heartbeat_interval', 'heartbeatInterval', toNumber],
      ['etcd_election_timeout', 'electionTimeout', toNumber],
      ['etcd_snapshot_count', 'snapshotCount', toNumber],
      ['etcd_quota_backend_bytes', 'quota', toMebibytes],
      ['etcd_metrics_port', 'extraArgs.listen-metrics-urls', (port) => `http://0.0.0.0:${stringify(port)}`],
      ...etcdFlags('extraArgs'),
    ],
    external,
  ),
  ...section(
    'kubeadm',
    [
      ['etcd_heartbeat_interval', 'etcdExtraArgs.heartbeat-interval', toFlag],
      ['etcd_election_timeout', 'etcdExtraArgs.election-timeout', toFlag],
      ['etcd_snapshot_count', 'etcdExtraArgs.snapshot-count', toFlag],
      ['etcd_quota_backend_bytes', 'etcdExtraArgs.quota-backend-bytes', toBytesFlag],
      ...etcdFlags('etcdExtraArgs'),
    ],
    { when: usesStackedEtcd, remark: 'stacked etcd' },
  ),
];

/** `8760h` → 365. Kubespray's default, which is also kubeadm's, sets nothing. */
const toDays = (standard: number) => (value: unknown) => {
  const hours = /^(\d+)h(?:0m0s)?$/.exec(stringify(value))?.[1];
  return hours === undefined ? value : omitValue(standard)(Math.ceil(Number(hours) / 24));
};

const certificates: readonly VarMapping[] = [
  ...section('certificates', [
    ['kube_cert_validity_period', 'validityDays', toDays(365)],
    ['kube_ca_cert_validity_period', 'caValidityDays', toDays(3650)],
    ['auto_renew_certificates', 'schedule', (value) => (isTruthy(value) ? 'monthly' : undefined)],
  ]),
  {
    from: 'auto_renew_certificates_systemd_calendar',
    to: 'certificates.schedule',
    when: isOn('auto_renew_certificates'),
    remark: 'with `auto_renew_certificates`',
  },
];

const managesTime: Condition = (lookUp) => !isOff(lookUp('ntp_enabled'));

const host: readonly VarMapping[] = [
  { from: 'https_proxy', to: 'proxy.http', remark: 'unless `http_proxy` is set' },
  { from: 'http_proxy', to: 'proxy.http' },
  { from: 'https_proxy', to: 'proxy.https' },
  ...section(
    'proxy',
    [
      ['additional_no_proxy', 'except', splitList],
      ['no_proxy', 'except', splitList],
    ],
    { when: copiesProxy },
  ),
  { from: 'additional_sysctl', to: 'sysctl', convert: toSysctlMap, remark: 'converted to a map' },
  ...section(
    'chrony',
    [
      ['ntp_servers', 'servers', selectNtpSources('servers')],
      ['ntp_servers', 'pools', selectNtpSources('pools')],
    ],
    {
      when: (lookUp) => managesTime(lookUp) && isOn('ntp_manage_config')(lookUp),
      remark: 'with `ntp_manage_config`; names that contain `pool` are pools',
    },
  ),
  { from: 'ntp_timezone', to: 'timezone', when: managesTime },
  {
    from: 'preinstall_selinux_state',
    to: 'selinux',
    convert: omitValue('disabled'),
    dropped: { list: (value) => (value === 'disabled' ? [value] : []), alternative: 'SELinux is set to permissive' },
  },
];

/** Later entries override earlier entries with the same `to`. Maps are merged. */
export const varMappings: readonly VarMapping[] = [
  ...cluster,
  ...networkMappings,
  ...containerd,
  ...mirrorMappings,
  ...etcd,
  ...componentMappings,
  ...securityMappings,
  ...certificates,
  ...addonMappings,
  ...host,
];
