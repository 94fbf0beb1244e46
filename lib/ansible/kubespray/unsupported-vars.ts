/** A var of Kubespray that changes a cluster and that nothing here stands for. */
export interface UnsupportedVar {
  readonly name: string;
  /** what the operator does instead */
  readonly alternative: string;
  /** with these values it asks for nothing that is missed; false, empty and `none` never do */
  readonly harmless?: readonly unknown[];
}

const afterwards = 'not installed: apply its manifests once the cluster stands';
const ownMirror = 'mirror: a map of addresses, which says where everything comes from';
const flags = 'kubeadm.apiServerExtraArgs';

/** In the order in which they are told: what would surprise most comes first. */
export const unsupportedVars: readonly UnsupportedVar[] = [
  {
    name: 'kube_network_plugin',
    alternative: 'only Calico is installed by itself; yours: network.plugin: manifest',
    harmless: ['calico'],
  },
  {
    name: 'loadbalancer_apiserver',
    alternative: 'no load balancer of others: keepalived takes its address, which must be free',
  },
  { name: 'container_manager', alternative: 'containerd is the runtime', harmless: ['containerd'] },
  { name: 'enable_dual_stack_networks', alternative: 'clusters have IPv4 alone' },
  { name: 'ipv6_stack', alternative: 'clusters have IPv4 alone' },
  { name: 'http_proxy', alternative: 'proxy.http' },
  { name: 'https_proxy', alternative: 'proxy.https' },
  { name: 'registry_host', alternative: ownMirror },
  { name: 'files_repo', alternative: ownMirror },
  { name: 'kube_image_repo', alternative: ownMirror, harmless: ['registry.k8s.io'] },
  { name: 'containerd_registry_auth', alternative: 'containerd.registries.NAME: { user, password }' },
  {
    name: 'kube_network_node_prefix',
    alternative: "kubeadm.controllerManagerExtraArgs: { node-cidr-mask-size: '…' }",
    harmless: [24, '24'],
  },
  { name: 'kube_encrypt_secret_data', alternative: 'Secrets lie in etcd as they are' },
  { name: 'kubernetes_audit', alternative: `no audit log is set up; ${flags} reaches the flags, not the policy file` },
  { name: 'kube_oidc_auth', alternative: `the flags oidc-…: ${flags}` },
  { name: 'kube_feature_gates', alternative: `${flags}: { feature-gates: … }, and so for each component` },
  { name: 'kubeadm_patches', alternative: 'kubeadm.*ExtraArgs and kubeadm.kubelet' },
  { name: 'kube_reserved', alternative: 'kubeadm.kubelet: { kubeReserved: … }' },
  { name: 'system_reserved', alternative: 'kubeadm.kubelet: { systemReserved: … }' },
  { name: 'eviction_hard', alternative: 'kubeadm.kubelet: { evictionHard: … }' },
  { name: 'kube_proxy_strict_arp', alternative: 'kubeadm.kubeProxy: { ipvs: { strictARP: true } }' },
  { name: 'node_labels', alternative: 'kubectl label, once the cluster stands' },
  { name: 'node_taints', alternative: 'kubectl taint, once the cluster stands' },
  { name: 'upstream_dns_servers', alternative: "the hosts' own resolv.conf counts" },
  { name: 'enable_nodelocaldns', alternative: afterwards },
  { name: 'cloud_provider', alternative: afterwards },
  { name: 'external_cloud_provider', alternative: afterwards },
  { name: 'metallb_enabled', alternative: afterwards },
  { name: 'ingress_nginx_enabled', alternative: afterwards },
  { name: 'cert_manager_enabled', alternative: afterwards },
  { name: 'metrics_server_enabled', alternative: afterwards },
  { name: 'local_path_provisioner_enabled', alternative: afterwards },
  { name: 'local_volume_provisioner_enabled', alternative: afterwards },
  { name: 'registry_enabled', alternative: afterwards },
  { name: 'argocd_enabled', alternative: afterwards },
  { name: 'helm_enabled', alternative: 'helm needs no part of the cluster: install it where you type' },
  { name: 'auto_renew_certificates', alternative: 'npx konverge renew renews them, now and then; so does an upgrade' },
];

/** Whether a value of it asks for something. */
export function asksFor({ harmless = [] }: UnsupportedVar, value: unknown): boolean {
  if (harmless.includes(value) || value === null || value === false || value === 0) return false;
  if (typeof value === 'object') return Object.keys(value).length > 0 && Reflect.get(value, 'enabled') !== false;
  return typeof value !== 'string' || !/^(false|no|off|none|)$/i.test(value.trim());
}
