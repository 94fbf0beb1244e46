import { withBothFixNames } from '../../lib/compat/fix-option.ts';
import { checkAddons } from '../addons/check.ts';
import { checkCis } from '../cis/check.ts';
import { checkSecurity } from '../security/check.ts';
import { isClusterHost } from '../topology.ts';
import { checkBatchLabel } from '../worker-batches.ts';
import { checkAdvice } from './advice.ts';
import { checkCalicoMirror, checkChecksums, checkPauseImage, checkVersions } from './artifacts.ts';
import { checkPodCapacity } from './capacity.ts';
import { checkClusterSettings } from './cluster-settings.ts';
import { checkComponents } from './components/index.ts';
import { checkContainerd } from './containerd.ts';
import { checkEffects } from './effects/index.ts';
import { checkEndpoint, checkFailover, checkNodePorts } from './endpoint.ts';
import { checkListeners } from './listeners.ts';
import { checkCalico, checkHostAddresses, checkNetworks, checkUniqueAddresses, checkVip } from './networks.ts';
import { checkNodeMetadata } from './node-metadata.ts';
import { checkPodNetwork } from './pod-network.ts';
import { checkReservedFlags } from './reserved-flags.ts';
import { checkSysctls } from './sysctl.ts';
import { type ClusterCheck, checkEtcd, checkNodeGroups, checkSameCluster, checkSchedulable } from './topology.ts';
import { checkValues } from './values.ts';

const checks: readonly ClusterCheck[] = [
  checkSameCluster,
  checkNetworks,
  checkUniqueAddresses,
  checkHostAddresses,
  checkVip,
  checkNodeGroups,
  checkSchedulable,
  checkNodeMetadata,
  checkBatchLabel,
  checkEtcd,
  checkEndpoint,
  checkNodePorts,
  checkReservedFlags,
  checkFailover,
  checkCalicoMirror,
  checkChecksums,
  checkPauseImage,
  checkVersions,
  checkCalico,
  checkPodNetwork,
  checkClusterSettings,
  checkSysctls,
  checkContainerd,
  checkAddons,
  checkSecurity,
  checkCis,
  checkAdvice,
];

/** Checks with general rules. They are silent about a var that one of the checks above has refused with a specific reason. */
const generalChecks: readonly ClusterCheck[] = [
  checkComponents,
  checkValues,
  checkListeners,
  checkPodCapacity,
  checkEffects,
];

/** Returns every problem that can be found in the vars without connecting to a host. */
export const checkCluster: ClusterCheck = (all) => {
  const hosts = all.filter(isClusterHost);
  const specific = checks.flatMap((check) => check(hosts));
  const refused = new Set(specific.filter(({ severity }) => severity === undefined).map(({ path }) => path.join('.')));
  const general = generalChecks.flatMap((check) => check(hosts)).filter(({ path }) => !refused.has(path.join('.')));
  return [...specific, ...general].map(withBothFixNames);
};
