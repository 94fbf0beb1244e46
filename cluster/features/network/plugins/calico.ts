import type { z } from 'zod';
import { calicoPorts, calicoWorkloads, minimumIpv6Mtu } from '../../../../kube/calico/network.ts';
import { calicoSettings, defaultTyphaReplicas } from '../../../../kube/calico/vars.ts';
import { listReleasePlugins } from '../../../../kube/network/cni-plugins.ts';
import type { HostView, Problem } from '../../../../lib/index.ts';
import {
  abbreviateNames,
  ipFamily,
  isAtLeast,
  isDualStack,
  networkContains,
  parseNetwork,
} from '../../../../lib/internal.ts';
import { calico as role } from '../../../../roles/calico/index.ts';
import { calicoImages } from '../../../../roles/calico-images/index.ts';
import { calicoPreflight } from '../../../../roles/calico-preflight/index.ts';
import { isWritten, withWrittenKeys } from '../../../core/fields.ts';
import { at, error, note } from '../../../core/problems.ts';
import { type AdmissionVars, buildAdmissionVars, kubeProxyMode } from '../../../core/settings.ts';
import { calicoManifest, calicoRegistries } from '../../../core/sources.ts';
import { isDefaultVersion } from '../../../core/versions.ts';
import { type Addressed, listUsedNetworks, type NetworkPlugin, type PluginVars } from '../plugin.ts';

const replicas = calicoSettings.shape.typhaReplicas;

export const calicoVar = calicoSettings
  .extend({
    typhaReplicas: replicas
      .unwrap()
      .optional()
      .meta({ ...replicas.meta(), default: defaultTyphaReplicas }),
  })
  .transform((input) =>
    withWrittenKeys(
      {
        ...input,
        ...(input.typhaReplicas !== undefined && { variant: input.variant ?? ('typha' as const) }),
        typhaReplicas: input.typhaReplicas ?? defaultTyphaReplicas,
      },
      input,
    ),
  )
  .prefault({});

export type Calico = z.output<typeof calicoVar>;

type CalicoVars = PluginVars & { readonly calico: Calico };

const imagesStep = (step: 'download' | 'pull') =>
  calicoImages
    .for(({ vars }: HostView<CalicoVars>) => ({
      ...buildReleaseVars(vars),
      step,
      variant: vars.calico.variant,
      kubernetes: vars.versions.kubernetes,
    }))
    .tagged('calico');

export const calico: NetworkPlugin<'calico', CalicoVars> = {
  name: 'calico',
  install: role.for(buildCalicoVars),
  preflight: calicoPreflight.for(buildPreflightVars).tagged('calico'),
  images: { download: imagesStep('download'), pull: imagesStep('pull') },
  ports: (vars) => calicoPorts({ ...vars.calico, podSubnet: vars.cluster.podSubnet }),
  ready: (vars) => ({ workloads: calicoWorkloads(vars.calico), timeout: vars.calico.timeout }),
  check: (vars, nodes) => [
    ...checkCalicoMtu(vars),
    ...checkCalicoMode(vars, nodes),
    ...checkAutodetection(vars, nodes),
  ],
  needs: () => ({ kubeProxy: 'required' }),
};

export const firstCalicoWithNftables = '3.29';

const usesNftables = (vars: CalicoVars): boolean =>
  (vars.calico.nftables ?? kubeProxyMode(vars) === 'nftables') &&
  isAtLeast(vars.versions.calico, firstCalicoWithNftables);

export function buildCalicoVars({ vars }: HostView<CalicoVars & AdmissionVars>) {
  return {
    ...vars.calico,
    ...(isWritten(vars.calico, 'typhaReplicas') === true && { noteCappedReplicas: true }),
    ...(kubeProxyMode(vars) === 'nftables' && { nftables: usesNftables(vars) }),
    ...buildReleaseVars(vars),
    ...buildAdmissionVars(vars),
    // `keepInstalled` and `keepNewer` set it if the version is theirs.
    ...('refuseCalicoDowngrade' in vars && { refuseDowngrade: true }),
    podSubnet: vars.cluster.podSubnet,
    hostPlugins: [...listReleasePlugins(vars.versions.cniPlugins)],
    nodeGroups: ['controlPlane', 'workers'],
  };
}

function buildPreflightVars({ vars }: HostView<CalicoVars>) {
  // site keeps an installed Calico whose version is not set. For an upgrade, upgrade-preflight checks the version.
  const version = isDefaultVersion(vars.versions, 'calico') ? undefined : vars.versions.calico;
  return { encapsulation: vars.calico.encapsulation, apiPort: vars.cluster.apiPort, version };
}

function buildReleaseVars(vars: CalicoVars) {
  const version = vars.versions.calico;
  // A variant that was decided from the running cluster does not change the download.
  const given = isWritten(vars.calico, 'variant') === false ? { ...vars, calico: {} } : vars;
  return { version, source: calicoManifest(given), ...calicoRegistries(vars), apiPort: vars.cluster.apiPort };
}

function checkCalicoMtu(vars: CalicoVars): readonly Problem[] {
  const { mtu = minimumIpv6Mtu } = vars.calico;
  const isTooSmall = isDualStack(vars.cluster.podSubnet) && mtu < minimumIpv6Mtu;
  return at(['calico', 'mtu'], isTooSmall && error(`${mtu} is too small for IPv6`, `use ${minimumIpv6Mtu} or more`));
}

/** Only a note, because the routers may be BGP peers of the nodes. */
function checkCalicoMode(vars: CalicoVars, nodes: readonly Addressed[]): readonly Problem[] {
  if (vars.calico.mode !== 'Never') return [];
  const used = listUsedNetworks(vars, nodes);
  const message = `is Never, so the routers between ${used.join(' and ')} must know the routes to the pods`;
  return at(
    ['calico', 'mode'],
    used.length > 1 && note(message, 'use CrossSubnet, or make the routers BGP peers of the nodes'),
  );
}

/** Only a note, because a node may have a second address in one of the networks. */
function checkAutodetection(vars: CalicoVars, nodes: readonly Addressed[]): readonly Problem[] {
  const networks = /^cidr=(.*)/
    .exec(vars.calico.autodetection)?.[1]
    ?.split(',')
    .map((network) => network.trim());
  // The rule of the var reports an invalid network.
  if (networks === undefined || networks.some((network) => parseNetwork(network) === undefined)) return [];
  const outside = nodes.filter(
    ({ address }) => ipFamily(address) !== undefined && !networks.some((network) => networkContains(network, address)),
  );
  const message = `does not contain the address of ${abbreviateNames(outside.map(({ name }) => name))}; calico-node starts only on a node with an address in it`;
  return at(
    ['calico', 'autodetection'],
    outside.length > 0 && note(message, 'list every network of the nodes, or remove it to use their InternalIP'),
  );
}
