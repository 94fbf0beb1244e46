import type { NodeRoles } from '../../kube/ports.ts';

/** A worker without a network plugin. */
export const workerRoles: NodeRoles = {
  controlPlane: false,
  node: true,
  etcd: false,
  apiPort: 6443,
  balancer: { port: 8443, livenessPort: 8404 },
  nodePorts: '30000-32767',
  network: [],
};
