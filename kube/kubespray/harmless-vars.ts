// Vars that neither table lists are reported for review, unless they are known here to leave the cluster as it is.

import { isEmpty, stringify, type VarLookup } from './converters.ts';
import { type Condition, isDualStack, isOn, usesCalico, usesPlugin, usesRuntime } from './mapping.ts';
import { oidcVars } from './security-mappings.ts';

/** Vars that only control how Kubespray runs, or where it keeps its own files. */
const operational = new Set(
  `bin_dir local_release_dir credentials_dir retry_stagger unsafe_show_logs ignore_assert_errors ping_access_ip
allow_unsupported_distribution_setup download_run_once download_localhost download_force_cache download_cache_dir
download_keep_remote_cache download_container kubectl_localhost kube_script_dir kube_token_dir kube_cert_dir kube_owner
kube_cert_group kubeadm_certificate_key kubeadm_patches_dir default_kubelet_config_dir dynamic_kubelet_configuration_dir
etcd_member_name etcd_retries no_proxy_exclude_workers loadbalancer_apiserver_port loadbalancer_apiserver_healthcheck_port
loadbalancer_apiserver_type calico_cni_name drain_timeout drain_retries drain_grace_period`.split(/\s+/),
);

/** Values of Kubespray's sample inventory with which konverge builds the same cluster. */
const sameValues: Readonly<Record<string, string>> = {
  kube_config_dir: '/etc/kubernetes',
  kube_manifest_dir: '/etc/kubernetes/manifests',
  kube_log_level: '2',
  k8s_image_pull_policy: 'IfNotPresent',
  kube_apiserver_insecure_port: '0',
  ndots: '2',
  remove_anonymous_access: 'false',
  dynamic_kubelet_configuration: 'false',
  podsecuritypolicy_enabled: 'false',
  volume_cross_zone_attachment: 'false',
  persistent_volumes_enabled: 'false',
  enable_coredns_k8s_endpoint_pod_names: 'false',
};

/** The sample derives these from the service network with Jinja filters. */
const derived = ['kube_apiserver_ip', 'skydns_server', 'skydns_server_secondary'];

/** These only select which other vars are converted. */
const selectors = [
  'kube_oidc_auth',
  ...oidcVars,
  'ipv6_stack',
  'enable_dual_stack_networks',
  'kube_vip_enabled',
  'kube_vip_controlplane_enabled',
  'ntp_enabled',
  'ntp_manage_config',
];

const addOns = `metallb ingress_nginx ingress_alb cert_manager metrics_server dashboard local_path_provisioner
local_volume_provisioner cephfs_provisioner rbd_provisioner registry argocd krew helm gateway_api kube_vip cinder_csi
aws_ebs_csi azure_csi gcp_pd_csi vsphere_csi upcloud_csi csi_snapshot_controller node_feature_discovery kata_containers`;

const plugins = ['cilium', 'flannel', 'weave', 'canal', 'macvlan', 'kube-ovn', 'kube-router'];

/** Settings that count only while their feature is on. */
const features: readonly (readonly [RegExp, Condition])[] = [
  ...addOns.split(/\s+/).map((name) => [new RegExp(`^${name}_`), isOn(`${name}_enabled`)] as const),
  ...plugins.map((name) => [new RegExp(`^${name.replace('-', '_')}_`), usesPlugin(name)] as const),
  [/^custom_cni_/, usesPlugin('custom_cni')],
  [/^enable_nat_default_gateway$/, usesPlugin('macvlan')],
  [/^(?:calico|typha)_/, usesCalico],
  [/^docker_(?!image_repo)/, (lookUp) => usesRuntime('docker')(lookUp) || lookUp('etcd_deployment_type') === 'docker'],
  [/^crio_/, usesRuntime('crio')],
  [/^containerd_/, usesRuntime('containerd')],
  [/^ingress_publish_status_address$/, isOn('ingress_nginx_enabled')],
  [/^nodelocaldns_|^enable_nodelocaldns_/, isOn('enable_nodelocaldns')],
  [/coredns_k8s_external/, isOn('enable_coredns_k8s_external')],
  [/^kube_webhook_token_auth_/, isOn('kube_webhook_token_auth')],
  [/^kube_oidc_/, isOn('kube_oidc_auth')],
  [/^kube_encrypt(?:ion)?_/, isOn('kube_encrypt_secret_data')],
  [/^audit_(?:log|policy)_/, isOn('kubernetes_audit')],
  [/^kube_pod_security_/, isOn('kube_pod_security_use_default')],
  [/^nvidia_/, isOn('nvidia_accelerator_enabled')],
  [/^ntp_/, isOn('ntp_enabled')],
  [/_ipv6$/, isDualStack],
  [/^(?:external_)?openstack_/, (lookUp) => !isEmpty(lookUp('cloud_provider'))],
];

/** Tests whether a var that neither table lists is known to make no difference. */
export function isHarmless(name: string, lookUp: VarLookup, isSet: (name: string) => boolean): boolean {
  if (operational.has(name)) return true;
  const value = lookUp(name);
  if (name === 'access_ip') return value !== undefined && value === (lookUp('ip') ?? lookUp('ansible_host'));
  if (derived.includes(name)) return value === undefined;
  if (selectors.includes(name)) return value !== undefined;
  if (Object.hasOwn(sameValues, name)) return sameValues[name] === stringify(value);
  return features.some(([pattern, isEnabled]) => pattern.test(name) && isKnownOff(isEnabled, lookUp, isSet));
}

/** A feature whose switch is an unresolved expression may be on. */
function isKnownOff(isEnabled: Condition, lookUp: VarLookup, isSet: (name: string) => boolean): boolean {
  const switches: string[] = [];
  const isOff = !isEnabled((name) => {
    switches.push(name);
    return lookUp(name);
  });
  return isOff && switches.every((name) => !isSet(name) || lookUp(name) !== undefined);
}
