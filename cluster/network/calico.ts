import { calicoPorts, calicoWorkloads } from '../../kube/calico/network.ts';
import type { HostView } from '../../lib/index.ts';
import { isAtLeast } from '../../lib/internal.ts';
import { calico as role } from '../../roles/calico/index.ts';
import { calicoImages } from '../../roles/calico-images/index.ts';
import { calicoPreflight } from '../../roles/calico-preflight/index.ts';
import { listReleasePlugins } from '../../roles/cni-plugins/vars.ts';
import { resolveMirror } from '../artifacts/mirrors.ts';
import { calicoManifest } from '../artifacts/sources.ts';
import { hasExplicitReplicas } from '../schema/plugins.ts';
import { isDefaultVersion } from '../schema/versions.ts';
import { kubeProxyMode } from './kube-proxy.ts';
import type { NetworkPlugin, NetworkVars } from './plugin.ts';

const imagesStep = (step: 'download' | 'pull') =>
  calicoImages.for(({ vars }: HostView<NetworkVars>) => ({ ...buildReleaseVars(vars), step })).tagged('calico');

export const calico: NetworkPlugin<'calico'> = {
  name: 'calico',
  install: role.for(buildCalicoVars),
  preflight: calicoPreflight.for(buildPreflightVars).tagged('calico'),
  images: { download: imagesStep('download'), pull: imagesStep('pull') },
  ports: (vars) => calicoPorts({ ...vars.calico, podSubnet: vars.cluster.podSubnet }),
  ready: (vars) => ({ workloads: calicoWorkloads(vars.calico), timeout: vars.calico.timeout }),
  needs: () => ({ kubeProxy: 'required' }),
};

export const firstCalicoWithNftables = '3.29';

const usesNftables = (vars: NetworkVars): boolean =>
  (vars.calico.nftables ?? kubeProxyMode(vars) === 'nftables') &&
  isAtLeast(vars.versions.calico, firstCalicoWithNftables);

export function buildCalicoVars({ vars }: HostView<NetworkVars>) {
  const { enabled: _, timeout: _timeout, ...settings } = vars.calico;
  return {
    ...settings,
    ...(hasExplicitReplicas(vars.calico) && { noteCappedReplicas: true }),
    ...(kubeProxyMode(vars) === 'nftables' && { nftables: usesNftables(vars) }),
    ...buildReleaseVars(vars),
    podSubnet: vars.cluster.podSubnet,
    hostPlugins: [...listReleasePlugins(vars.versions.cniPlugins)],
    nodeGroups: ['controlPlane', 'workers'],
  };
}

function buildPreflightVars({ vars }: HostView<NetworkVars>) {
  // site keeps an installed Calico whose version is not set. For an upgrade, upgrade-preflight checks the version.
  const version = isDefaultVersion(vars.versions, 'calico') ? undefined : vars.versions.calico;
  return { encapsulation: vars.calico.encapsulation, apiPort: vars.cluster.apiPort, version };
}

function buildReleaseVars(vars: NetworkVars) {
  const version = vars.versions.calico;
  const registry = resolveMirror(vars).calicoImages;
  // Since 3.31 the manifests name quay.io, which does not limit anonymous pulls as Docker Hub does.
  const images =
    vars.mirror === 'upstream' && isAtLeast(version, '3.31')
      ? { imageRegistry: 'quay.io/calico', formerRegistry: registry }
      : { imageRegistry: registry };
  return { version, source: calicoManifest(vars), ...images, apiPort: vars.cluster.apiPort };
}
