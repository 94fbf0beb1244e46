import { systemObjectPath } from '../../../kube/api/api-get.ts';
import { defineCurlAsKubelet } from '../../../kube/api/kubectl.ts';
import { parseFirstDocument } from '../../../kube/control-plane/other-static-pods.ts';
import { type Guard, type Probe, sh } from '../../../lib/index.ts';
import { getAtPath, named } from '../../../lib/internal.ts';
import { checkImmutableSettings, findClusterConfiguration } from '../../../roles/control-plane-config/internal.ts';
import { type ClusterHost, isControlPlane } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';

/** Reads the stored ClusterConfiguration, which is empty unless the host's API server responds. */
const storedConfigProbe = ({ address, vars }: ClusterHost): Probe<string> => ({
  script: named(
    'stored-networking',
    sh`${defineCurlAsKubelet}
peek ${`https://${address}:${vars.cluster.apiPort}${systemObjectPath('ConfigMap', 'kubeadm-config')}`} || :`,
  ),
  parse(out) {
    const stored = getAtPath(parseFirstDocument(out.toString('utf8')), ['data', 'ClusterConfiguration']);
    return typeof stored === 'string' ? stored : '';
  },
  assumed: '',
});

/**
 * Refuses other subnets or another DNS domain than the cluster has. The repair of drift would otherwise give them to the kubelets
 * and to kube-proxy, before the role control-plane-config refuses them.
 */
export const networkingGuard: Guard<ClusterVars> = {
  async check({ hosts, read }) {
    if (hosts.every(({ vars }) => vars.kubeadm.repairDrift === false)) return [];
    const problems = hosts
      .filter((host) => isControlPlane(host) && host.state !== 'leaving')
      .map(async (host) => {
        const stored = (await read(host.name, storedConfigProbe(host))) ?? '';
        const { podSubnet, serviceSubnet, dnsDomain } = host.vars.cluster;
        const desired = { ...findClusterConfiguration(stored), networking: { podSubnet, serviceSubnet, dnsDomain } };
        return checkImmutableSettings(stored, desired).map((problem) => ({ ...problem, host: host.name }));
      });
    return (await Promise.all(problems)).flat().slice(0, 1);
  },
};
