import { isReserved } from '../../lib/ansible/ignored-vars.ts';
import { stringify } from '../../lib/ansible/jinja.ts';
import type { AnsibleInventory } from '../../lib/ansible/read-inventory.ts';
import { formatCount } from '../../lib/core/count.ts';
import { groupBy } from '../../lib/core/objects.ts';
import { abbreviateNames } from '../../lib/inventory/problems.ts';
import { formatOrigin } from '../../lib/inventory/tree.ts';
import { isEmpty, type VarLookup } from './converters.ts';
import { formatSource } from './hosts-file.ts';
import { type Condition, isDualStack, isOn, usesCalico, usesPlugin, usesRuntime } from './mapping.ts';
import { oidcVars } from './security-mappings.ts';
import { createLookup, formatUntranslated, formatValue } from './translate.ts';
import type { HostTranslation } from './translate-inventory.ts';

/** Formats the import report. Every var of the inventory appears in it. */
export function formatImportReport(inventory: AnsibleInventory, byHost: ReadonlyMap<string, HostTranslation>): string {
  const { file, hosts, notes, problems } = inventory;
  const translations = [...byHost.values()];
  const converted = translations
    .flatMap(({ translated }) => translated)
    .map((variable) => [`${variable.path.join('.')}: ${formatValue(variable.value)}`, formatSource(variable)]);
  const manual = translations
    .flatMap(({ untranslated }) => untranslated)
    .map((variable) => `${formatUntranslated(variable)}  # ${formatOrigin(variable.origin)}`);
  const hostsWithPassword = Object.entries(hosts)
    .filter(([, { ssh, become }]) => ssh?.password !== undefined || become?.password !== undefined)
    .map(([name]) => name);
  // The import converts what the note about tainted control-plane nodes recommends.
  const remarks = [...problems, ...notes]
    .filter(({ message }) => !message.includes('taintControlPlanes'))
    .map(({ origin, path, message }) => `${[...path, message].join(': ')}  # ${formatOrigin(origin)}`);
  const { review, harmless } = classifyRest(translations);
  return [
    `${file}: ${formatCount(Object.keys(hosts).length, 'host')}`,
    ...formatSection('Converted settings', formatColumns(converted)),
    ...formatSection('Settings that cannot be converted', [...new Set(manual)]),
    ...formatSection('Other vars that are not converted; check whether they affect the cluster', review),
    ...formatSection('Other differences', [...new Set(remarks), ...listDifferences(inventory, translations)]),
    ...formatSection('Hosts whose passwords are not imported (use -k and -K to be prompted)', hostsWithPassword),
    ...formatSection('Vars that make no difference', harmless.length === 0 ? [] : [harmless.join(', ')]),
  ].join('\n');
}

/** Splits the vars that are neither converted nor reported. Values are omitted, because unknown ones may be secrets. */
function classifyRest(translations: readonly HostTranslation[]): {
  readonly review: readonly string[];
  readonly harmless: readonly string[];
} {
  const review = new Map<string, string>();
  const reported = new Set<string>();
  const rest = new Set<string>();
  for (const translation of translations) {
    const { vars, translated, untranslated } = translation;
    for (const { name } of [...translated, ...untranslated]) reported.add(name);
    const unknown = translation.unknown.filter((name) => !isReserved(name));
    for (const [name, { origin }] of vars) {
      if (unknown.includes(name) && !isHarmless(name, createLookup(vars), (other) => vars.has(other)))
        review.set(name, origin.file);
      else if (origin.line !== undefined && (unknown.includes(name) || !translation.unknown.includes(name)))
        rest.add(name);
    }
  }
  return {
    review: [...groupBy(review, ([, file]) => file)].map(
      ([file, entries]) => `${entries.map(([name]) => name).join(', ')}  # ${file}`,
    ),
    harmless: [...rest].filter((name) => !reported.has(name) && !review.has(name)).toSorted(),
  };
}

/** Lists the differences that no single var causes. */
function listDifferences({ groups }: AnsibleInventory, translations: readonly HostTranslation[]): readonly string[] {
  const paths = new Set(translations.flatMap(({ translated }) => translated.map(({ path }) => path.join('.'))));
  const unless = (path: string, text: string): readonly string[] => (paths.has(path) ? [] : [text]);
  const reflectors = groups['calico_rr'] ?? [];
  return [
    ...(paths.has('cluster.endpoint.vip') || paths.has('cluster.endpoint.host')
      ? []
      : ['every node reaches the API through its own haproxy, at a name in /etc/hosts']),
    ...(translations.some(({ translated }) => translated.some(({ name }) => name === 'kube_vip_address'))
      ? [
          'keepalived and haproxy replace kube-vip (kube_vip_enabled); to keep it, set staticPods, and cluster.endpoint.host in place of vip',
        ]
      : []),
    ...([...paths].some((path) => path.startsWith('addons.'))
      ? ["add-ons are upstream's charts and manifests, so their defaults can differ"]
      : []),
    ...([...paths].some((path) => /^addons\.(?:cert-manager|.*\.(?:version|channel)$)/.test(path))
      ? ['some versions of add-ons have no built-in checksum; pin them with npx konverge lock -i NEWDIR/hosts.ts']
      : []),
    ...(reflectors.length === 0
      ? []
      : [`no route reflectors are set up on ${abbreviateNames(reflectors)} (calico_rr)`]),
    'cluster DNS has the tenth address of the service network instead of the third',
    'components without a converted version get the one that konverge selects for the Kubernetes version',
    ...unless(
      'firewall',
      "an active firewalld gets the cluster's ports, and an active ufw is refused; set firewall: off to disable them",
    ),
  ];
}

const formatSection = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : ['', title, ...lines.map((line) => `  ${line}`)];

function formatColumns(rows: readonly (readonly string[])[]): readonly string[] {
  const width = Math.max(0, ...rows.map(([setting = '']) => setting.length));
  return [...new Set(rows.map(([setting = '', source = '']) => `${setting.padEnd(width)}  # ${source}`))];
}

// Vars that neither table lists are reported for review, unless they are known here to leave the cluster as it is.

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
