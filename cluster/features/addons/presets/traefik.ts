import type { Problem } from '../../../../lib/index.ts';
import { getAtPath, getOwn, isAtLeast } from '../../../../lib/internal.ts';
import { type AddonPreset, type PresetInput, resolveVersion } from '../preset.ts';
import { hasSource } from '../settings.ts';
import { gatewayApi } from './gateway-api.ts';

/** Whether the add-on is installed before Traefik: as an earlier preset, or because `after` names it. */
function isInstalledFirst(name: string, { vars, settings }: PresetInput): boolean {
  const other = getOwn(vars.addons ?? {}, name) ?? false;
  if (typeof other === 'boolean') return other;
  return other.state !== 'absent' && ((other.preset ?? !hasSource(other)) || (settings.after ?? []).includes(name));
}

/** An operator who sets one of these values has decided how the Service is reached. */
const serviceValues: readonly (readonly string[])[] = [
  ['enabled'],
  ['spec', 'type'],
  ['spec', 'externalIPs'],
  ['spec', 'loadBalancerClass'],
];

function checkService(input: PresetInput): readonly Problem[] {
  // Before chart 40, these fields were also directly below `service`.
  const paths = isAtLeast(input.version, '40.0')
    ? serviceValues
    : serviceValues.flatMap((path) => [path, path.slice(-1)]);
  const isDecided = paths.some((path) => getAtPath(input.settings.values, ['service', ...path]) !== undefined);
  if (isDecided || isInstalledFirst('metallb', input)) return [];
  const message = 'has a Service of type LoadBalancer, but metallb is not installed before it to assign an address';
  const fix =
    'add the preset metallb, or set values.service.spec.type to NodePort, or to LoadBalancer if another controller assigns addresses';
  return [{ path: [], message, fix, severity: 'note' }];
}

/** Chart 40 has Traefik 3.7, whose NOTES.txt asks for the CRDs of Gateway API 1.5. */
function checkGatewayApi(input: PresetInput): readonly Problem[] {
  const { vars, settings, version } = input;
  const entry = getOwn(vars.addons ?? {}, gatewayApi.name);
  const other = typeof entry === 'object' ? entry : {};
  const isOff = getAtPath(settings.values, ['providers', 'kubernetesGateway', 'enabled']) === false;
  if (isOff || hasSource(other) || !isInstalledFirst(gatewayApi.name, input) || !isAtLeast(version, '40.0')) return [];
  const installed = resolveVersion(gatewayApi, other, vars);
  const message = `needs Gateway API 1.5 or later for its Gateway provider, but gateway-api has ${installed}`;
  const fix =
    'use a later gateway-api, which needs Kubernetes 1.31, or set values.providers.kubernetesGateway.enabled: false';
  return isAtLeast(installed, '1.5') ? [] : [{ path: [], message, fix, severity: 'note' }];
}

/** No checksum of the chart is established, so the lock file pins it. */
export const traefik: AddonPreset = {
  name: 'traefik',
  namespace: 'traefik',
  yieldsToObjects: true,
  versions: { '1.29': '41.3.0' },
  source: ({ version }) => ({ chart: { repository: 'https://traefik.github.io/charts', name: 'traefik', version } }),
  values: (input) => ({ providers: { kubernetesGateway: { enabled: isInstalledFirst('gateway-api', input) } } }),
  check: (input) => [...checkService(input), ...checkGatewayApi(input)],
};
