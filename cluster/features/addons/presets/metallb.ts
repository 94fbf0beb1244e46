import { z } from 'zod';
import type { Values } from '../../../../kube/addons/types.ts';
import { definePort } from '../../../../kube/ports.ts';
import type { HostView, Problem } from '../../../../lib/index.ts';
import { familyOf, getAtPath, getOwn, isAtLeast, splitNetworks } from '../../../../lib/internal.ts';
import { kubeProxyMode } from '../../../core/settings.ts';
import { type AddressRange, parseRange, rangeContains, rangesOverlap } from '../address-range.ts';
import type { AddonPreset, ConfigFields, PresetInput } from '../preset.ts';
import { type AddonSettings, addonName } from '../settings.ts';

/** The digests in the chart repository's index.yaml. */
const checksums: Readonly<Record<string, string>> = {
  '0.15.3': '27db761c5ad2525fd130c92fe2f2d4500f8870e402fefe3c9cb8d34d8a71a70c',
  '0.16.1': 'fb06bb584fcb7856f15733b2a6a2aff5b61b5c350687e341c163ae24a5938adc',
};

const range = z.string().refine((text) => parseRange(text) !== undefined, {
  error: 'is not an address, a network or a range',
  params: { fix: 'write 192.168.10.200-192.168.10.220, with the lower address first, or 192.168.10.192/27' },
});

const options = z.object({
  pools: z
    .record(addonName, z.array(range).min(1))
    .optional()
    .describe('metallb: addresses for Services, by pool name'),
  layer2: z.boolean().optional().describe('metallb: announce the pools with ARP and NDP; default: true'),
});

const usesLayer2 = ({ settings }: PresetInput): boolean => options.parse(settings).layer2 ?? true;

function listObjects(input: PresetInput): readonly Values[] {
  const pools = Object.entries(options.parse(input.settings).pools ?? {});
  const object = (kind: string, name: string, spec: Values): Values => ({
    apiVersion: 'metallb.io/v1beta1',
    kind,
    metadata: { name },
    spec,
  });
  const isAnnounced = usesLayer2(input) && pools.length > 0;
  return [
    ...pools.map(([name, ranges]) =>
      object('IPAddressPool', name, { addresses: ranges.map((text) => parseRange(text)?.text) }),
    ),
    ...(isAnnounced ? [object('L2Advertisement', 'konverge', { ipAddressPools: pools.map(([name]) => name) })] : []),
  ];
}

type Named = readonly [name: string, range: AddressRange];

const named = (name: string, texts: readonly (string | undefined)[]): readonly Named[] =>
  texts.flatMap((text) => parseRange(text ?? '') ?? []).map((parsed) => [name, parsed]);

/** Lists the addresses of all `pools`. */
export const listPoolRanges = (settings: AddonSettings): readonly AddressRange[] =>
  Object.values(options.parse(settings).pools ?? {})
    .flat()
    .flatMap((text) => parseRange(text) ?? []);

function checkPools(input: PresetInput, hosts: readonly HostView[]): readonly Problem[] {
  const { pools = {} } = options.parse(input.settings);
  const { cluster } = input.vars;
  if (Object.keys(pools).length === 0 && input.settings.objects === undefined) {
    const fix = 'set pools, as in pools: { default: [192.168.10.200-192.168.10.220] }';
    return [{ path: [], message: 'has no pools, so no Service gets an address', fix, severity: 'note' }];
  }
  const taken: Named[] = [
    ...named('cluster.podSubnet', splitNetworks(cluster.podSubnet)),
    ...named('cluster.serviceSubnet', splitNetworks(cluster.serviceSubnet)),
    ...named('the API endpoint', [cluster.endpoint.vip, cluster.endpoint.host]),
    ...hosts.flatMap(({ name, address, ipv6Address }) => named(`the host ${name}`, [address, ipv6Address])),
  ];
  const problems: Problem[] = [];
  for (const [pool, texts] of Object.entries(pools)) {
    for (const [i, [name, addresses]] of named(`the pool ${pool}`, texts).entries()) {
      const path = ['pools', pool, i];
      const [other] = taken.find(([, used]) => rangesOverlap(used, addresses)) ?? [];
      if (other !== undefined) problems.push({ path, message: `overlaps with ${other}`, fix: 'use free addresses' });
      else if (usesLayer2(input) && isOffLink(addresses, cluster.nodeNetwork)) {
        const message = 'is outside cluster.nodeNetwork, so clients reach it only on another network of the nodes';
        problems.push({ path, message, fix: 'use addresses of that network, or route these to it', severity: 'note' });
      }
      taken.push([name, addresses]);
    }
  }
  return problems;
}

