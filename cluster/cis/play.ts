import { builtInVars } from '../../compat/redefined-vars.ts';
import { hostSet, type Play, play } from '../../lib/index.ts';
import { cisFiles } from '../../roles/cis-files/index.ts';
import { kubeletServing } from '../../roles/kubelet-serving/index.ts';
import type { GroupLookup } from '../role-vars/index.ts';
import { describeServingNode } from '../role-vars/kubelet.ts';
import { type ClusterVars, usesServerTlsBootstrap } from '../schema/index.ts';
import { type ClusterHost, isWorker } from '../topology.ts';

/**
 * Keeps the nodes at the CIS profile. Run it after kubeadm and the packages have written their files. It also approves
 * the serving certificate of a node that lacks one, as after a join with `--limit`. Without the profile, there is no play.
 */
export function cisPlays(group: GroupLookup): readonly Play<ClusterVars>[] {
  const nodes = [...group('controlPlane').hosts, ...group('workers').hosts.filter(isWorker)];
  const hosts = nodes.filter(({ vars }) => builtInVars(vars).security?.profile === 'cis');
  if (hosts.length === 0) return [];
  const ownCertificate = (host: ClusterHost) => ({
    apiPort: host.vars.cluster.apiPort,
    nodes: [describeServingNode(host)],
    delegate: true,
  });
  return [
    play('Apply the CIS profile to nodes', hostSet(hosts), [
      cisFiles({}),
      kubeletServing.for(ownCertificate).when(usesServerTlsBootstrap),
    ]),
  ];
}
