import { findForeignVars, selectKonvergeVars } from '../../lib/ansible/ignored-vars.ts';
import type { Vars } from '../../lib/ansible/parsed-inventory.ts';
import type { AnsibleInventory } from '../../lib/ansible/read-inventory.ts';
import { isPlainMap } from '../../lib/core/objects.ts';
import { isSensitive, toPlainValue, toVarTree } from '../../lib/inventory/tree.ts';
import { affectsHost } from './scope.ts';
import { oidcVars } from './security-mappings.ts';
import { type TranslatedVar, type Translation, translateVars } from './translate.ts';
import { varMappings } from './var-mappings.ts';

/** The translation of one host, with the vars that it was made from. */
export interface HostTranslation extends Translation {
  readonly vars: Vars;
}

/** Values for what konverge requires and Kubespray leaves to its release. */
export interface Fallbacks {
  readonly kubernetes: string;
}

const defaultOrigin = { file: "Kubespray's default" };

/** Vars that describe the whole cluster, but that inventories often set only for `k8s_cluster` or `etcd`. */
const clusterWide = new Set([
  ...varMappings
    .filter(({ to }) => /^(?:cluster|versions|network|calico|coredns|certificates|addons|helm|security)\./.test(to))
    .map(({ from }) => from),
  'kube_vip_enabled',
  'kube_vip_controlplane_enabled',
  'kube_oidc_auth',
  ...oidcVars,
  'container_manager',
  'ipv4_stack',
  'ipv6_stack',
  'enable_dual_stack_networks',
  'enable_dns_autoscaler',
  'resolvconf_mode',
]);

/** Translates the vars of each host, including Kubespray's defaults and what follows from the groups. */
export function translateInventory(
  inventory: AnsibleInventory,
  schema: unknown,
  fallbacks: Fallbacks,
): ReadonlyMap<string, HostTranslation> {
  const hostVars = Object.keys(inventory.hosts).map((host) => [host, inventory.vars.forHost(host)] as const);
  const shared = hostVars.toReversed().flatMap(([, vars]) => [...vars].filter(([name]) => clusterWide.has(name)));
  const base = new Map([...listDefaults(inventory), ...shared]);
  return new Map(
    hostVars.map(([host, own]) => {
      const vars = new Map([...base, ...own]);
      const { translated, untranslated, unknown } = translateVars(vars, schema);
      const copied = [...selectKonvergeVars(vars, schema)]
        .filter(([, tree]) => !isSensitive(tree))
        .map(([name, tree]) => ({ name, path: [name], value: toPlainValue(tree), text: '', origin: tree.origin }));
      const explicit = mergeLeaves([...translated, ...copied]);
      const all = [...explicit, ...inferVars(inventory, host, explicit, fallbacks)];
      const foreign = findForeignVars(vars, schema).map(({ path }) => path.join('.'));
      const affecting = all.filter(({ path }) => affectsHost(inventory, path.join('.'), host));
      const secrets = listSecrets(vars, schema);
      return [
        host,
        { vars, translated: affecting, untranslated: [...untranslated, ...secrets], unknown: [...unknown, ...foreign] },
      ];
    }),
  );
}

const listSecrets = (vars: Vars, schema: unknown): Translation['untranslated'] =>
  [...selectKonvergeVars(vars, schema)]
    .filter(([, tree]) => isSensitive(tree))
    .map(([name, { origin }]) => ({ name, origin, text: '•••••', alternative: `set ${name} manually` }));

function listDefaults({ groups }: AnsibleInventory): Vars {
  // Without a group etcd, Kubespray runs etcd on the control-plane nodes.
  const etcd = (groups['etcd'] ?? []).length === 0 ? { etcd_deployment_type: 'kubeadm' } : {};
  const defaults = Object.entries({ ...kubesprayDefaults, ...etcd });
  return new Map(defaults.map(([name, value]) => [name, toVarTree(value, defaultOrigin)]));
}

