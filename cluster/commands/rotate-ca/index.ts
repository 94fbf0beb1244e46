// The playbook `rotate-ca`. See docs/operations/certificate-authorities.md.

import { X509Certificate } from 'node:crypto';
import { fileTextProbe } from '../../../kube/api/record.ts';
import { authorityNames, authorityPaths, splitCertificates } from '../../../kube/certificates/authorities.ts';
import {
  hostApiServer,
  listClusterNodes,
  listControlPlanes,
  readKubeadmState,
} from '../../../kube/control-plane/nodes.ts';
import { parseCertificate } from '../../../kube/etcd/external/certificate.ts';
import { assertEtcdCanRestart } from '../../../kube/etcd/state.ts';
import { etcdTopology } from '../../../kube/kubeadm/settings.ts';
import { pkiDir } from '../../../kube/paths.ts';
import { queryHosts } from '../../../kube/query-hosts.ts';
import { hostSet, play, refused } from '../../../lib/index.ts';
import { isControlPlane, isWorker } from '../../core/topology.ts';
import { cisPlays } from '../../features/cis/index.ts';
import { maintenanceGuard } from '../../features/guard.ts';
import { workerPlays } from '../../features/upgrade/index.ts';
import type { ClusterPlaybook, NodeTask } from '../node-task.ts';
import { nodeTasks, previewAs } from '../node-task.ts';
import { oldClientsProbe } from './clients.ts';
import type { ClusterProgress, StepName } from './progress.ts';
import { checkTurn, finishSteps, progressProbe, recordedStep, startSteps } from './progress.ts';
import type { Rotation } from './steps.ts';
import { rotationSteps } from './steps.ts';

export interface RotateCaOptions {
  /** Runs the last stage, which drops the old CAs. */
  readonly finish?: boolean;
  /** Finishes although pods or token Secrets may depend on the old CAs. */
  readonly force?: boolean;
}

/** A worker asks only the control-plane nodes, which take each step first, and have then asked all nodes. */
async function readRotation(task: NodeTask): Promise<Rotation & { readonly nodes: ClusterProgress }> {
  const { context, host, settings } = task;
  const controlPlanes = listControlPlanes(context.inventory, settings.controlPlaneGroup);
  const hosts = isControlPlane(host)
    ? listClusterNodes(context.inventory, settings.controlPlaneGroup)
    : [...controlPlanes, host];
  const results = await queryHosts(context, hosts, (handle) => handle.read(progressProbe));
  const nodes = new Map(results.map((result) => [result.host.name, result.answer]));
  const first = controlPlanes.find(({ name }) => nodes.get(name)?.has('prepare')) ?? controlPlanes[0] ?? host;
  const since = Math.max(...controlPlanes.map(({ name }) => nodes.get(name)?.get('reissue') ?? Date.now()));
  return { ...task, nodes, first: first.name, since };
}

/** @throws Refused if the node is unhealthy, or the vars supply a CA that it already has */
async function checkNode({ context, host, settings }: NodeTask): Promise<void> {
  if ((await context.read(progressProbe)).size > 0) return;
  const { node, api, kubelet } = await readKubeadmState(context, settings);
  if (node === undefined || api === 'failing' || kubelet !== 'healthy')
    throw refused('the host is not a healthy node of the cluster', { fix: 'run npx konverge site first' });
  if (!isControlPlane(host)) return;
  if (etcdTopology(settings) === 'external') context.note('the CA of an external etcd is not rotated');
  else await assertEtcdCanRestart(context, settings);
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

/** Notes what would stop working without the old CAs. @throws Refused instead, if `isFatal` */
async function listOldClients(task: NodeTask, isFatal: boolean): Promise<void> {
  const { context, host, settings, nodes, first, since } = await readRotation(task);
  const progress = nodes.get(host.name);
  if (host.name !== first || !progress?.has('pods') || progress.has('serve')) return;
  const clients = await context.read(oldClientsProbe(hostApiServer(host, settings), since));
  const message = `these may still use the old CA or service account key: ${clients.join(', ') || 'no pod and no Secret'}`;
  if (!isFatal || clients.length === 0) return context.note(message);
  throw refused(message, {
    fix: 'restart the pods and recreate the Secrets, or add --force if they do not use the API',
  });
}

async function runStep(name: StepName, task: NodeTask): Promise<void> {
  const { context } = task;
  const own = await context.read(progressProbe);
  if (own.has(name) || (own.size === 0 && finishSteps.some((step) => step === name))) return;
  const rotation = await readRotation(task);
  // A dry run has not recorded its earlier steps.
  const isKnown = !context.check || name === startSteps[0] || name === finishSteps[0];
  const problem = isKnown ? checkTurn(name, rotation.nodes) : undefined;
  if (problem !== undefined) throw refused(problem.message, { fix: problem.fix });
  const { changes, run } = rotationSteps[name];
  await previewAs('rotate-ca')(task, name, changes(rotation), async () => {
    await run(rotation);
    await context.ensure(recordedStep(name));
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
      const task = nodeTasks('rotate-ca', cluster);
      const fatal = { anyErrorsFatal: true };
      const plays = (finish ? finishSteps : startSteps).flatMap((name) => {
        const [{ title }, steps] = [rotationSteps[name], [task((each) => runStep(name, each))]];
        return [
          play(`${title} (control plane)`, controlPlanes, steps, { ...fatal, serial: 1 }),
          ...workerPlays(`${title} (workers)`, hostSet(nodes.hosts.filter(isWorker)), steps),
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
        : [play('Check the nodes', nodes, [task(checkNode)], fatal), ...plays, clients];
    },
  };
}
