import { defineRole } from '../../lib/index.ts';
import { verifyVars } from './vars.ts';
import { verifyCluster } from './verify-cluster.ts';

/**
 * Verifies that the cluster matches the inventory: Nodes are Ready with the expected version and address, kube-system
 * pods are Ready and stable, etcd is healthy, one node holds the VIP, every host reaches the API, and pod traffic,
 * Services and DNS work on every node. It changes nothing.
 */
export const verify = defineRole({ name: 'verify', vars: verifyVars, run: verifyCluster });

export {
  /** @deprecated Internal. */ hasAddressProbe as holds,
} from '../../kube/endpoint/vip-interface.ts';
export {
  /** @deprecated Internal. */ certificateExpiryProbe as expiries,
  /** @deprecated Internal. */ type Expiry,
} from './certificates.ts';
export {
  /** @deprecated Internal. */ type ClusterState,
  /** @deprecated Internal. */ clusterStateProbe as clusterState,
  /** @deprecated Internal. */ type PodView,
  /** @deprecated Internal. */ podFindings,
} from './cluster-state.ts';
export {
  /** @deprecated Internal. */ checkDataPlane,
} from './data-plane/check.ts';
export {
  /** @deprecated Internal. */ type DataPlaneReport,
} from './data-plane/diagnose.ts';
export { verifySettings, verifyVars } from './vars.ts';