/** Splits maps into their leaves, so that each can be placed by itself. A later leaf wins, unless it is a default. */
function mergeLeaves(vars: readonly TranslatedVar[]): readonly TranslatedVar[] {
  const leaves = new Map<string, TranslatedVar>();
  for (const leaf of vars.flatMap(listLeaves)) {
    const key = leaf.path.join('.');
    if (leaf.origin !== defaultOrigin || !leaves.has(key)) leaves.set(key, leaf);
  }
  // `addons.NAME: true` and `security.NAME: true` are implied by any setting below them.
  const keys = [...leaves.keys()];
  const isImplied = (key: string): boolean =>
    /^(?:addons|security)\./.test(key) && keys.some((other) => other.startsWith(`${key}.`));
  return [...leaves].flatMap(([key, leaf]) => (leaf.value === true && isImplied(key) ? [] : leaf));
}

const listLeaves = (variable: TranslatedVar): readonly TranslatedVar[] =>
  isPlainMap(variable.value)
    ? Object.entries(variable.value).flatMap(([key, value]) =>
        listLeaves({ ...variable, path: [...variable.path, key], value }),
      )
    : [variable];

/** Derives the vars that no Kubespray var sets. Each result has its reason as its `name`. */
function inferVars(
  { groups }: AnsibleInventory,
  host: string,
  translated: readonly TranslatedVar[],
  { kubernetes }: Fallbacks,
): readonly TranslatedVar[] {
  const valueAt = (key: string): unknown => translated.find(({ path }) => path.join('.') === key)?.value;
  const infer = (path: string, value: unknown, reason: string): readonly TranslatedVar[] =>
    value === undefined || valueAt(path) !== undefined
      ? []
      : [{ path: path.split('.'), value, name: reason, text: '', origin: { file: '' } }];
  const runsPods = groups['kube_node']?.includes(host) === true;
  return [
    ...infer('kubeadm.taintControlPlanes', runsPods ? false : undefined, 'the control-plane node is in kube_node'),
    ...infer('versions.kubernetes', kubernetes, "no kube_version was converted; this is konverge's choice"),
  ];
}

/**
 * Kubespray's defaults (roles/kubespray_defaults and the defaults of its other roles, August 2026), where konverge's
 * differ. The import treats them like vars of the inventory: each is either converted or reported.
 */
const kubesprayDefaults: Readonly<Record<string, unknown>> = {
  cluster_name: 'cluster.local',
  kube_pods_subnet: '10.233.64.0/18',
  kube_service_addresses: '10.233.0.0/18',
  kube_pods_subnet_ipv6: 'fd85:ee78:d8a6:8607::1:0/112',
  kube_service_addresses_ipv6: 'fd85:ee78:d8a6:8607::1000/116',
  calico_vxlan_mode: 'Always',
  typha_enabled: false,
  typha_replicas: 1,
  kube_proxy_mode: 'ipvs',
  kube_profiling: false,
  kube_controller_node_monitor_grace_period: '40s',
  kube_controller_manager_bind_address: '0.0.0.0',
  kube_scheduler_bind_address: '0.0.0.0',
  etcd_deployment_type: 'host',
  etcd_heartbeat_interval: 250,
  etcd_election_timeout: 5000,
  etcd_snapshot_count: 100_000,
  etcd_compaction_retention: 8,
  kubelet_shutdown_grace_period: '60s',
  kubelet_shutdown_grace_period_critical_pods: '20s',
  kubelet_swap_behavior: 'LimitedSwap',
  kube_cpu_reserved: '100m',
  kube_memory_reserved: '256Mi',
  kube_ephemeral_storage_reserved: '500Mi',
  kube_pid_reserved: 1000,
  system_cpu_reserved: '500m',
  system_memory_reserved: '512Mi',
  system_ephemeral_storage_reserved: '500Mi',
  system_pid_reserved: 1000,
  enable_nodelocaldns: true,
  nodelocaldns_ip: '169.254.25.10',
  enable_dns_autoscaler: true,
  resolvconf_mode: 'host_resolvconf',
  kubelet_protect_kernel_defaults: true,
  containerd_discard_unpacked_layers: true,
  containerd_base_runtime_spec_rlimit_nofile: 65_535,
};
