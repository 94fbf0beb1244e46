// The default renewal timer cannot drain the haproxy behind a virtual IP, so the API servers delay their shutdown instead.

import { staticPodManifestPath } from '../../../kube/control-plane/static-pod.ts';
import { type Probe, sh } from '../../../lib/index.ts';
import { named } from '../../../lib/internal.ts';
import type { RunningDefault } from '../../core/running-defaults.ts';
import { type ClusterHost, isControlPlane } from '../../core/topology.ts';
import { shutdownDelayFlags, usesVip } from '../endpoint/modes.ts';

const delayArguments = Object.entries(shutdownDelayFlags).map(([name, value]) => `--${name}=${value}`);

/** Undefined if the host has no manifest of an API server. It then follows the other nodes. */
const hasDelayProbe: Probe<boolean | undefined> = {
  script: named(
    'api-server-delay',
    sh`grep -s -e --shutdown-delay -e 'kind: Pod' ${staticPodManifestPath('kube-apiserver')} || :`,
  ),
  parse: (out) => (out.length === 0 ? undefined : delayArguments.every((argument) => out.includes(argument))),
};

const isUndecided = (host: ClusterHost): boolean =>
  usesVip(host) &&
  host.vars.certificates.schedule === undefined &&
  Object.keys(shutdownDelayFlags).every((flag) => !(flag in host.vars.kubeadm.apiServerExtraArgs));

/** A new cluster gets the flag. Adding it would restart the API servers of a running one, so each keeps what it has. */
export const shutdownDelayDefault: RunningDefault<boolean | undefined> = {
  probe: (host) => (isUndecided(host) ? hasDelayProbe : undefined),
  decide({ hosts }) {
    const controlPlanes = hosts.filter(({ host }) => isControlPlane(host));
    const isNewCluster = controlPlanes.every(({ state, fact }) => state !== 'member' && fact === undefined);
    const hasDelay = isNewCluster || controlPlanes.some(({ fact }) => fact === true);
    return ({ host, fact }) =>
      isUndecided(host) && (fact ?? hasDelay) ? { kubeadm: { apiServerExtraArgs: shutdownDelayFlags } } : undefined;
  },
};
