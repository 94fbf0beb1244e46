// The order of the steps on one node.

import { posix } from 'node:path';
import { isControlPlane } from '../../../cluster/core/topology.ts';
import { dnsSpread } from '../../../kube/api/dns-spread.ts';
import type { ApiServer } from '../../../kube/api/kubectl.ts';
import { waitForRollout } from '../../../kube/api/waits.ts';
import { hostApiServer, requireControlPlane } from '../../../kube/control-plane/nodes.ts';
import { uncordonedNode } from '../../../kube/drain/cordon.ts';
import { drainNode } from '../../../kube/drain/drain.ts';
import { noteInterruptions } from '../../../kube/drain/interruptions.ts';
import { isOnlyNode } from '../../../kube/drain/only-node.ts';
import { oneShot } from '../../../kube/one-shot.ts';
import { adoptMarker } from '../../../kube/paths.ts';
import type { HostHandle } from '../../../lib/index.ts';
import { command, service, sh } from '../../../lib/index.ts';
import { waitForNodeAndSystemPods } from '../../../roles/kubelet-upgrade/internal.ts';
import { isKubesprayNode, kubespray } from '../kubespray.ts';
import { manifestsFolder } from '../read/survey.ts';
import { certificatesInPki, convertStaticPods } from './control-plane.ts';
import { copyEtcdCertificates } from './etcd.ts';
import { convertKubelet } from './kubelet.ts';
import { replaceLocalProxy } from './local-proxy.ts';
import { convertRuntime, listRuntimeChanges } from './runtime.ts';
import { type Conversion, keptAside, markedAs } from './steps.ts';

const kubesprayLeftovers = [kubespray.kubeletEnv, kubespray.kubeletConfig, kubespray.kubeadmConfig];

const findOtherOwners = sh`find /etc/kubernetes /opt/cni -maxdepth 1 -type d ! -user root`;

/** Kubespray gives these directories to the user kube, and konverge follows no link that another user controls. */
const ownedByRoot = command('owner of /etc/kubernetes and /opt/cni', {
  what: 'give the directories to root',
  unless: sh`[ -z "$(${findOtherOwners})" ]`,
  run: sh`${findOtherOwners} -exec chown root {} +`,
});

/** Keeps the files that are replaced without a rollback of their own, and adds what a backup needs. */
export async function prepareHost(conversion: Conversion): Promise<void> {
  const { context, survey } = conversion;
  const system = [
    '/etc/hosts',
    '/etc/chrony.conf',
    '/etc/chrony/chrony.conf',
    '/etc/crictl.yaml',
    '/etc/nerdctl',
    ...survey.list('repositories'),
  ];
  const certificate = ['crt', 'key'].map((extension) => `/etc/kubernetes/pki/apiserver.${extension}`);
  await context.ensure(
    isKubesprayNode(survey) && [ownedByRoot, certificatesInPki],
    keptAside('host', [...system, manifestsFolder, ...certificate, ...kubesprayLeftovers]),
  );
  await copyEtcdCertificates(conversion);
}

/** Makes the host konverge's. */
export async function finishHost({ context, survey }: Conversion): Promise<void> {
  const leftovers = isKubesprayNode(survey) ? kubesprayLeftovers : [];
  const changes = [...leftovers, adoptMarker].map((path) => ({ path: `remove ${path}` }));
  await context.ensure(
    survey.files.has(kubespray.renewalTimer) &&
      service(posix.basename(kubespray.renewalTimer), { enabled: false, running: false }),
    oneShot('adopt', 'finish', changes, (host) =>
      host.run(sh`rm -f ${[...leftovers, adoptMarker]}`, { what: 'finish the adoption' }),
    ),
  );
}

/** kubeadm usually starts all pods of CoreDNS on one node, whose drain would stop the cluster's DNS. */
async function keepDnsAvailable(via: HostHandle, node: string, api: ApiServer): Promise<void> {
  const spread = dnsSpread(api);
  const { pods } = await via.read(spread.probe);
  if (!pods.some(({ name }) => name.startsWith('coredns-'))) return;
  const rollout = {
    namespace: 'kube-system',
    workloads: ['deployment/coredns'],
    seconds: 180,
    fix: 'see `kubectl -n kube-system describe deployment coredns`',
  };
  await via.ensure(pods.every((pod) => pod.node === node) && spread, waitForRollout(rollout, api));
}

async function drainIfRuntimeChanges(conversion: Conversion): Promise<void> {
  const { context, host, vars, settings } = conversion;
  const reasons = listRuntimeChanges(conversion);
  const via = reasons.length === 0 ? undefined : await requireControlPlane(context, settings, 'a drain needs the API');
  const isDrained = via !== undefined && !(await isOnlyNode(context, via, settings));
  context.note(
    `stay: the Node, its credentials, the images, the network plugin${isDrained ? '' : ', and the pods with their addresses'}`,
  );
  if (!isDrained) return;
  const api = hostApiServer(via.host, settings);
  await keepDnsAvailable(via, host.name, api);
  const { seconds, workloadSeconds, deleteUnmanagedPods } = vars.nodeDrained(host);
  const options = { why: `adopt: ${reasons.join(', ')}`, seconds, workloadSeconds, deleteUnmanagedPods };
  await drainNode(context, { node: host.name, via, api }, options);
  await noteInterruptions(context, { read: via.read, api }, host.name);
}

export async function convertNode(conversion: Conversion): Promise<void> {
  const { context, host, settings } = conversion;
  await drainIfRuntimeChanges(conversion);
  await context.ensure(markedAs('converting'));
  await convertRuntime(conversion);
  await convertKubelet(conversion);
  await replaceLocalProxy(conversion);
  if (isControlPlane(host)) await convertStaticPods(conversion);
  const via = await requireControlPlane(
    context,
    settings,
    'run npx konverge status, and adopt again once an API server is ready',
  );
  const api = hostApiServer(via.host, settings);
  await via.ensure(waitForNodeAndSystemPods(host.name, settings.version, api), uncordonedNode(host.name, api));
  await finishHost(conversion);
}
