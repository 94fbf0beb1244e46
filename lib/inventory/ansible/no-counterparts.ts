/** A var of Kubespray that changes a cluster and that nothing here stands for. */
export interface Missing {
  readonly theirs: string;
  /** what the operator does instead */
  readonly instead: string;
  /** with these values it asks for nothing that is missed; false, empty and `none` never do */
  readonly harmless?: readonly unknown[];
}

const afterwards = 'not installed: apply its manifests once the cluster stands';
const ownMirror = 'mirror: a map of addresses, which says where everything comes from';
const flags = 'kubeadm.apiServerExtraArgs';

/** In the order in which they are told: what would surprise most comes first. */
export const missing: readonly Missing[] = [
  {
    theirs: 'kube_network_plugin',
    instead: 'only Calico is installed by itself; yours: network.plugin: manifest',
    harmless: ['calico'],
  },
  {
    theirs: 'loadbalancer_apiserver',
    instead: 'no load balancer of others: keepalived takes its address, which must be free',
  },
  { theirs: 'container_manager', instead: 'containerd is the runtime', harmless: ['containerd'] },
  { theirs: 'enable_dual_stack_networks', instead: 'clusters have IPv4 alone' },
  { theirs: 'ipv6_stack', instead: 'clusters have IPv4 alone' },
  { theirs: 'http_proxy', instead: 'proxy.http' },
  { theirs: 'https_proxy', instead: 'proxy.https' },
  { theirs: 'registry_host', instead: ownMirror },
  { theirs: 'files_repo', instead: ownMirror },
  { theirs: 'kube_image_repo', instead: ownMirror, harmless: ['registry.k8s.io'] },
  { theirs: 'containerd_registry_auth', instead: 'containerd.registries.NAME: { user, password }' },
  {
    theirs: 'kube_network_node_prefix',
    instead: "kubeadm.controllerManagerExtraArgs: { node-cidr-mask-size: '…' }",
    harmless: [24, '24'],
  },
  { theirs: 'kube_encrypt_secret_data', instead: 'Secrets lie in etcd as they are' },
  { theirs: 'kubernetes_audit', instead: `no audit log is set up; ${flags} reaches the flags, not the policy file` },
  { theirs: 'kube_oidc_auth', instead: `the flags oidc-…: ${flags}` },
  { theirs: 'kube_feature_gates', instead: `${flags}: { feature-gates: … }, and so for each component` },
  { theirs: 'kubeadm_patches', instead: 'kubeadm.*ExtraArgs and kubeadm.kubelet' },
  { theirs: 'kube_reserved', instead: 'kubeadm.kubelet: { kubeReserved: … }' },
  { theirs: 'system_reserved', instead: 'kubeadm.kubelet: { systemReserved: … }' },
  { theirs: 'eviction_hard', instead: 'kubeadm.kubelet: { evictionHard: … }' },
  { theirs: 'kube_proxy_strict_arp', instead: 'kubeadm.kubeProxy: { ipvs: { strictARP: true } }' },
  { theirs: 'node_labels', instead: 'kubectl label, once the cluster stands' },
  { theirs: 'node_taints', instead: 'kubectl taint, once the cluster stands' },
  { theirs: 'upstream_dns_servers', instead: "the hosts' own resolv.conf counts" },
  { theirs: 'enable_nodelocaldns', instead: afterwards },
  { theirs: 'cloud_provider', instead: afterwards },
  { theirs: 'external_cloud_provider', instead: afterwards },
  { theirs: 'metallb_enabled', instead: afterwards },
  { theirs: 'ingress_nginx_enabled', instead: afterwards },
  { theirs: 'cert_manager_enabled', instead: afterwards },
  { theirs: 'metrics_server_enabled', instead: afterwards },
  { theirs: 'local_path_provisioner_enabled', instead: afterwards },
  { theirs: 'local_volume_provisioner_enabled', instead: afterwards },
  { theirs: 'registry_enabled', instead: afterwards },
  { theirs: 'argocd_enabled', instead: afterwards },
  { theirs: 'helm_enabled', instead: 'helm needs no part of the cluster: install it where you type' },
  { theirs: 'auto_renew_certificates', instead: 'npx konverge renew renews them, now and then; so does an upgrade' },
];

/** Whether a value of it asks for something. */
export function asksFor({ harmless = [] }: Missing, value: unknown): boolean {
  if (harmless.includes(value) || value === null || value === false || value === 0) return false;
  if (typeof value === 'object') return Object.keys(value).length > 0 && Reflect.get(value, 'enabled') !== false;
  return typeof value !== 'string' || !/^(false|no|off|none|)$/i.test(value.trim());
}
