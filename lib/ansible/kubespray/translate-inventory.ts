import { formatNetwork, parseAddress, parseCidr } from '../../core/cidr.ts';
import { isSensitive, type LeafTree, toPlainValue } from '../../inventory/tree.ts';
import { keptVars } from '../ignored-vars.ts';
import type { Survey } from '../read-inventory.ts';
import { type Translated, type Translation, translate } from './translate.ts';

/** What Kubespray takes where the inventory says nothing, and konverge has no default or another one. */
const standards: readonly (readonly [string, unknown])[] = [
  ['kube_pods_subnet', '10.233.64.0/18'],
  ['kube_service_addresses', '10.233.0.0/18'],
  ['typha_enabled', false],
];

/** The vars of each host in our words, what Kubespray would take by itself included. */
export function translations({ hosts, layers }: Survey, schema: unknown): ReadonlyMap<string, Translation> {
  // A host for etcd alone does not hear what is said of the cluster.
  const said = new Set(Object.keys(hosts).flatMap((host) => [...layers.of(host).keys()]));
  const given = standards
    .filter(([name]) => !said.has(name))
    .map(([name, value]): [string, LeafTree] => [
      name,
      { kind: 'leaf', value, origin: { file: "Kubespray's default" } },
    ]);
  return new Map(
    Object.keys(hosts).map((host) => {
      const vars = new Map([...given, ...layers.of(host)]);
      const found = translate(vars, schema);
      const own = [...keptVars(vars, schema)].filter(([, tree]) => !isSensitive(tree));
      const same = own.map(([theirs, tree]): Translated => {
        return { theirs, ours: [theirs], value: toPlainValue(tree), text: '', origin: tree.origin };
      });
      return [host, { ...found, translated: [...found.translated, ...same] }];
    }),
  );
}

/** What the inventory says without a var: where its hosts are, and whether etcd has hosts of its own. */
export function impliedBy({ hosts, groups }: Survey, said: readonly Translated[]): readonly Translated[] {
  const imply = (path: string, value: string, theirs: string): Translated => {
    return { ours: path.split('.'), value, theirs, text: value, origin: { file: '' } };
  };
  const saidAt = (path: string): unknown => said.find(({ ours }) => ours.join('.') === path)?.value;
  const vip = saidAt('cluster.endpoint.vip');
  const network = networkAround([
    ...Object.values(hosts).map(({ address }) => address),
    ...(typeof vip === 'string' ? [vip] : []),
  ]);
  const planes = groups['controlPlane'] ?? [];
  const hasOwn = groups['etcd']?.some((host) => !planes.includes(host)) === true;
  return [
    ...(network === undefined
      ? []
      : [imply('cluster.nodeNetwork', network, 'holds every address; write your own if it is larger')]),
    ...(hasOwn && saidAt('cluster.etcd') === undefined
      ? [imply('cluster.etcd', 'external', 'etcd has hosts of its own')]
      : []),
  ];
}

/** The smallest network of /24 or larger that holds them all; undefined = not all are IPv4 addresses. */
function networkAround(addresses: readonly string[]): string | undefined {
  const numbers = addresses.map(parseAddress);
  for (let prefix = 24; prefix >= 8; prefix--) {
    const network = parseCidr(`${addresses[0]}/${prefix}`);
    if (network === undefined || numbers.includes(undefined)) return undefined;
    if (numbers.every((each) => each !== undefined && each >= network.first && each <= network.last))
      return formatNetwork(network);
  }
  return undefined;
}
