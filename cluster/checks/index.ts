import { withBothFixNames } from '../../compat/fix-option.ts';
import { builtInVars, listRedefinedVars } from '../../compat/redefined-vars.ts';
import { memoize } from '../../lib/internal.ts';
import { checkAddons } from '../addons/check.ts';
import { checkCis } from '../cis/check.ts';
import type { ClusterVars } from '../schema/index.ts';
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
import { at, note } from './findings.ts';
import { checkListeners } from './listeners.ts';
import { checkCalico, checkHostAddresses, checkNetworks, checkUniqueAddresses, checkVip } from './networks.ts';
import { checkNodeMetadata } from './node-metadata.ts';
import { checkPodNetwork } from './pod-network.ts';
import { checkReservedFlags } from './reserved-flags.ts';
import { checkSysctls } from './sysctl.ts';
import { type ClusterCheck, checkEtcd, checkNodeGroups, checkSameCluster, checkSchedulable } from './topology.ts';
import { checkValues } from './values.ts';

const checkRedefinedVars: ClusterCheck = ([first]) =>
  listRedefinedVars(first?.vars ?? {}).flatMap((name) =>
    at(
      [name],
      note(
        "has a schema of your own, so konverge's var of that name keeps its default",
        `rename your var, or derive its schema from clusterVars.shape.${name}`,
      ),
    ),
  );

const checks: readonly ClusterCheck[] = [
  checkRedefinedVars,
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
  // Hosts that share their vars keep sharing them, because some checks run once for each set of vars.
  const getVars = memoize(builtInVars<ClusterVars>);
  const hosts = all.filter(isClusterHost).map((host) => ({ ...host, vars: getVars(host.vars) }));
  const specific = checks.flatMap((check) => check(hosts));
  const refused = new Set(specific.filter(({ severity }) => severity === undefined).map(({ path }) => path.join('.')));
  const general = generalChecks.flatMap((check) => check(hosts)).filter(({ path }) => !refused.has(path.join('.')));
  return [...specific, ...general].map(withBothFixNames);
};
