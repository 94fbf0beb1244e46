// Mappings to the flags and fields of Kubernetes' components, after Kubespray's kubeadm and kubelet templates.

import { pluginsWithConfiguration } from '../../kube/kubeadm/admission-plugins.ts';
import { stringify } from '../../lib/ansible/jinja.ts';
import {
  isOff,
  selectField,
  splitList,
  toBoolean,
  toFeatureGates,
  toFlag,
  toFlagMap,
  toLabels,
  toNumber,
  toStringList,
  toStringMap,
  toTaints,
  toVolumes,
  type VarLookup,
} from './converters.ts';
import { isUnset, omitValue, removesKubeProxy, section, type VarMapping } from './mapping.ts';

const toBooleanFlag = (value: unknown): string => stringify(toBoolean(value));

/** `kube_feature_gates` applies to a component unless it has its own list. */
const featureGates = (own: string, to: string, convert: (value: unknown) => unknown): readonly VarMapping[] => [
  { from: 'kube_feature_gates', to, convert, when: isUnset(own), remark: `unless \`${own}\` is set` },
  { from: own, to, convert },
];

const reserved = (scope: string): readonly VarMapping[] =>
  section(
    `kubeadm.kubelet.${scope}Reserved`,
    ['cpu', 'memory', 'ephemeral-storage', 'pid'].map((resource) => [
      `${scope}_${resource.replace('-', '_')}_reserved`,
      resource,
      stringify,
    ]),
  );

const kubelet: readonly VarMapping[] = [
  ...section('kubeadm.kubelet', [
    ['kubelet_max_pods', 'maxPods', toNumber],
    ['kubelet_pod_pids_limit', 'podPidsLimit', toNumber],
    ['kubelet_shutdown_grace_period', 'shutdownGracePeriod'],
    ['kubelet_shutdown_grace_period_critical_pods', 'shutdownGracePeriodCriticalPods'],
    ['kubelet_logfiles_max_nr', 'containerLogMaxFiles', toNumber],
    ['kubelet_logfiles_max_size', 'containerLogMaxSize'],
    ['kubelet_status_update_frequency', 'nodeStatusUpdateFrequency'],
    ['kubelet_image_gc_high_threshold', 'imageGCHighThresholdPercent', toNumber],
    ['kubelet_image_gc_low_threshold', 'imageGCLowThresholdPercent', toNumber],
    ['kubelet_cpu_manager_policy', 'cpuManagerPolicy'],
    ['kubelet_topology_manager_policy', 'topologyManagerPolicy'],
    ['kubelet_topology_manager_scope', 'topologyManagerScope'],
    ['kubelet_seccomp_default', 'seccompDefault', toBoolean],
    ['kubelet_rotate_server_certificates', 'serverTLSBootstrap', (value) => omitValue(false)(toBoolean(value))],
    ['kubelet_fail_swap_on', 'failSwapOn', (value) => omitValue(true)(toBoolean(value))],
    ['kube_read_only_port', 'readOnlyPort', toNumber],
    ['kube_resolv_conf', 'resolvConf'],
    ['eviction_hard', 'evictionHard', toStringMap],
    ['tls_min_version', 'tlsMinVersion'],
    ['tls_cipher_suites', 'tlsCipherSuites', toStringList],
  ]),
  {
    from: 'kubelet_swap_behavior',
    to: 'kubeadm.kubelet.memorySwap.swapBehavior',
    when: (lookUp) => isOff(lookUp('kubelet_fail_swap_on')),
    remark: 'with `kubelet_fail_swap_on: false`',
  },
  ...reserved('kube'),
  ...reserved('system'),
  ...featureGates('kubelet_feature_gates', 'kubeadm.kubelet.featureGates', toFeatureGates),
  { from: 'kubelet_config_extra_args', to: 'kubeadm.kubelet' },
  { from: 'kubelet_custom_flags', to: 'kubeadm.kubeletExtraArgs', convert: toFlagMap },
];

const withKubeProxy = (mapping: VarMapping): VarMapping => ({
  ...mapping,
  when: (lookUp) => !removesKubeProxy(lookUp) && mapping.when?.(lookUp) !== false,
});

