import { withBothFixNames } from '../../lib/compat/mend.ts';
import { checkAdvice } from './advice.ts';
import { checksums, pause } from './artifacts.ts';
import { calico } from './calico.ts';
import type { ClusterCheck } from './cluster-host.ts';
import { endpoint, members, schedulable } from './control-planes.ts';
import { etcd } from './etcd.ts';
import { failover } from './failover.ts';
import { hostAddresses, networks, virtualAddress } from './networks.ts';
import { nodePorts } from './node-ports.ts';
import { freeFlags } from './own-flags.ts';
import { releases } from './releases.ts';
import { sameCluster } from './same-cluster.ts';
import { sysctl } from './sysctl.ts';

const checks: readonly ClusterCheck[] = [
  sameCluster,
  networks,
  hostAddresses,
  virtualAddress,
  members,
  schedulable,
  etcd,
  endpoint,
  nodePorts,
  freeFlags,
  failover,
  checksums,
  pause,
  releases,
  calico,
  sysctl,
  checkAdvice,
];

/** Everything about a cluster that can be known to be wrong from its vars alone. */
export const checkCluster: ClusterCheck = (hosts) => checks.flatMap((check) => check(hosts)).map(withBothFixNames);
