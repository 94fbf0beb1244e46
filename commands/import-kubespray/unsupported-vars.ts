import { stringify } from '../../lib/ansible/jinja.ts';
import { isEmpty, isOff, type VarLookup } from './converters.ts';
import {
  type Condition,
  copiesProxy,
  isOn,
  isUnset,
  needsKubeProxy,
  usesCalico,
  usesPlugin,
  usesRuntime,
  usesStackedEtcd,
} from './mapping.ts';
import { builtInPlugins, hasVip, usesCustomChart } from './network-mappings.ts';

/** A Kubespray var that affects the cluster and has no direct konverge equivalent. */
export interface UnsupportedVar {
  readonly name: string;
  /** What to do instead. */
  readonly alternative: string;
  /** The only values that match konverge's behavior. Default: false, empty and `none`. */
  readonly harmless?: readonly string[];
  /** Kubespray compares the value as it is, so `Calico` is not `calico`. */
  readonly isCaseSensitive?: true;
  /** Whether the var has an effect in Kubespray, given the host's other vars. */
  readonly when?: Condition;
}

const each = (names: string, rest: Omit<UnsupportedVar, 'name'>): readonly UnsupportedVar[] =>
  names.split(/\s+/).map((name) => ({ name, ...rest }));

const addOns = `enable_dns_autoscaler cloud_provider external_cloud_provider ingress_alb_enabled
local_volume_provisioner_enabled registry_enabled deploy_netchecker
node_feature_discovery_enabled nvidia_accelerator_enabled kube_network_plugin_multus kube_vip_services_enabled`;

const apiServerFile = 'supply its file with componentFiles.apiServer';
const inExtra = 'set it in containerd.extra';
const containerd = usesRuntime('containerd');
const inCalico = "configure it with Calico's own resources after the cluster is created";

