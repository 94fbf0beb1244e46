import type { HostView } from '../../lib/index.ts';
import { calico as role } from '../../roles/calico/index.ts';
import { calicoPorts, calicoWorkloads } from '../../roles/calico/network.ts';
import { listReleasePlugins } from '../../roles/cni-plugins/vars.ts';
import { resolveMirror } from '../artifacts/mirrors.ts';
import { calicoManifest } from '../artifacts/sources.ts';
import type { NetworkPlugin, NetworkVars } from './plugin.ts';

export const calico = {
  name: 'calico',
  install: role.for(buildCalicoVars),
  ports: (vars) => calicoPorts(vars.calico),
  ready: (vars) => ({ workloads: calicoWorkloads(vars.calico), timeout: vars.calico.timeout }),
} as const satisfies NetworkPlugin;

export function buildCalicoVars({ vars }: HostView<NetworkVars>) {
  const { enabled: _, timeout: _timeout, ...settings } = vars.calico;
  return {
    ...settings,
    version: vars.versions.calico,
    source: calicoManifest(vars),
    imageRegistry: resolveMirror(vars).calicoImages,
    podSubnet: vars.cluster.podSubnet,
    hostPlugins: [...listReleasePlugins(vars.versions.cniPlugins)],
    nodeGroups: ['controlPlane', 'workers'],
    apiPort: vars.cluster.apiPort,
  };
}
