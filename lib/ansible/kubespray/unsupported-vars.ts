/** A Kubespray var that affects the cluster and has no direct konverge equivalent. */
export interface UnsupportedVar {
  readonly name: string;
  /** What to do instead. */
  readonly alternative: string;
  /** Values that match konverge's behavior and need no warning, in addition to false, empty and `none`. */
  readonly harmless?: readonly unknown[];
}

const addOn = 'not installed; apply its manifests after the cluster is created';
const useMirror = 'set mirror to a map of download URLs';
const apiServerArgs = 'kubeadm.apiServerExtraArgs';

/** In the order of reporting, with the most significant differences first. */
export const unsupportedVars: readonly UnsupportedVar[] = [
  {
    name: 'kube_network_plugin',
    alternative: 'only Calico is built in; for another plugin, set network.plugin: manifest',
    harmless: ['calico'],
  },
  {
    name: 'loadbalancer_apiserver',
    alternative: 'external load balancers are not supported; keepalived takes over the address, which must be unused',
  },
  { name: 'container_manager', alternative: 'only containerd is supported', harmless: ['containerd'] },
  { name: 'enable_dual_stack_networks', alternative: 'only IPv4 is supported' },
  { name: 'ipv6_stack', alternative: 'only IPv4 is supported' },
  { name: 'http_proxy', alternative: 'proxy.http' },
  { name: 'https_proxy', alternative: 'proxy.https' },
  { name: 'registry_host', alternative: useMirror },
  { name: 'files_repo', alternative: useMirror },
  { name: 'kube_image_repo', alternative: useMirror, harmless: ['registry.k8s.io'] },
  { name: 'containerd_registry_auth', alternative: 'containerd.registries.NAME: { user, password }' },
  {
    name: 'kube_network_node_prefix',
    alternative: "kubeadm.controllerManagerExtraArgs: { node-cidr-mask-size: '…' }",
    harmless: [24, '24'],
  },
  { name: 'kube_encrypt_secret_data', alternative: 'Secrets are stored unencrypted in etcd' },
  {
    name: 'kubernetes_audit',
    alternative: `audit logging is not configured; ${apiServerArgs} can set the flags, but not install the policy file`,
  },
  { name: 'kube_oidc_auth', alternative: `set the oidc-… flags in ${apiServerArgs}` },
  {
    name: 'kube_feature_gates',
    alternative: `${apiServerArgs}: { feature-gates: … }, and likewise for each component`,
  },
  { name: 'kubeadm_patches', alternative: 'kubeadm.*ExtraArgs and kubeadm.kubelet' },
  { name: 'kube_reserved', alternative: 'kubeadm.kubelet: { kubeReserved: … }' },
  { name: 'system_reserved', alternative: 'kubeadm.kubelet: { systemReserved: … }' },
  { name: 'eviction_hard', alternative: 'kubeadm.kubelet: { evictionHard: … }' },
  { name: 'kube_proxy_strict_arp', alternative: 'kubeadm.kubeProxy: { ipvs: { strictARP: true } }' },
  { name: 'node_labels', alternative: 'run kubectl label after the cluster is created' },
  { name: 'node_taints', alternative: 'run kubectl taint after the cluster is created' },
  { name: 'upstream_dns_servers', alternative: "each host's resolv.conf is used" },
  { name: 'enable_nodelocaldns', alternative: addOn },
  { name: 'cloud_provider', alternative: addOn },
  { name: 'external_cloud_provider', alternative: addOn },
  { name: 'metallb_enabled', alternative: addOn },
  { name: 'ingress_nginx_enabled', alternative: addOn },
  { name: 'cert_manager_enabled', alternative: addOn },
  { name: 'metrics_server_enabled', alternative: addOn },
  { name: 'local_path_provisioner_enabled', alternative: addOn },
  { name: 'local_volume_provisioner_enabled', alternative: addOn },
  { name: 'registry_enabled', alternative: addOn },
  { name: 'argocd_enabled', alternative: addOn },
  { name: 'helm_enabled', alternative: 'install helm on your workstation; it needs no cluster component' },
  { name: 'auto_renew_certificates', alternative: 'run npx konverge renew periodically; an upgrade also renews them' },
];

/** Tests whether the value enables the unsupported feature. */
export function requestsFeature({ harmless = [] }: UnsupportedVar, value: unknown): boolean {
  if (harmless.includes(value) || value === null || value === false || value === 0) return false;
  if (typeof value === 'object') return Object.keys(value).length > 0 && Reflect.get(value, 'enabled') !== false;
  return typeof value !== 'string' || !/^(false|no|off|none|)$/i.test(value.trim());
}
