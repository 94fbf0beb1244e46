// Moves a node to the address that its machine already has.

import { isControlPlane } from '../../cluster/core/topology.ts';
import { usesVip } from '../../cluster/features/endpoint/modes.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { defineKubectl } from '../../kube/api/kubectl.ts';
import { fileTextProbe } from '../../kube/api/record.ts';
import { waitForApiServer, waitForNodeRegistered } from '../../kube/api/waits.ts';
import { listConsumers } from '../../kube/certificates/catalog.ts';
import { reissueCertificates } from '../../kube/certificates/issue.ts';
import { certificatesInUse } from '../../kube/certificates/restart.ts';
import {
  controlPlaneTarget,
  hostApiServer,
  listControlPlanes,
  requireControlPlane,
} from '../../kube/control-plane/nodes.ts';
import { listStaticPods } from '../../kube/control-plane/static-pod.ts';
import { uncordonedNode } from '../../kube/drain/cordon.ts';
import { drainNode } from '../../kube/drain/drain.ts';
import { noteInterruptions } from '../../kube/drain/interruptions.ts';
import { isOnlyNode } from '../../kube/drain/only-node.ts';
import { defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { movedEtcdMember } from '../../kube/etcd/member-changes.ts';
import { etcdPeerUrl } from '../../kube/etcd/members.ts';
import { buildInitConfig, listNodeAddresses } from '../../kube/kubeadm/config.ts';
import { etcdTopology } from '../../kube/kubeadm/settings.ts';
import { flagsFile, withFlags } from '../../kube/kubelet/files.ts';
import { kubeletRestarted } from '../../kube/kubelet/local-config.ts';
import { oneShot } from '../../kube/one-shot.ts';
import { changeMarker, pkiDir } from '../../kube/paths.ts';
import { listOtherHosts } from '../../kube/query-hosts.ts';
import type { AnyResource, Script } from '../../lib/index.ts';
import { absent, command, file, lines, pkg, sh, waitFor } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { hostname } from '../../roles/hostname/index.ts';
import { keepalived } from '../../roles/keepalived/index.ts';
import {
  checkAvailability,
  hostStateProbe,
  kubeletRunning,
  osPatchVars,
  prepareReboot,
  resumeService,
  temporary,
} from '../../roles/os-patch/internal.ts';
import type { NodeTask } from '../node-task.ts';
import { previewAs } from '../node-task.ts';
import { replaceAddressInFiles } from './address-files.ts';
import type { NodeChanges } from './plan.ts';
import { recordedChange } from './plan.ts';

const previewed = previewAs('change-nodes');

/** Does what `patch` does before a reboot. */
export async function drainBeforeMove({ context, host, vars }: NodeTask): Promise<void> {
  const settings = osPatchVars.parse(vars.osPatch(host));
  const state = await context.read(hostStateProbe);
  await checkAvailability(context, settings, state);
  const via = await requireControlPlane(context, settings, 'skip --drain if the cluster is down', host.name);
  if (await isOnlyNode(context, via, settings))
    return context.note(`${host.name} is the only Node, so it is not drained`);
  const options = {
    why: 'changes its address',
    seconds: settings.drainSeconds,
    workloadSeconds: settings.workloadSeconds,
    staysCordoned: true,
    deleteUnmanagedPods: settings.deleteUnmanagedPods,
  };
  const api = hostApiServer(via.host, settings);
  await drainNode(context, { node: host.name, via, api }, options);
  await noteInterruptions(context, { read: via.read, api }, host.name);
  await context.ensure(recordedChange({ kind: 'drained' }));
  await prepareReboot(context, settings, state);
}

const hasStackedEtcd = ({ host, settings }: NodeTask): boolean =>
  isControlPlane(host) && etcdTopology(settings) === 'stacked';

/** The peer certificate also keeps the previous address, under which other members reach this one at first. */
function reissuedCertificates(task: NodeTask, from: string): AnyResource {
  const { context, host, settings } = task;
  const paths = hasStackedEtcd(task) ? (['apiserver', 'etcd/server', 'etcd/peer'] as const) : (['apiserver'] as const);
  const controlPlanes = listControlPlanes(context.inventory, settings.controlPlaneGroup);
  const covers = (path: string, address: string): Script =>
    sh`openssl x509 -in ${`${pkiDir}/${path}.crt`} -noout -checkip ${address} | grep -q 'does match' || exit 1`;
  return command('serving certificates', {
    what: `reissue for ${host.address}`,
    stdin: buildInitConfig({ settings, machine: host, controlPlanes, etcdPeerSANs: [from] }),
    unless: lines(...paths.map((path) => covers(path, host.address))),
    run: lines(sh`trap '' HUP PIPE`, reissueCertificates(paths)),
  });
}

export async function rewriteAddress(task: NodeTask, from: string): Promise<void> {
  const { context, host, vars, settings } = task;
  const nodeIp = listNodeAddresses(host, settings).join(',');
  const changes = [
    { path: 'address', from, to: nodeIp },
    "replace it in the kubelet's settings, the kubeconfigs and the static pod manifests",
    isControlPlane(host) && 'reissue the serving certificates',
    hasStackedEtcd(task) && 'update the peer URL of the etcd member',
    isControlPlane(host) && `restart ${listStaticPods(settings).join(', ')}`,
    'restart the kubelet, and the pods on the host network',
  ];
  await previewed(task, 'address', changes, async () => {
    await context.ensure(recordedChange({ kind: 'address', from, to: host.address }));
    // Unlike the step of site, this also moves the endpoint's name, in case the virtual IP has moved with the nodes.
    await context.use(hostname(vars.hostname(host)));
    await context.ensure(isControlPlane(host) && [pkg('openssl'), reissuedCertificates(task, from)]);
    await replaceAddressInFiles(context, from, host);
    const flags = withFlags(await context.read(fileTextProbe(flagsFile)), { 'node-ip': nodeIp });
    await context.ensure(file(flagsFile, { ...rootFile, content: flags }), kubeletRestarted());
  });
}

const ruleComment = 'konverge-etcd-peer';

/** A peer URL can change only with a quorum. If most members have moved, these rules let them reach each other until then. */
export async function redirectPeers(task: NodeTask, changes: NodeChanges): Promise<void> {
  const { context, settings } = task;
  if (!hasStackedEtcd(task) || context.check) return;
  for (const { name, address } of listOtherHosts(
    context,
    listControlPlanes(context.inventory, settings.controlPlaneGroup),
  )) {
    const change = changes.get(name);
    if (change?.kind !== 'address') continue;
    const rule = sh`OUTPUT -d ${change.from} -p tcp --dport 2380 -m comment --comment ${ruleComment} -j DNAT --to-destination ${address}`;
    await context.ensure(
      temporary(`redirect etcd's traffic to ${name}`, {
        unless: sh`iptables -w -t nat -C ${rule}`,
        run: sh`iptables -w -t nat -I ${rule}`,
      }),
    );
  }
}

const listRedirects = sh`iptables -w -t nat -S OUTPUT | grep ${ruleComment}`;
const redirectsRemoved = temporary("stop redirecting etcd's traffic", {
  unless: sh`! ${listRedirects}`,
  run: sh`${listRedirects} | sed 's/^-A/-D/' | xargs -L 1 iptables -w -t nat`,
});

export async function updatePeerUrl(task: NodeTask, from: string): Promise<void> {
  const { context, host, settings } = task;
  if (!hasStackedEtcd(task) || context.check) return;
  const etcdctl = defineStackedEtcdctl(controlPlaneTarget(context, settings));
  await context.ensure(
    waitFor(`etcd listens on ${host.address}`, {
      until: sh`ss -Hltn src ${`${host.address}:2380`} | grep -q .`,
      seconds: 300,
      fix: 'correct the cause that `npx konverge status` shows, then run again',
    }),
    movedEtcdMember(etcdPeerUrl(from), etcdPeerUrl(host.address), etcdctl),
  );
}

const hostNetworkPods =
  'jsonpath={range .items[?(@.spec.hostNetwork==true)]}{.metadata.namespace} {.metadata.name} {.metadata.ownerReferences[0].kind}{"\\n"}{end}';

/** kube-proxy and network plugins read the node's address when they start. Only pods that a controller recreates are deleted. */
function hostNetworkPodsRestarted(node: string, api: ApiServer): AnyResource {
  const what = 'restart the pods on the host network';
  const script = sh`${defineKubectl(api)}
pods=$(k get pods --all-namespaces --field-selector spec.nodeName=${node} -o ${hostNetworkPods}) || exit 1
printf '%s\n' "$pods" | while read -r namespace name owner; do
  [ "\${owner:-Node}" = Node ] || k -n "$namespace" delete pod "$name" --ignore-not-found --wait=false </dev/null || exit 1
done`;
  return oneShot('pods', node, [{ path: what }], (writer) => writer.run(script, { what }));
}

async function resumeControlPlane({ context, host, vars, settings }: NodeTask): Promise<void> {
  const api = hostApiServer(host, settings);
  // Their kubeconfigs have changed, but not their manifests.
  const controllers = listConsumers(settings).filter(({ port }) => port === undefined);
  await context.ensure(redirectsRemoved, waitForApiServer(host.name, api), certificatesInUse(controllers, api));
  const state = await context.read(hostStateProbe);
  if (usesVip(host)) await context.use(keepalived(vars.keepalived(host)));
  await resumeService(context, osPatchVars.parse(vars.osPatch(host)), state);
}

export async function resumeNode(task: NodeTask, hasMoved: boolean): Promise<void> {
  const { context, host, settings } = task;
  await previewed(task, 'service', ['return the node to service'], async () => {
    await context.ensure(kubeletRunning);
    if (isControlPlane(host)) await resumeControlPlane(task);
    await context.ensure(waitForNodeRegistered(host));
    const via = await requireControlPlane(
      context,
      settings,
      'check the errors of the control-plane nodes, then run again',
    );
    const api = hostApiServer(via.host, settings);
    await via.ensure(hasMoved && hostNetworkPodsRestarted(host.name, api), uncordonedNode(host.name, api));
    await context.ensure(absent(changeMarker));
  });
}
