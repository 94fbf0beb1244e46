import { cidrContains, formatNetwork, parseAddress, parseCidr } from '../../core/cidr.ts';
import { isSensitive, type LeafTree, toPlainValue } from '../../inventory/tree.ts';
import { findForeignVars, selectKonvergeVars } from '../ignored-vars.ts';
import type { AnsibleInventory } from '../read-inventory.ts';
import { type TranslatedVar, type Translation, translateVars } from './translate.ts';

/** Kubespray's defaults, where konverge has a different default or none. */
const kubesprayDefaults: readonly (readonly [string, unknown])[] = [
  ['kube_pods_subnet', '10.233.64.0/18'],
  ['kube_service_addresses', '10.233.0.0/18'],
  ['typha_enabled', false],
];

/** Translates the vars of each host, including Kubespray's defaults. */
export function translateInventory(inventory: AnsibleInventory, schema: unknown): ReadonlyMap<string, Translation> {
  const hosts = Object.keys(inventory.hosts);
  // A default applies only if no host sets the var, because dedicated etcd hosts do not get the cluster's group vars.
  const setNames = new Set(hosts.flatMap((host) => [...inventory.vars.forHost(host).keys()]));
  const defaults = kubesprayDefaults
    .filter(([name]) => !setNames.has(name))
    .map(([name, value]): [string, LeafTree] => [
      name,
      { kind: 'leaf', value, origin: { file: "Kubespray's default" } },
    ]);
  return new Map(
    hosts.map((host) => {
      const vars = new Map([...defaults, ...inventory.vars.forHost(host)]);
      const { translated, untranslated, unknown } = translateVars(vars, schema);
      const copied = [...selectKonvergeVars(vars, schema)]
        .filter(([, tree]) => !isSensitive(tree))
        .map(([name, tree]) => ({ name, path: [name], value: toPlainValue(tree), text: '', origin: tree.origin }));
      const foreign = findForeignVars(vars, schema).map(({ path }) => path.join('.'));
      return [host, { translated: [...translated, ...copied], untranslated, unknown: [...unknown, ...foreign] }];
    }),
  );
}

/** Infers the node network and the etcd topology from hosts and groups. Each result has its reason as its `name`. */
export function inferVars(
  { hosts, groups }: AnsibleInventory,
  translated: readonly TranslatedVar[],
): readonly TranslatedVar[] {
  const inferred: TranslatedVar[] = [];
  const infer = (path: string, value: string, reason: string): void => {
    inferred.push({ path: path.split('.'), value, name: reason, text: value, origin: { file: '' } });
  };
  const valueAt = (key: string): unknown => translated.find(({ path }) => path.join('.') === key)?.value;
  const vip = valueAt('cluster.endpoint.vip');
  const addresses = Object.values(hosts).map(({ address }) => address);
  const network = findEnclosingNetwork(typeof vip === 'string' ? [...addresses, vip] : addresses);
  if (network !== undefined) infer('cluster.nodeNetwork', network, 'covers all host addresses; widen it if needed');
  const hasEtcdHosts = groups['etcd']?.some((host) => groups['controlPlane']?.includes(host) !== true) === true;
  if (hasEtcdHosts && valueAt('cluster.etcd') === undefined)
    infer('cluster.etcd', 'external', 'etcd has dedicated hosts');
  return inferred;
}

/** Returns the smallest network from /24 to /8 that contains all addresses, or undefined if there is no such IPv4 network. */
function findEnclosingNetwork(addresses: readonly string[]): string | undefined {
  const numbers = addresses.map(parseAddress);
  for (let prefix = 24; prefix >= 8; prefix--) {
    const network = parseCidr(`${addresses[0]}/${prefix}`);
    if (network === undefined || numbers.includes(undefined)) return undefined;
    if (numbers.every((address) => address !== undefined && cidrContains(network, address)))
      return formatNetwork(network);
  }
  return undefined;
}