const kubeProxy: readonly VarMapping[] = [
  ...section(
    'kubeadm.kubeProxy',
    [
      ['kube_proxy_mode', 'mode'],
      ['kube_proxy_metrics_bind_address', 'metricsBindAddress'],
      ['kube_proxy_masquerade_all', 'iptables.masqueradeAll', toBoolean],
      ['kube_proxy_conntrack_max_per_core', 'conntrack.maxPerCore', toNumber],
      ['kube_proxy_conntrack_min', 'conntrack.min', toNumber],
      ['kube_proxy_nodeport_addresses_cidr', 'nodePortAddresses', splitList],
      ['kube_proxy_nodeport_addresses', 'nodePortAddresses', splitList],
    ],
    { when: (lookUp) => !removesKubeProxy(lookUp) },
  ),
  ...section(
    'kubeadm.kubeProxy.ipvs',
    [
      ['kube_proxy_strict_arp', 'strictARP', (value) => omitValue(false)(toBoolean(value))],
      ['kube_proxy_scheduler', 'scheduler'],
      ['kube_proxy_exclude_cidrs', 'excludeCIDRs', splitList],
    ],
    {
      when: (lookUp) => !removesKubeProxy(lookUp) && (lookUp('kube_proxy_mode') ?? 'ipvs') === 'ipvs',
      remark: 'in IPVS mode',
    },
  ),
  ...featureGates('kube_proxy_feature_gates', 'kubeadm.kubeProxy.featureGates', toFeatureGates).map(withKubeProxy),
];

/** The mappings that the three control-plane components share. `names` are Kubespray's names for one of them. */
const controlPlane = (component: string, name: string, volumes: string): readonly VarMapping[] => [
  ...section(`kubeadm.${component}ExtraArgs`, [
    ['kube_profiling', 'profiling', toBooleanFlag],
    ['tls_min_version', 'tls-min-version', toFlag],
    ['tls_cipher_suites', 'tls-cipher-suites', toFlag],
    [`kube_kubeadm_${name}_extra_args`, '', toStringMap],
  ]),
  ...featureGates(`kube_${name}_feature_gates`, `kubeadm.${component}ExtraArgs.feature-gates`, toFlag),
  { from: `${volumes}_extra_volumes`, to: `kubeadm.${component}ExtraVolumes`, convert: toVolumes },
];

/** Kubespray generates the configuration of these plugins, which the import does not convert. */
function listUnconfiguredPlugins(value: unknown, lookUp: VarLookup): readonly string[] {
  if (selectField('admission-control-config-file')(lookUp('kube_kubeadm_apiserver_extra_args')) !== undefined)
    return [];
  return splitList(value).filter((name) => pluginsWithConfiguration.includes(name));
}

const admissionPlugins: VarMapping = {
  from: 'kube_apiserver_enable_admission_plugins',
  to: 'kubeadm.apiServerExtraArgs.enable-admission-plugins',
  convert(value, lookUp) {
    const unconfigured = listUnconfiguredPlugins(value, lookUp);
    return (
      splitList(value)
        .filter((name) => !unconfigured.includes(name))
        .join(',') || undefined
    );
  },
  dropped: {
    list: listUnconfiguredPlugins,
    alternative:
      'left out; to enable it, also supply an AdmissionConfiguration in componentFiles.apiServer with flag: admission-control-config-file, in place of security.podSecurity',
  },
};

const apiServer: readonly VarMapping[] = [
  admissionPlugins,
  ...section('kubeadm.apiServerExtraArgs', [
    ['kube_apiserver_node_port_range', 'service-node-port-range', toFlag],
    ['kube_apiserver_disable_admission_plugins', 'disable-admission-plugins', toFlag],
    ['kube_apiserver_request_timeout', 'request-timeout', toFlag],
    ['kube_apiserver_pod_eviction_not_ready_timeout_seconds', 'default-not-ready-toleration-seconds', toFlag],
    ['kube_apiserver_pod_eviction_unreachable_timeout_seconds', 'default-unreachable-toleration-seconds', toFlag],
    ['kube_api_runtime_config', 'runtime-config', toFlag],
    ['kube_api_aggregator_routing', 'enable-aggregator-routing', toBooleanFlag],
    ['event_ttl_duration', 'event-ttl', (value) => omitValue('1h0m0s')(toFlag(value))],
  ]),
  ...controlPlane('apiServer', 'apiserver', 'apiserver'),
];

const controllers: readonly VarMapping[] = [
  ...section('kubeadm.controllerManagerExtraArgs', [
    ['kube_controller_manager_bind_address', 'bind-address', toFlag],
    ['kube_controller_node_monitor_grace_period', 'node-monitor-grace-period', toFlag],
    ['kube_controller_node_monitor_period', 'node-monitor-period', toFlag],
    ['kube_controller_terminated_pod_gc_threshold', 'terminated-pod-gc-threshold', toFlag],
  ]),
  ...controlPlane('controllerManager', 'controller', 'controller_manager'),
  { from: 'kube_scheduler_bind_address', to: 'kubeadm.schedulerExtraArgs.bind-address', convert: toFlag },
  ...controlPlane('scheduler', 'scheduler', 'scheduler'),
];

const node = section('node', [
  ['node_labels', 'labels', toLabels],
  ['node_taints', 'taints', toTaints],
]);

export const componentMappings: readonly VarMapping[] = [
  ...kubelet,
  ...node,
  ...kubeProxy,
  ...apiServer,
  ...controllers,
];
