/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [commands/status, kube/diagnosis, kube/etcd, playbooks/status.ts, roles/backup, roles/restore-member]
proves:
  Incidents, each named by status and repaired with the command that it prints: cluster with stubs
*/

import { resetHosts, useShape } from '../e2e/cluster.ts';
import { kubernetes } from '../lab/layout.ts';
import type { Shape } from '../lab/shape.ts';
import type { CommandLine } from './scenarios/cluster.ts';
import { damagedDatabase, divergedMember, lostQuorum } from './scenarios/etcd-incidents.ts';
import { createCanary } from './scenarios/invariants.ts';
import {
  emptyCniConfiguration,
  emptyKubeletCertificate,
  fullDisk,
  reinstalledControlPlane,
} from './scenarios/node-incidents.ts';
import { scenario } from './scenarios/scenario.ts';

/**
 * This file has not run from start to end, so it is not a release scenario. The steps with the kubelet's certificate and
 * the CNI configuration have passed on an existing cluster. The build, the full disk and the reinstalled node have not run.
 * The steps for etcd have passed there too.
 */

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
