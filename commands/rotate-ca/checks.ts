// What `rotate-ca` checks before it starts, and before it drops the old CAs.

import { X509Certificate } from 'node:crypto';
import { isControlPlane, usesExternalEtcd } from '../../cluster/core/topology.ts';
import { fileTextProbe } from '../../kube/api/record.ts';
import { authorityNames, authorityPaths, splitCertificates } from '../../kube/certificates/authorities.ts';
import { hostApiServer, isActingNode, readKubeadmState } from '../../kube/control-plane/nodes.ts';
import { parseCertificate } from '../../kube/etcd/external/certificate.ts';
import { etcdClientsProbe } from '../../kube/etcd/other-clients.ts';
import { assertEtcdCanRestart } from '../../kube/etcd/state.ts';
import { etcdTopology } from '../../kube/kubeadm/settings.ts';
import { pkiDir } from '../../kube/paths.ts';
import { refused } from '../../lib/index.ts';
import { assertNoProblems } from '../../lib/internal.ts';
import type { NodeTask } from '../node-task.ts';
import { checkSystemRestarts, oldClientsProbe } from './clients.ts';
import { readRotation } from './cluster.ts';
import { checkMember } from './etcd.ts';
import { progressProbe } from './progress.ts';
import { isClusterNode, isExternalMember } from './run-step.ts';

/** Checks a host that has not started the rotation. */
export async function checkHost(task: NodeTask, force: boolean): Promise<void> {
  const { context, host } = task;
  if ((await context.read(progressProbe)).size > 0) return;
  if (isClusterNode(host)) await checkEtcdClients(task, force);
  if (isClusterNode(host)) await checkNode(task);
  if (isExternalMember(host) && (await readRotation(task)).members.length > 0) await checkMember(context);
}

/**
 * A client that trusts only the old CA loses etcd in the first run, when the members get their new certificates.
 * @throws Refused if the network plugin is such a client, unless `force`
 */
async function checkEtcdClients(task: NodeTask, force: boolean): Promise<void> {
  const { context, host } = task;
  const [client] = await context.read(etcdClientsProbe);
  if (client === undefined) return;
  if (usesExternalEtcd(host) && (await readRotation(task)).members.length === 0) return;
  const { name, folder, migration } = client;
  const message = `${name} would lose its connection to etcd, because the rotation does not replace the certificates in ${folder}`;
  if (force) return context.note(message);
  throw refused(message, {
    fix: `migrate ${name} to ${migration}, and delete ${folder} on every node; or add --force, and replace the certificates yourself`,
  });
}

/** @throws Refused if the node is unhealthy, the vars supply a CA that it already has, or system pods cannot restart */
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
  if (await isActingNode(context, settings))
    assertNoProblems(await checkSystemRestarts(context, hostApiServer(host, settings), host.vars.drain));
}

const etcdIsLeftOut =
  'the CA of the external etcd is not rotated: konverge does not manage all of its members, or an earlier release started this rotation';

/** Notes what would stop working without the old CAs. @throws Refused instead, if `isFatal` */
export async function listOldClients(task: NodeTask, isFatal: boolean): Promise<void> {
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