function isOffLink(addresses: AddressRange, nodeNetwork: string): boolean {
  const networks = splitNetworks(nodeNetwork).filter((network) => familyOf(network) === familyOf(addresses.text));
  return networks.length > 0 && !named('', networks).some(([, network]) => rangeContains(network, addresses));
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
function findFrrFeature(object: Values, settings: AddonSettings): string | undefined {
  const spec = (field: string): unknown => getAtPath(object, ['spec', field]);
  if (object['kind'] === 'BFDProfile') return 'BFD';
  if (object['kind'] === 'BGPPeer') return frrPeerFields.find((field) => Boolean(spec(field)) && spec(field) !== '0s');
  if (object['kind'] !== 'BGPAdvertisement') return undefined;
  const names = [spec('ipAddressPools') ?? []].flat();
  // The pools of the preset have no labels. An advertisement that selects nothing applies to all pools.
  const selectsAll = names.length === 0 && spec('ipAddressPoolSelectors') === undefined;
  const [pool] =
    Object.entries(options.parse(settings).pools ?? {}).find(
      ([name, ranges]) => (selectsAll || names.includes(name)) && ranges.some((text) => familyOf(text) === 'IPv6'),
    ) ?? [];
  return pool && `BGP for the IPv6 addresses of the pool ${pool}`;
}

function checkFrr({ settings }: PresetInput): readonly Problem[] {
  const backends = ['frrk8s.enabled', 'frrk8s.external', 'speaker.frr.enabled'];
  if (backends.some((path) => getAtPath(settings.values, path.split('.')) === true)) return [];
  const fix = 'set addons.metallb.values.frrk8s.enabled: true';
  return (settings.objects ?? []).flatMap((object, i) => {
    const feature = findFrrFeature(object, settings);
    const message = `uses ${feature}, which MetalLB rejects without FRR`;
    return feature === undefined ? [] : [{ path: ['objects', i], message, fix }];
  });
}

export const metallb: AddonPreset = {
  name: 'metallb',
  namespace: 'metallb-system',
  privileged: true,
  options,
  versions: { '1.29': '0.16.1' },
  source: ({ version }) => ({
    chart: {
      url: `https://github.com/metallb/metallb/releases/download/metallb-chart-${version}/metallb-${version}.tgz`,
      sha256: getOwn(checksums, version),
    },
  }),
  values: ({ controlPlaneRunsPods = false }) => ({
    // kubeadm labels control-plane nodes with exclude-from-external-load-balancers, even if they run the workloads.
    speaker: { ignoreExcludeLB: controlPlaneRunsPods, frr: { enabled: false } },
    // Layer 2 and plain BGP need no FRR.
    frrk8s: { enabled: false },
  }),
  objects: listObjects,
  // Without it, every node answers ARP requests for the addresses that IPVS binds.
  kubeProxy: (input): ConfigFields =>
    kubeProxyMode(input.vars) === 'ipvs' && usesLayer2(input) ? { ipvs: { strictARP: true } } : {},
  ports: ({ version }) =>
    ['7946/tcp', '7946/udp', isAtLeast(version, '0.16') ? '9120/tcp' : '7472/tcp'].map((port) =>
      definePort(port, 'speaker', 'hosts'),
    ),
  check(input, hosts) {
    const { ipvs } = input.vars.kubeadm.kubeProxy;
    const isLax = kubeProxyMode(input.vars) === 'ipvs' && usesLayer2(input) && getAtPath(ipvs, ['strictARP']) === false;
    const message = 'needs strictARP in IPVS mode, but it is switched off';
    return [
      ...checkPools(input, hosts),
      ...checkFrr(input),
      ...(isLax ? [{ path: [], message, fix: 'remove kubeadm.kubeProxy.ipvs.strictARP' }] : []),
    ];
  },
};
