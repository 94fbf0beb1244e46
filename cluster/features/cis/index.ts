import { hostSet, type Play, type Problem, play } from '../../../lib/index.ts';
import { cisFiles } from '../../../roles/cis-files/index.ts';
import { kubeletServing } from '../../../roles/kubelet-serving/index.ts';
import { anywhere, type ClusterCheck, checkEach, type Feature } from '../../core/feature.ts';
import { at, error } from '../../core/problems.ts';
import { type ClusterHost, type GroupLookup, isControlPlane, isNode, listNodes } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { describeServingNode, usesServerTlsBootstrap } from '../kubeadm/kubelet.ts';
import { kubeletCaFlag } from '../security/profile.ts';
import { benchmark, listControls } from './report.ts';

const checkExceptions = ({ security }: ClusterVars): readonly Problem[] =>
  Object.keys(security?.cisExceptions ?? {}).flatMap((id) =>
    at(
      ['security', 'cisExceptions', id],
      !listControls().some((control) => control.id === id) &&
        error(
          `is not a control that konverge checks of the ${benchmark.name} ${benchmark.version}`,
          'use an id that `npx konverge cis --all` prints',
        ),
    ),
  );

const checkServingCertificate = (vars: ClusterVars): readonly Problem[] =>
  at(
    ['security', 'profile'],
    !usesServerTlsBootstrap({ vars }) &&
      error(
        'makes the API servers verify kubelets with the cluster CA, but this kubelet does not request a certificate from it',
        `set the profile in all.yaml, without serverTLSBootstrap or tlsCertFile; or set kubeadm.apiServerExtraArgs.${kubeletCaFlag} to the CA of the kubelets`,
      ),
  );

const checkCis: ClusterCheck = (hosts) => {
  const usesClusterCa = hosts.some(
    (host) =>
      isControlPlane(host) &&
      host.vars.security?.profile === 'cis' &&
      !(kubeletCaFlag in host.vars.kubeadm.apiServerExtraArgs),
  );
  return [
    ...checkEach(hosts, checkExceptions),
    ...(usesClusterCa ? checkEach(hosts.filter(isNode), checkServingCertificate) : []),
  ];
};

/**
 * Keeps the nodes at the CIS profile. Run it after kubeadm and the packages have written their files. It also approves
 * the serving certificate of a node that lacks one, as after a join with `--limit`. Without the profile, there is no play.
 */
export function cisPlays(group: GroupLookup): readonly Play<ClusterVars>[] {
  const hosts = listNodes(group).filter(({ vars }) => vars.security?.profile === 'cis');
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

export const cisFeature: Feature = { effects: { 'security.cisExceptions': anywhere }, checks: [checkCis] };
