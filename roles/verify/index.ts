import { defineRole } from '../../lib/index.ts';
import { verifyVars } from './vars.ts';
import { verifyCluster } from './verify-cluster.ts';

/**
 * Reads only. Succeeds when the cluster is what the inventory says: every Node Ready at its version and address, every
 * pod of kube-system Ready and not restarting, etcd whole, the VIP on one host, the API there for every host, and
 * pod traffic, Services and DNS working on every node.
 */
export const verify = defineRole({ name: 'verify', vars: verifyVars, run: verifyCluster });

// Exported by earlier releases.
export {
  /** @deprecated Internal. */
  certificateExpiryProbe as expiries,
  /** @deprecated Internal. */
  type Expiry,
} from './certificates.ts';
export {
  /** @deprecated Internal. */
  type ClusterState,
  /** @deprecated Internal. */
  clusterStateProbe as clusterState,
  /** @deprecated Internal. */
  type PodView,
  /** @deprecated Internal. */
  podFindings,
} from './cluster-state.ts';
export {
  /** @deprecated Internal. */
  checkDataPlane,
} from './data-plane/check.ts';
export {
  /** @deprecated Internal. */
  type DataPlaneReport,
} from './data-plane/diagnose.ts';
export {
  /** @deprecated Internal. */
  hasAddressProbe as holds,
} from './host-checks.ts';
export { verifySettings, verifyVars } from './vars.ts';
