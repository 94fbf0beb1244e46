import type { HostSet } from '../../../lib/index.ts';
import { omitUndefined } from '../../../lib/internal.ts';
import {
  anywhere,
  clusterWide,
  etcdMembers,
  type Feature,
  firstHost,
  perControlPlane,
  perNode,
} from '../../core/feature.ts';
import { each } from '../../core/rules.ts';
import { hasNetworkPlugin, usesKubeProxy } from '../../core/settings.ts';
import { type ClusterHost, externalEtcd, usesDualStack } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { buildEndpointVars } from '../endpoint/modes.ts';

export function buildVerifyVars({ vars }: ClusterHost, etcd: HostSet<ClusterVars>) {
  return {
    ...vars.verify,
    ...buildEndpointVars(vars),
    version: vars.versions.kubernetes,
    network: hasNetworkPlugin({ vars }),
    ...(usesDualStack({ vars }) && { dualStack: true }),
    ...(!usesKubeProxy(vars) && { kubeProxy: false }),
    ...omitUndefined({ externalEtcd: externalEtcd(vars, etcd) }),
  };
}

export const healthFeature: Feature = {
  effects: {
    verify: clusterWide,
    ...each('verify.seconds verify.standaloneSeconds', perNode),
    'verify.certificateDays': perControlPlane,
    status: anywhere,
    'status.etcdFull': { scope: etcdMembers },
    ...each('status.etcdLag status.restartMinutes', { scope: firstHost }),
  },
};
