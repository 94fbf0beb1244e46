/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [kube/backup, kube/etcd, roles/backup, roles/etcd, roles/restore]
proves:
  Recovery of external etcd from a survivor: cluster with stubs
*/

import { kubernetes } from '../lab/layout.ts';
import type { Shape } from '../lab/shape.ts';
import { lostQuorum } from './scenarios/etcd-incidents.ts';
import { buildCluster, inCheckout } from './scenarios/incident.ts';
import { scenario } from './scenarios/scenario.ts';

const members = ['mn01', 'mn02', 'mn03'] as const;
const shape: Shape = { controlPlane: members, etcd: members, vars: { cluster: { etcd: 'external' } } };

scenario(inCheckout, { shape, version: kubernetes.default }, [buildCluster, ...lostQuorum(shape)]);
