import type { InitOptions } from '../../kube/init/cluster-files.ts';
import { groupVars } from '../../lib/index.ts';
import { knownMinor } from '../../releases/index.ts';
import { checkCluster } from '../checks/index.ts';
import { clusterVars } from '../vars.ts';
import { discoverCluster } from './adopt/discover.ts';

/** Lets `initRepository` validate a new cluster's inventory, and choose the patch release of a minor version. */
export const initOptions = (): InitOptions => ({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  findRelease: (minor) => knownMinor(`${minor}.0`)?.set.kubernetes,
  discover: discoverCluster,
});
