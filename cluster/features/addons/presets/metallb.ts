import { z } from 'zod';
import type { Values } from '../../../../kube/addons/types.ts';
import { definePort } from '../../../../kube/ports.ts';
import { getAtPath, getOwn, isAtLeast } from '../../../../lib/internal.ts';
import { at, error, note } from '../../../core/problems.ts';
import { kubeProxyMode } from '../../../core/settings.ts';
import { toText } from '../../../core/values.ts';
import { parseRange } from '../address-range.ts';
import type { AddonPreset, AddonVars, ConfigFields, PresetInput } from '../preset.ts';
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

export const usesLayer2 = ({ settings }: Pick<PresetInput, 'settings'>): boolean =>
  options.parse(settings).layer2 ?? true;

export const getPoolsOption = (settings: AddonSettings): Readonly<Record<string, readonly string[]>> =>
  options.parse(settings).pools ?? {};

function listObjects(input: PresetInput): readonly Values[] {
  const pools = Object.entries(getPoolsOption(input.settings));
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

/** An object of MetalLB in the `objects` of an add-on. */
export interface MetallbObject {
  /** Below the var `addons`. */
  readonly path: readonly [addon: string, field: 'objects', index: number];
  readonly object: Values;
}

/** Lists MetalLB's objects in all add-ons that are to be installed. */
export const listMetallbObjects = ({ addons = {} }: Pick<AddonVars, 'addons'>): readonly MetallbObject[] =>
  Object.entries(addons).flatMap(([name, settings]) =>
    typeof settings === 'boolean' || settings.state === 'absent'
      ? []
      : (settings.objects ?? []).flatMap((object, i): readonly MetallbObject[] =>
          toText(object['apiVersion'] ?? '').startsWith('metallb.io/') ? [{ path: [name, 'objects', i], object }] : [],
        ),
  );

const hasL2Advertisement = ({ vars }: PresetInput): boolean =>
  listMetallbObjects(vars).some(({ object }) => object['kind'] === 'L2Advertisement');

/** Without it, every node answers ARP requests for the addresses that IPVS binds. */
const needsStrictArp = (input: PresetInput): boolean =>
  kubeProxyMode(input.vars) === 'ipvs' && (usesLayer2(input) || hasL2Advertisement(input));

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
  kubeProxy: (input): ConfigFields => (needsStrictArp(input) ? { ipvs: { strictARP: true } } : {}),
  ports: ({ version }) =>
    ['7946/tcp', '7946/udp', isAtLeast(version, '0.16') ? '9120/tcp' : '7472/tcp'].map((port) =>
      definePort(port, 'speaker', 'hosts'),
    ),
  check(input) {
    const isLax = needsStrictArp(input) && getAtPath(input.vars.kubeadm.kubeProxy, ['ipvs', 'strictARP']) === false;
    // An advertisement of the operator's may select only some nodes or interfaces.
    const report = usesLayer2(input) ? error : note;
    return at(
      [],
      isLax &&
        report('needs strictARP in IPVS mode, but it is switched off', 'remove kubeadm.kubeProxy.ipvs.strictARP'),
    );
  },
};
