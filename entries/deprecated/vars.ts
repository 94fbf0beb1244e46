import { deprecated } from '../../lib/core/deprecation.ts';

deprecated("'konverge/vars'", "import from 'konverge/cluster'");

/** @deprecated Import from 'konverge/cluster'. */
export { type ClusterVars, clusterVars } from 'konverge/cluster';
