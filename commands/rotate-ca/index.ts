// The playbook `rotate-ca`. See docs/operations/certificate-authorities.md.

import { isControlPlane, isWorker } from '../../cluster/core/topology.ts';
import { cisPlays } from '../../cluster/features/cis/index.ts';
import { maintenanceGuard } from '../../cluster/features/guard.ts';
import { workerPlays } from '../../cluster/features/upgrade/index.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { type Cluster, hostSet, type Play, play } from '../../lib/index.ts';
import type { ClusterPlaybook, Groups } from '../node-task.ts';
import { fatal, nodeTasks, oneAtATime } from '../node-task.ts';
import { checkHost, listOldClients } from './checks.ts';
import type { StepName } from './progress.ts';
import { isExternalMember, runStep } from './run-step.ts';

type Nodes = Cluster<Groups, ClusterVars>;
type Plays = readonly Play<ClusterVars>[];

/** The plays of `rotate-ca`. Afterwards, the cluster signs with the new CAs and still trusts the old ones. */
function startPlays(cluster: Nodes, force: boolean): Plays {
  const { controlPlanes, otherMembers, workers } = splitHosts(cluster);
  const all = hostSet([...controlPlanes.hosts, ...otherMembers.hosts, ...workers.hosts]);
  const task = nodeTasks('rotate-ca', cluster);
  return [
    play('Check the nodes', all, [task((each) => checkHost(each, force))], fatal),
    ...stepPlays('Create the new CAs', cluster, 'prepare'),
    ...stepPlays('Trust the old and the new CAs', cluster, 'trust'),
    ...stepPlays('Sign with the new CAs', cluster, 'reissue'),
    ...stepPlays('Reissue kubelet client certificates', cluster, 'kubelets'),
    ...stepPlays('Restart system pods', cluster, 'pods'),
    oldClientsPlay(cluster, { isFatal: false }),
  ];
}

/** The plays of `rotate-ca --finish`. */
function finishPlays(cluster: Nodes, force: boolean): Plays {
  return [
    oldClientsPlay(cluster, { isFatal: !force }),
    ...stepPlays('Reissue serving certificates', cluster, 'serve'),
    ...stepPlays('Stop trusting the old CAs', cluster, 'drop'),
    ...stepPlays('Delete the old CAs', cluster, 'clean'),
    ...cisPlays(cluster.group),
  ];
}

/** Runs one of the steps in steps.ts on the control plane, then on the other members of etcd, then on the workers. */
function stepPlays(title: string, cluster: Nodes, name: StepName): Plays {
  const { controlPlanes, otherMembers, workers } = splitHosts(cluster);
  const task = nodeTasks('rotate-ca', cluster);
  const steps = [task((each) => runStep(name, each))];
  return [
    play(`${title} (control plane)`, controlPlanes, steps, oneAtATime),
    ...(otherMembers.hosts.length === 0 ? [] : [play(`${title} (etcd)`, otherMembers, steps, oneAtATime)]),
    ...workerPlays(`${title} (workers)`, workers, steps),
  ];
}

function oldClientsPlay(cluster: Nodes, { isFatal }: { readonly isFatal: boolean }): Play<ClusterVars> {
  const task = nodeTasks('rotate-ca', cluster);
  const step = task((each) => listOldClients(each, isFatal));
  return play('List the clients of the old CAs', cluster.group('controlPlane'), [step], fatal);
}

/** Puts each host into one of three sets. A worker that runs etcd counts as a member. */
const splitHosts = ({ group }: Nodes) => ({
  controlPlanes: group('controlPlane'),
  otherMembers: hostSet(group('etcd').hosts.filter((host) => isExternalMember(host) && !isControlPlane(host))),
  workers: hostSet(group('controlPlane', 'workers').hosts.filter((host) => isWorker(host) && !isExternalMember(host))),
});

export interface RotateCaOptions {
  /** Runs the last stage, which drops the old CAs. */
  readonly finish?: boolean;
  /** Continues although pods or token Secrets may depend on the old CAs. */
  readonly force?: boolean;
}

/** Returns a playbook that replaces the cluster's CAs and its service account key. */
export function rotateCaPlaybook({ finish = false, force = false }: RotateCaOptions = {}): ClusterPlaybook {
  return {
    name: 'rotate-ca',
    optional: ['etcd', 'workers'],
    guard: maintenanceGuard,
    epilogue: () =>
      finish
        ? 'Next, run: npx konverge kubeconfig && npx konverge backup'
        : 'Next, fetch every kubeconfig again and restart the listed pods. Then run: npx konverge rotate-ca --finish',
    build: (cluster) => (finish ? finishPlays(cluster, force) : startPlays(cluster, force)),
  };
}
