/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [commands/status, kube/diagnosis, kube/etcd, playbooks/status.ts, roles/backup, roles/restore-member]
proves:
  Incidents, each named by status and repaired with the command that it prints: cluster with stubs
*/

import { kubernetes } from '../../lab/layout.ts';
import type { Shape } from '../../lab/shape.ts';
import { damagedDatabase, divergedMember, lostQuorum, stallThenLostMember } from './etcd-incidents.ts';
import { buildCluster, inCheckout } from './incident.ts';
import { emptyCniConfiguration, emptyKubeletCertificate, fullDisk, reinstalledControlPlane } from './node-incidents.ts';
import { scenario } from './scenario.ts';

const shape: Shape = { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01'] };

scenario(inCheckout, { shape, version: kubernetes.default }, [
  buildCluster,
  stallThenLostMember,
  fullDisk,
  emptyKubeletCertificate,
  emptyCniConfiguration,
  reinstalledControlPlane,
  divergedMember,
  damagedDatabase,
  ...lostQuorum(shape),
]);
