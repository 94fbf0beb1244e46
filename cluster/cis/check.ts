import type { Problem } from '../../lib/index.ts';
import { checkEach } from '../checks/check-each.ts';
import { at, error } from '../checks/findings.ts';
import type { ClusterCheck } from '../checks/topology.ts';
import { type ClusterVars, usesServerTlsBootstrap } from '../schema/index.ts';
import { kubeletCaFlag } from '../security/profile.ts';
import { isControlPlane, isNode } from '../topology.ts';
import { benchmark, listControls } from './controls/index.ts';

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

export const checkCis: ClusterCheck = (hosts) => {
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
