import type { Step } from '../../../lib/index.ts';
import type { ClusterVars } from '../../vars.ts';
import { withHubbleRenewal } from './plugins/hubble-renewal.ts';
import { installSteps } from './schema.ts';

/** The steps that install the configured network plugin. */
export const networkSteps: readonly Step<ClusterVars>[] = installSteps.map(withHubbleRenewal);
