// Mappings from Kubespray's add-on switches to the presets of `addons`.

import { isTruthy } from '../../lib/ansible/jinja.ts';
import { isPlainMap } from '../../lib/core/objects.ts';
import { isEmpty, isOff, splitList, toBoolean, toNumber, toVersion } from './converters.ts';
import { isOn, section, type VarMapping } from './mapping.ts';

const onlyIfTrue = (value: unknown): true | undefined => (isTruthy(value) ? true : undefined);

const preset = (name: string, from: string, rows: Parameters<typeof section>[1]): readonly VarMapping[] => [
  { from, to: `addons.${name}`, convert: onlyIfTrue },
  ...section(`addons.${name}`, rows, { when: isOn(from) }),
];

const field = (value: unknown, key: string): unknown => (isPlainMap(value) ? value[key] : undefined);

function listPools(config: unknown): readonly (readonly [string, unknown])[] {
  const pools = field(config, 'address_pools');
  return isPlainMap(pools) ? Object.entries(pools) : [];
}

/** Kubespray announces the pools that `layer2` lists; the preset announces all or none. */
function toMetallb(config: unknown): unknown {
  const pools = listPools(config).map(([name, pool]) => [name, splitList(field(pool, 'ip_range') ?? [])]);
  if (pools.length === 0) return undefined;
  return { pools: Object.fromEntries(pools), ...(isEmpty(field(config, 'layer2')) && { layer2: false }) };
}

function listDroppedMetallbFields(config: unknown): readonly string[] {
  const announced = splitList(field(config, 'layer2') ?? []);
  return [
    ...['speaker', 'controller', 'layer3'].filter((key) => !isEmpty(field(config, key))),
    ...listPools(config).flatMap(([name, pool]) => [
      ...(isOff(field(pool, 'auto_assign')) ? [`auto_assign of ${name}`] : []),
      ...(isTruthy(field(pool, 'avoid_buggy_ips')) ? [`avoid_buggy_ips of ${name}`] : []),
      ...(announced.length > 0 && !announced.includes(name) ? [`no layer2 for ${name}`] : []),
    ]),
  ];
}

export const addonMappings: readonly VarMapping[] = [
  { from: 'helm_enabled', to: 'helm.enabled', convert: onlyIfTrue },
  ...preset('metrics-server', 'metrics_server_enabled', [['metrics_server_replicas', 'values.replicas', toNumber]]),
  ...preset('nodelocal-dns', 'enable_nodelocaldns', [['nodelocaldns_ip', 'address']]),
  ...preset('metallb', 'metallb_enabled', [
    ['metallb_namespace', 'namespace'],
    ['metallb_ip_range', 'pools.default', splitList],
  ]),
  {
    from: 'metallb_config',
    to: 'addons.metallb',
    convert: toMetallb,
    when: isOn('metallb_enabled'),
    dropped: { list: listDroppedMetallbFields, alternative: 'set it in addons.metallb.values or .objects' },
    remark: 'the address pools',
  },
  ...preset('local-path', 'local_path_provisioner_enabled', [
    [
      'local_path_provisioner_claim_root',
      'path',
      (value) => (typeof value === 'string' ? value.replace(/(?<=.)\/$/, '') : value),
    ],
    ['local_path_provisioner_reclaim_policy', 'reclaimPolicy'],
    ['local_path_provisioner_is_default_storageclass', 'defaultClass', toBoolean],
  ]),
  ...preset('gateway-api', 'gateway_api_enabled', [
    ['gateway_api_channel', 'channel'],
    ['gateway_api_version', 'version', toVersion],
  ]),
  ...preset('cert-manager', 'cert_manager_enabled', [
    ['cert_manager_namespace', 'namespace'],
    ['cert_manager_version', 'version', toVersion],
  ]),
  ...preset('argo-cd', 'argocd_enabled', [['argocd_namespace', 'namespace']]),
  // Kubernetes Dashboard is retired, and names Headlamp as its successor.
  ...preset('headlamp', 'dashboard_enabled', [
    ['dashboard_namespace', 'namespace'],
    ['dashboard_replicas', 'values.replicaCount', toNumber],
  ]),
];
