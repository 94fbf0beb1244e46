// The playbook `rotate-ca`. See docs/operations/certificate-authorities.md.

import { X509Certificate } from 'node:crypto';
import type { ClusterHost } from '../../cluster/core/topology.ts';
import { isControlPlane, isWorker, usesExternalEtcd } from '../../cluster/core/topology.ts';
import { cisPlays } from '../../cluster/features/cis/index.ts';
import { maintenanceGuard } from '../../cluster/features/guard.ts';
import { workerPlays } from '../../cluster/features/upgrade/index.ts';
import { fileTextProbe } from '../../kube/api/record.ts';
import { authorityNames, authorityPaths, splitCertificates } from '../../kube/certificates/authorities.ts';
import { hostApiServer, readKubeadmState } from '../../kube/control-plane/nodes.ts';
import { parseCertificate } from '../../kube/etcd/external/certificate.ts';
import { assertEtcdCanRestart } from '../../kube/etcd/state.ts';
import { etcdTopology } from '../../kube/kubeadm/settings.ts';
import { pkiDir } from '../../kube/paths.ts';
import { hostSet, play, refused } from '../../lib/index.ts';
import type { ClusterPlaybook, NodeTask } from '../node-task.ts';
import { nodeTasks, previewAs } from '../node-task.ts';
import { oldClientsProbe } from './clients.ts';
import type { ClusterRotation } from './cluster.ts';
import { readRotation } from './cluster.ts';
import type { EtcdStep } from './etcd.ts';
import { checkMember, clientSteps, memberSteps } from './etcd.ts';
import type { StepName } from './progress.ts';
import { checkTurn, finishSteps, progressProbe, recordedStep, startSteps } from './progress.ts';
import { rotationSteps } from './steps.ts';

export interface RotateCaOptions {
  /** Runs the last stage, which drops the old CAs. */
  readonly finish?: boolean;
  /** Finishes although pods or token Secrets may depend on the old CAs. */
  readonly force?: boolean;
}

const isClusterNode = (host: ClusterHost): boolean => isControlPlane(host) || isWorker(host);

const isExternalMember = (host: ClusterHost): boolean => usesExternalEtcd(host) && host.groups.includes('etcd');

/** Checks a host that has not started the rotation. */
async function checkHost(task: NodeTask): Promise<void> {
  const { context, host } = task;
  if ((await context.read(progressProbe)).size > 0) return;
  if (isClusterNode(host)) await checkNode(task);
  if (isExternalMember(host) && (await readRotation(task)).members.length > 0) await checkMember(context);
}

/** @throws Refused if the node is unhealthy, or the vars supply a CA that it already has */
async function checkNode({ context, host, settings }: NodeTask): Promise<void> {
  const { node, api, kubelet } = await readKubeadmState(context, settings);
  if (node === undefined || api === 'failing' || kubelet !== 'healthy')
    throw refused('the host is not a healthy node of the cluster', { fix: 'run npx konverge site first' });
  if (!isControlPlane(host)) return;
  if (etcdTopology(settings) === 'stacked') await assertEtcdCanRestart(context, settings);
  for (const name of authorityNames) {
    const [supplied] = splitCertificates(host.vars.certificates.authorities?.[name]?.certificate ?? '');
    if (supplied === undefined) continue;
    const current = parseCertificate(await context.read(fileTextProbe(`${pkiDir}/${authorityPaths[name]}.crt`)));
    if (current?.publicKey.equals(new X509Certificate(supplied).publicKey))
      throw refused(`certificates.authorities.${name} has the key that the cluster uses now`, {
        fix: 'replace it with a new CA, or remove it to have one generated',
      });
  }
}

const etcdIsLeftOut =
  'the CA of the external etcd is not rotated: konverge does not manage all of its members, or an earlier release started this rotation';

/** Notes what would stop working without the old CAs. @throws Refused instead, if `isFatal` */
async function listOldClients(task: NodeTask, isFatal: boolean): Promise<void> {
  const { context, host, settings, progress, members, first, since } = await readRotation(task);
  if (host.name !== first) return;
  if (usesExternalEtcd(host) && members.length === 0) context.note(etcdIsLeftOut);
  const own = progress.get(host.name);
  if (!own?.has('pods') || own.has('serve')) return;
  const clients = await context.read(oldClientsProbe(hostApiServer(host, settings), since));
  const message = `these may still use the old CA or service account key: ${clients.join(', ') || 'no pod and no Secret'}`;
  if (!isFatal || clients.length === 0) return context.note(message);
  throw refused(message, {
    fix: 'restart the pods and recreate the Secrets, or add --force if they do not use the API',
  });
}

/** Lists what a step does on this host for the CA of an external etcd. */
function listEtcdSteps(name: StepName, { host, members }: ClusterRotation): readonly EtcdStep[] {
  const asMember = members.includes(host.name) ? memberSteps[name] : undefined;
  const asClient = members.length > 0 && isControlPlane(host) ? clientSteps[name] : undefined;
  return [asMember, asClient].filter((step) => step !== undefined);
}

async function runStep(name: StepName, task: NodeTask): Promise<void> {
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
  await previewAs('rotate-ca')(task, name, changes, async () => {
    const { dataDir, certificateDays } = host.vars.etcd;
    for (const step of etcdSteps) await step.run({ context, source: firstMember, dataDir, certificateDays });
    await nodeStep?.run(rotation);
    await context.ensure(recordedStep(name, members.length > 0));
  });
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
    build(cluster) {
      const [controlPlanes, nodes] = [cluster.group('controlPlane'), cluster.group('controlPlane', 'workers')];
      const otherMembers = cluster
        .group('etcd')
        .hosts.filter((host) => isExternalMember(host) && !isControlPlane(host));
      const workers = nodes.hosts.filter((host) => isWorker(host) && !isExternalMember(host));
      const hosts = hostSet([...controlPlanes.hosts, ...otherMembers, ...workers]);
      const task = nodeTasks('rotate-ca', cluster);
      const fatal = { anyErrorsFatal: true };
      const plays = (finish ? finishSteps : startSteps).flatMap((name) => {
        const [{ title }, steps] = [rotationSteps[name], [task((each) => runStep(name, each))]];
        return [
          play(`${title} (control plane)`, controlPlanes, steps, { ...fatal, serial: 1 }),
          ...(otherMembers.length === 0
            ? []
            : [play(`${title} (etcd)`, hostSet(otherMembers), steps, { ...fatal, serial: 1 })]),
          ...workerPlays(`${title} (workers)`, hostSet(workers), steps),
        ];
      });
      const clients = play(
        'List the clients of the old CAs',
        controlPlanes,
        [task((each) => listOldClients(each, finish && !force))],
        fatal,
      );
      return finish
        ? [clients, ...plays, ...cisPlays(cluster.group)]
        : [play('Check the nodes', hosts, [task(checkHost)], fatal), ...plays, clients];
    },
  };
}
