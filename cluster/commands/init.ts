import { groupVars, type initRepository } from '../../lib/index.ts';
import { knownMinor } from '../../releases/index.ts';
import { checkCluster } from '../checks/index.ts';
import { clusterVars } from '../vars.ts';

/** Lets `initRepository` validate a new cluster's inventory, and choose the patch release of a minor version. */
export const initOptions = (): NonNullable<Parameters<typeof initRepository>[1]> => ({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  findRelease: (minor) => knownMinor(`${minor}.0`)?.set.kubernetes,
});
