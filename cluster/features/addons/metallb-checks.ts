// Checks MetalLB's pools and objects, in whichever add-on they are. The paths of the problems start below `addons`.

import type { Values } from '../../../kube/addons/types.ts';
import { parseDuration } from '../../../kube/api/component-config.ts';
import type { HostView, Problem } from '../../../lib/index.ts';
import { familyOf, getAtPath, isDualStack, splitNetworks } from '../../../lib/internal.ts';
import { at, error, note } from '../../core/problems.ts';
import { findMetallb, listPools, type Pool } from './address-pools.ts';
import { type AddressRange, parseRange, rangeContains, rangesOverlap } from './address-range.ts';
import type { AddonEntry } from './entries.ts';
import type { AddonVars } from './preset.ts';
import { listMetallbObjects, usesLayer2 } from './presets/metallb.ts';

export function checkMetallb(vars: AddonVars, hosts: readonly HostView[]): readonly Problem[] {
  const [entry, pools] = [findMetallb(vars), listPools(vars)];
  return [
    ...checkOverlaps(pools, vars, hosts),
    ...pools.flatMap((pool) => checkFamily(pool, vars)),
    ...pools.filter((pool) => isAnnounced(pool, entry, vars)).flatMap((pool) => checkOnLink(pool, vars)),
    ...(entry === undefined ? [] : [...checkHasPools(entry, pools), ...checkFrr(entry, pools, vars)]),
  ];
}

function checkHasPools({ name, settings }: AddonEntry, pools: readonly Pool[]): readonly Problem[] {
  const fix = 'set pools, as in pools: { default: [192.168.10.200-192.168.10.220] }';
  const isEmpty = pools.length === 0 && settings.objects === undefined;
  return at([name], isEmpty && note('has no pools, so no Service gets an address', fix));
}

type Named = readonly [name: string, range: AddressRange];

const named = (name: string, texts: readonly (string | undefined)[]): readonly Named[] =>
  texts.flatMap((text) => parseRange(text ?? '') ?? []).map((parsed) => [name, parsed]);

/** Only a note for an object, which may select the Services that get an address, or share that of a node on purpose. */
function checkOverlaps(pools: readonly Pool[], { cluster }: AddonVars, hosts: readonly HostView[]): readonly Problem[] {
  if (pools.length === 0) return [];
  const taken: Named[] = [
    ...named('cluster.podSubnet', splitNetworks(cluster.podSubnet)),
    ...named('cluster.serviceSubnet', splitNetworks(cluster.serviceSubnet)),
    ...named('the API endpoint', [cluster.endpoint.vip, cluster.endpoint.host]),
    ...hosts.flatMap(({ name, address, ipv6Address }) => named(`the host ${name}`, [address, ipv6Address])),
  ];
  return pools.flatMap(({ name, path, ranges, isOption }) =>
    ranges.flatMap((range, i) => {
      if (range === undefined) return [];
      const [other] = taken.find(([, used]) => rangesOverlap(used, range)) ?? [];
      taken.push([`the pool ${name}`, range]);
      const report = isOption ? error : note;
      return at([...path, i], other !== undefined && report(`overlaps with ${other}`, 'use free addresses'));
    }),
  );
}

function checkFamily({ path, ranges }: Pool, { cluster }: AddonVars): readonly Problem[] {
  const isIpv6 = ranges.length > 0 && ranges.every((range) => range?.family === 'IPv6');
  const message = 'has only IPv6 addresses, but Services have only IPv4, so none gets an address from it';
  const fix = 'add IPv4 addresses, or add IPv6 networks to cluster.podSubnet and cluster.serviceSubnet';
  return at(path, isIpv6 && !isDualStack(cluster.serviceSubnet) && note(message, fix));
}

const getSpec = (object: Values, field: string): unknown => getAtPath(object, ['spec', field]);

/** An advertisement that selects nothing applies to all pools. Selectors by label are not evaluated. */
function advertises(object: Values, { name }: Pool): boolean {
  const names = [getSpec(object, 'ipAddressPools') ?? []].flat();
  return names.length === 0 ? getSpec(object, 'ipAddressPoolSelectors') === undefined : names.includes(name);
}

const isAnnounced = (pool: Pool, entry: AddonEntry | undefined, vars: AddonVars): boolean =>
  (pool.isOption && entry !== undefined && usesLayer2(entry)) ||
  listMetallbObjects(vars).some(({ object }) => object['kind'] === 'L2Advertisement' && advertises(object, pool));

function checkOnLink({ path, ranges }: Pool, { cluster }: AddonVars): readonly Problem[] {
  const isOffLink = (range: AddressRange): boolean => {
    const networks = splitNetworks(cluster.nodeNetwork).filter((network) => familyOf(network) === range.family);
    return networks.length > 0 && !named('', networks).some(([, network]) => rangeContains(network, range));
  };
  const problem = note(
    'is outside cluster.nodeNetwork, so clients reach it only on another network of the nodes',
    'use addresses of that network, or route these to it',
  );
  return ranges.flatMap((range, i) => at([...path, i], range !== undefined && isOffLink(range) && problem));
}

/** The fields of a BGPPeer that MetalLB rejects without FRR: internal/config/validation.go. */
const frrPeerFields = [
  'bfdProfile',
  'keepaliveTime',
  'vrf',
  'connectTime',
  'enableGracefulRestart',
  'disableMP',
  'dualStackAddressFamily',
  'dynamicASN',
  'interface',
];

/** Returns the feature of an object that only FRR implements. */
function findFrrFeature(object: Values, pools: readonly Pool[]): string | undefined {
  const isSet = (value: unknown): boolean => Boolean(value) && parseDuration(value) !== 0;
  if (object['kind'] === 'BFDProfile') return 'BFD';
  if (object['kind'] === 'BGPPeer') return frrPeerFields.find((field) => isSet(getSpec(object, field)));
  if (object['kind'] !== 'BGPAdvertisement') return undefined;
  const pool = pools.find((each) => advertises(object, each) && each.ranges.some((range) => range?.family === 'IPv6'));
  return pool && `BGP for the IPv6 addresses of the pool ${pool.name}`;
}

/** Only a note for the objects of another add-on, which may be meant for a second installation of MetalLB. */
function checkFrr({ name, settings }: AddonEntry, pools: readonly Pool[], vars: AddonVars): readonly Problem[] {
  const backends = ['frrk8s.enabled', 'frrk8s.external', 'speaker.frr.enabled'];
  // A chart's template takes any text but the empty one as true.
  if (backends.some((path) => Boolean(getAtPath(settings.values, path.split('.'))))) return [];
  const fix = 'set addons.metallb.values.frrk8s.enabled: true';
  return listMetallbObjects(vars).flatMap(({ path, object }) => {
    const feature = findFrrFeature(object, pools);
    const report = path[0] === name ? error : note;
    return at(path, feature !== undefined && report(`uses ${feature}, which MetalLB rejects without FRR`, fix));
  });
}