/** In the order of reporting, with the most significant differences first. */
export const unsupportedVars: readonly UnsupportedVar[] = [
  {
    name: 'kube_network_plugin',
    alternative: 'set network.plugin to chart or manifest, and name its source',
    harmless: [...builtInPlugins, 'cni', 'none'],
    isCaseSensitive: true,
    when: (lookUp) => !usesCustomChart(lookUp),
  },
  {
    name: 'container_manager',
    alternative: 'only containerd is supported',
    harmless: ['containerd'],
    isCaseSensitive: true,
  },
  { name: 'kube_vip_enabled', alternative: "put kube-vip's manifest in staticPods", when: (lookUp) => !hasVip(lookUp) },
  {
    name: 'kube_vip_bgp_enabled',
    alternative:
      "keepalived has no BGP; put kube-vip's manifest in staticPods, and its address in cluster.endpoint.host",
    when: isOn('kube_vip_enabled'),
  },
  { name: 'ipv4_stack', alternative: 'IPv6 is supported only together with IPv4', harmless: ['true'] },
  { name: 'kube_proxy_remove', alternative: 'this network plugin needs kube-proxy', when: needsKubeProxy },
  { name: 'registry_host', alternative: 'set mirror.imageRepository', when: isUnset('kube_image_repo') },
  {
    name: 'dl_k8s_io_url',
    alternative: 'Kubernetes is installed from packages; set mirror.kubernetesPackages',
    harmless: ['https://dl.k8s.io'],
  },
  ...each('no_proxy additional_no_proxy', {
    alternative: 'set proxy.except, if you set a proxy',
    when: (lookUp) => !copiesProxy(lookUp),
  }),
  { name: 'https_proxy_cert_file', alternative: 'put the certificate in trustedCAs' },
  {
    name: 'containerd_registry_auth',
    alternative: 'passwords are not copied; set containerd.logins.HOST: { user, password }',
  },
  { name: 'containerd_default_runtime', alternative: inExtra, harmless: ['runc'], when: containerd },
  { name: 'containerd_snapshotter', alternative: inExtra, harmless: ['overlayfs'], when: containerd },
  { name: 'containerd_state_dir', alternative: inExtra, harmless: ['/run/containerd'], when: containerd },
  ...each('containerd_additional_runtimes containerd_extra_args containerd_discard_unpacked_layers', {
    alternative: inExtra,
    when: containerd,
  }),
  {
    name: 'containerd_base_runtime_spec_rlimit_nofile',
    alternative: 'containers inherit containerd.openFiles, 1048576 by default',
    when: containerd,
  },
  ...each('kata_containers_enabled gvisor_enabled crun_enabled youki_enabled', {
    alternative: 'install the runtime yourself, and add it in containerd.extra',
  }),
  { name: 'etcd_version', alternative: 'kubeadm selects the version of a stacked etcd', when: usesStackedEtcd },
  { name: 'etcd_events_cluster_enabled', alternative: 'events are stored in the main etcd' },
  {
    name: 'kube_encryption_algorithm',
    alternative: 'the provider is always secretbox, with a key that konverge generates',
    harmless: ['secretbox'],
    when: isOn('kube_encrypt_secret_data'),
  },
  ...each('kubernetes_audit_webhook kube_token_auth kube_webhook_token_auth kube_webhook_authorization', {
    alternative: apiServerFile,
  }),
  { name: 'kube_oidc_ca_file', alternative: 'set ca: !file PATH in security.oidc', when: isOn('kube_oidc_auth') },
  { name: 'kube_api_anonymous_auth', alternative: "haproxy's health checks need anonymous access", harmless: ['true'] },
  { name: 'kubeadm_patches', alternative: 'kubeadm.pods, kubeadm.*ExtraArgs and kubeadm.kubelet' },
  ...each('kube_reserved system_reserved', {
    alternative:
      'the amounts are converted, but to enforce them, set containerd.slice and kubeadm.kubelet.kubeReservedCgroup',
  }),
  {
    name: 'kubelet_protect_kernel_defaults',
    alternative: 'the kubelet sets the kernel parameters that it needs, instead of only checking them',
  },
  ...each('peer_with_router calico_bpf_enabled calico_wireguard_enabled calico_advertise_cluster_ips', {
    alternative: inCalico,
    when: usesCalico,
  }),
  { name: 'nat_outgoing', alternative: inCalico, harmless: ['true'], when: usesCalico },
  { name: 'calico_pool_blocksize', alternative: 'the pool has blocks of /26', harmless: ['26'], when: usesCalico },
  { name: 'calico_pool_cidr', alternative: 'the pool covers all of cluster.podSubnet', when: usesCalico },
  {
    name: 'calico_network_backend',
    alternative: 'BGP runs only without VXLAN',
    harmless: ['vxlan'],
    when: (lookUp) =>
      usesCalico(lookUp) &&
      (lookUp('calico_ipip_mode') ?? 'Never') === 'Never' &&
      lookUp('calico_vxlan_mode') !== 'Never',
  },
  {
    name: 'cilium_encryption_enabled',
    alternative: 'for IPsec, create the Secret with its key, and set network.cilium.values.encryption',
    when: (lookUp) => usesPlugin('cilium')(lookUp) && lookUp('cilium_encryption_type') !== 'wireguard',
  },
  { name: 'dns_mode', alternative: 'kubeadm installs one CoreDNS deployment', harmless: ['coredns'] },
  ...each('nameservers searchdomains', { alternative: "each host's resolv.conf is used" }),
  { name: 'resolvconf_mode', alternative: 'resolv.conf is not changed, so hosts do not resolve cluster names' },
  {
    name: 'ingress_nginx_enabled',
    alternative: 'ingress-nginx is retired; use the preset traefik with values.providers.kubernetesIngressNGINX',
  },
  {
    name: 'argocd_version',
    alternative: 'set addons.argo-cd.version to the version of the chart that has it',
    when: isOn('argocd_enabled'),
  },
  ...each(addOns, { alternative: 'there is no preset; add its chart or manifest to addons' }),
  { name: 'krew_enabled', alternative: 'install it on your workstation; it needs no cluster component' },
  { name: 'kubeconfig_localhost', alternative: 'run npx konverge kubeconfig' },
  {
    name: 'loadbalancer_apiserver_localhost',
    alternative: 'nodes reach the API through the shared endpoint, not through a local proxy',
    when: (lookUp) => !isUnset('loadbalancer_apiserver')(lookUp),
  },
];

/** Tests whether the value enables the unsupported feature. An unresolved value may do so. */
export function requestsFeature(
  { harmless, isCaseSensitive, when }: UnsupportedVar,
  value: unknown,
  lookUp: VarLookup,
): boolean {
  if (when?.(lookUp) === false) return false;
  if (value === undefined) return true;
  if (isEmpty(value)) return false;
  const text = isCaseSensitive === true ? stringify(value) : stringify(value).trim().toLowerCase();
  if (harmless !== undefined) return !harmless.includes(text === 'yes' ? 'true' : text);
  return !isOff(text) && text !== 'none';
}
