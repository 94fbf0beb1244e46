import { withBothFixNames } from '../../lib/compat/fix-option.ts';
import { checkAdvice } from './advice.ts';
import { checkChecksums, checkPauseImage, checkVersions } from './artifacts.ts';
import { checkEndpoint, checkFailover, checkNodePorts } from './endpoint.ts';
import { checkCalico, checkHostAddresses, checkNetworks, checkVip } from './networks.ts';
import { checkReservedFlags } from './reserved-flags.ts';
import { checkSysctls } from './sysctl.ts';
import { type ClusterCheck, checkEtcd, checkNodeGroups, checkSameCluster, checkSchedulable } from './topology.ts';

const checks: readonly ClusterCheck[] = [
  checkSameCluster,
  checkNetworks,
  checkHostAddresses,
  checkVip,
  checkNodeGroups,
  checkSchedulable,
  checkEtcd,
  checkEndpoint,
  checkNodePorts,
  checkReservedFlags,
  checkFailover,
  checkChecksums,
  checkPauseImage,
  checkVersions,
  checkCalico,
  checkSysctls,
  checkAdvice,
];

/** Returns every problem that can be found in the vars without connecting to a host. */
export const checkCluster: ClusterCheck = (hosts) => checks.flatMap((check) => check(hosts)).map(withBothFixNames);
