import type { HostView } from '../../lib/index.ts';
import { getBundleUrl } from '../artifacts/mirrors.ts';
import { artifactSources } from '../artifacts/sources.ts';
import { packageRepositories, pauseImage } from '../kubernetes.ts';
import type { ClusterVars } from '../schema/index.ts';
import { endpointOf } from './endpoint.ts';
import { buildProxyVars, digestOf } from './proxy.ts';

type Host = HostView<ClusterVars>;

/** containerd asks a bundle for the images of every registry, and only then that one itself. */
function bundledRegistries(vars: ClusterVars): Record<string, { mirrors: string[] }> {
  const bundle = getBundleUrl(vars);
  return bundle === undefined ? {} : { _default: { mirrors: [bundle] } };
}

/** What the roles are told that install programs and images. */
export const runtimeSettings = {
  runc: ({ vars }: Host) => ({ source: artifactSources('runc', vars) }),
  containerd: ({ vars }: Host) => ({
    ...vars.containerd,
    registries: { ...bundledRegistries(vars), ...vars.containerd.registries },
    proxy: buildProxyVars(vars),
    authorities: digestOf(vars.authorities),
    version: vars.versions.containerd,
    source: artifactSources('containerd', vars),
    sandboxImage: pauseImage(vars),
  }),
  crictl: ({ vars }: Host) => ({ ...vars.crictl, source: artifactSources('crictl', vars) }),
  nerdctl: ({ vars }: Host) => ({
    ...vars.nerdctl,
    source: vars.nerdctl.enabled ? artifactSources('nerdctl', vars) : {},
  }),
  buildkit: ({ vars }: Host) => ({
    ...vars.buildkit,
    version: vars.versions.buildkit,
    source: vars.buildkit.enabled ? artifactSources('buildkit', vars) : {},
  }),
  kubePackages: ({ vars }: Host) => ({ version: vars.versions.kubernetes, ...packageRepositories(vars) }),
  kubeadmPackage: ({ vars }: Host) => ({ version: vars.versions.kubernetes, ...packageRepositories(vars) }),
  nodeDrained: ({ vars }: Host) => ({
    ...vars.drain,
    version: vars.versions.kubernetes,
    containerd: vars.versions.containerd,
    runc: vars.versions.runc,
    apiPort: vars.cluster.apiPort,
  }),
  kubeletUpgrade: ({ vars }: Host) => ({
    version: vars.versions.kubernetes,
    ...packageRepositories(vars),
    ignorePreflightErrors: vars.kubeadm.ignorePreflightErrors,
    apiPort: vars.cluster.apiPort,
  }),
  kubeletCertificate: ({ vars }: Host) => {
    const { endpoint, endpointPort, apiPort } = endpointOf(vars);
    return { endpoint, endpointPort, apiPort };
  },
  cniPlugins: ({ vars }: Host) => ({
    ...vars.cniPlugins,
    version: vars.versions.cniPlugins,
    source: artifactSources('cniPlugins', vars),
  }),
};
