/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [commands/status, kube/diagnosis, kube/etcd, playbooks/status.ts, roles/backup, roles/restore-member]
proves:
  Incidents, each named by status and repaired with the command that it prints: cluster with stubs
*/

import { resetHosts, useShape } from '../../e2e/cluster.ts';
import { kubernetes } from '../../lab/layout.ts';
import type { Shape } from '../../lab/shape.ts';
import type { CommandLine } from './cluster.ts';
import { damagedDatabase, divergedMember, lostQuorum } from './etcd-incidents.ts';
import { createCanary } from './invariants.ts';
import { emptyCniConfiguration, emptyKubeletCertificate, fullDisk, reinstalledControlPlane } from './node-incidents.ts';
import { scenario } from './scenario.ts';

const shape: Shape = { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01'] };

/** `npx tsx playbooks/NAME.ts` in the checkout, with the shape of the step as its inventory. */
const inCheckout: CommandLine = {
  cwd: '.',
  args: (command, state) => ['--import', 'tsx', `playbooks/${command}.ts`, ...useShape(state.shape)],
};

scenario(inCheckout, { shape, version: kubernetes.default }, [
  {
    title: 'site builds the cluster',
    isOutage: true,
    run(cluster) {
      resetHosts(shape);
      cluster.run('site');
      createCanary(cluster);
    },
  },
  fullDisk,
  emptyKubeletCertificate,
  emptyCniConfiguration,
  reinstalledControlPlane,
  divergedMember,
  damagedDatabase,
  ...lostQuorum(shape),
]);
