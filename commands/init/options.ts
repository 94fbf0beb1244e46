import { checkCluster } from '../../cluster/checks/index.ts';
import { clusterVars } from '../../cluster/vars.ts';
import { knownMinor } from '../../kube/releases/index.ts';
import { groupVars } from '../../lib/index.ts';
import { discoverCluster } from '../adopt/discover.ts';
import type { InitOptions } from './cluster-files.ts';

/** Lets `initRepository` validate a new cluster's inventory, and choose the patch release of a minor version. */
export const initOptions = (): InitOptions => ({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  findRelease: (minor) => knownMinor(`${minor}.0`)?.set.kubernetes,
  discover: discoverCluster,
});
