// Runs one step of a rotation on one host, for the cluster and for an external etcd.

import type { ClusterHost } from '../../cluster/core/topology.ts';
import { isControlPlane, isWorker, usesExternalEtcd } from '../../cluster/core/topology.ts';
import { rotationMarker } from '../../kube/paths.ts';
import { refused } from '../../lib/index.ts';
import type { NodeTask } from '../node-task.ts';
import { previewAs } from '../node-task.ts';
import type { ClusterRotation } from './cluster.ts';
import { readRotation } from './cluster.ts';
import type { EtcdStep } from './etcd.ts';
import { clientSteps, memberSteps } from './etcd.ts';
import type { StepName } from './progress.ts';
import { checkTurn, finishSteps, progressProbe, recordedStep, startSteps } from './progress.ts';
import { rotationSteps } from './steps.ts';

export const isClusterNode = (host: ClusterHost): boolean => isControlPlane(host) || isWorker(host);

export const isExternalMember = (host: ClusterHost): boolean => usesExternalEtcd(host) && host.groups.includes('etcd');

/** Lists what a step does on this host for the CA of an external etcd. */
function listEtcdSteps(name: StepName, { host, members }: ClusterRotation): readonly EtcdStep[] {
  const asMember = members.includes(host.name) ? memberSteps[name] : undefined;
  const asClient = members.length > 0 && isControlPlane(host) ? clientSteps[name] : undefined;
  return [asMember, asClient].filter((step) => step !== undefined);
}

export async function runStep(name: StepName, task: NodeTask): Promise<void> {
  const { context, host } = task;
  const own = await context.read(progressProbe);
  if (own.has(name) || (own.size === 0 && finishSteps.some((step) => step === name))) return;
  const rotation = await readRotation(task);
  const { progress, members, firstMember } = rotation;
  if (!isClusterNode(host) && !members.includes(host.name)) return;
  // A dry run has not recorded its earlier steps.
  const isKnown = !context.check || name === startSteps[0] || name === finishSteps[0];
  const problem = isKnown ? checkTurn(name, progress) : undefined;
  if (problem !== undefined) throw refused(problem.message, { fix: problem.fix });

  const etcdSteps = listEtcdSteps(name, rotation);
  const nodeStep = isClusterNode(host) ? rotationSteps[name] : undefined;
  const changes = [...etcdSteps.flatMap((step) => step.changes), ...(nodeStep?.changes(rotation) ?? [])];
  const listed = changes.some(Boolean) ? changes : [`record the step in ${rotationMarker}`];
  await previewAs('rotate-ca')(task, name, listed, async () => {
    const { dataDir, certificateDays } = host.vars.etcd;
    for (const step of etcdSteps) await step.run({ context, source: firstMember, dataDir, certificateDays });
    await nodeStep?.run(rotation);
    await context.ensure(recordedStep(name, members.length > 0));
  });
}
