import { isControlPlane, isEtcdMember, isNode } from '../../topology.ts';
import { checkEach } from '../check-each.ts';
import type { ClusterCheck } from '../topology.ts';
import { checkControlPlane } from './control-plane.ts';
import { checkEtcdFlags } from './etcd.ts';
import { checkFileFlagNames } from './files.ts';
import { checkKubeProxy } from './kube-proxy.ts';
import { checkKubelet } from './kubelet.ts';

/** Checks the flags, fields and volumes of each Kubernetes component, on the hosts that configure it. */
export const checkComponents: ClusterCheck = (hosts) => [
  ...checkEach(hosts.filter(isNode), (vars) => [...checkKubelet(vars), ...checkFileFlagNames(vars)]),
  ...checkEach(hosts.filter(isControlPlane), (vars) => [...checkControlPlane(vars), ...checkKubeProxy(vars)]),
  ...checkEach(hosts.filter(isEtcdMember), checkEtcdFlags),
];
