import { z } from 'zod';
import { type ApiServer, defineKubectl, kubectlAsKubelet } from '../../kube/api/kubectl.ts';
import { deleteNode } from '../../kube/api/nodes.ts';
import {
  waitForApiServer,
  waitForNodeNotReady,
  waitForNodeRegistered,
  waitForStackedEtcd,
} from '../../kube/api/waits.ts';
import {
  controlPlaneTarget,
  findInitCandidate,
  getHostRole,
  healthyControlPlanes,
  hostApiServer,
  listControlPlanes,
  noControlPlane,
  readKubeadmState,
} from '../../kube/control-plane/nodes.ts';
import { returnToService } from '../../kube/control-plane/out-of-service.ts';
import { readStoredFileSets, writeFileSets } from '../../kube/control-plane/stored-files.ts';
import { uncordonedNode } from '../../kube/drain/cordon.ts';
import { copyKeys } from '../../kube/encryption/node-setup.ts';
import { checkBackends } from '../../kube/endpoint/local-haproxy.ts';
import { waitForEndpointOpen } from '../../kube/endpoint/readiness.ts';
import { defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { promoteEtcdMember, removeEtcdMember } from '../../kube/etcd/member-changes.ts';
import { checkMemberRemoval, type EtcdMember } from '../../kube/etcd/members.ts';
import { type FileSet, listFileSets } from '../../kube/kubeadm/component-files.ts';
import {
  allowLostAndFound,
  buildJoinConfig,
  caCertHash,
  type Machine,
  validateKubeadmConfig,
  writeKubeletPatch,
  writeTempConfig,
} from '../../kube/kubeadm/config.ts';
import { decideJoin, findEtcdMember, type JoinDecision, type JoinStep } from '../../kube/kubeadm/decide-join.ts';
import {
  bootstrapToken,
  generateCertificateKey,
  revokeJoinCredentials,
  type SecretText,
  uploadCertificates,
} from '../../kube/kubeadm/join-credentials.ts';
import { type ClusterMembership, membershipProbe } from '../../kube/kubeadm/membership.ts';
import { resetHost } from '../../kube/kubeadm/reset.ts';
import {
  type ClusterSettings,
  clusterShape,
  etcdTopology,
  formatEndpoint,
  stackedEtcdDataDir,
} from '../../kube/kubeadm/settings.ts';
import { classifyKubeadmFiles, type HostRole, type KubeadmState, kubeadmStateProbe } from '../../kube/kubeadm/state.ts';
import { removeKubeletFiles } from '../../kube/kubelet/local-config.ts';
import { joinMarker, markerDir } from '../../kube/paths.ts';
import { tryConnect } from '../../kube/query-hosts.ts';
import {
  absent,
  asKonvergeError,
  type Change,
  type Context,
  command,
  defineRole,
  type HostHandle,
  KonvergeError,
  type Resource,
  refused,
  reveal,
  type Script,
  type Secret,
  secret,
  sh,
} from '../../lib/index.ts';
import { planned, poll } from '../../lib/internal.ts';

export const kubeadmJoinVars = z.strictObject(clusterShape);

/**
 * Joins the host to the cluster: as a control-plane node if it is in that group, otherwise as a worker. Control-plane
 * nodes must join one at a time (`oneByOne`); workers can join in parallel.
 */
export const kubeadmJoin = defineRole({
  name: 'kubeadm-join',
  vars: kubeadmJoinVars,
  run: joinCluster,
});

/** Joins the host from any state. A healthy worker takes one round trip. */
async function joinCluster(context: Context, vars: ClusterSettings): Promise<void> {
  const role = getHostRole(context.host, vars);
  const local = await readKubeadmState(context, vars);
  if (local.hasKubeletFiles === true) await removeKubeletFiles(context, vars);
  if (role === 'worker' && isJoinedWorker(local, vars)) return noteAddressMismatch(context, local);
  const cluster = await queryCluster(context, vars, role);
  if (cluster === undefined) return;
  const decision = decideJoin({
    role,
    name: context.host.name,
    address: context.host.address,
    files: classifyKubeadmFiles(local.files, role, etcdTopology(vars)),
    etcdData: local.etcdData !== undefined,
    abandoned: local.resetUnfinished || local.initUnfinished,
    joinUnfinished: local.joinUnfinished === true,
    sameCluster:
      local.ca === undefined || cluster.membership === undefined ? undefined : local.ca === cluster.membership.ca,
    kubelet: local.kubelet,
    node: cluster.membership?.node,
    members: etcdTopology(vars) === 'external' ? undefined : (cluster.membership?.members ?? []),
  });
  await applyDecision({ context, vars, role, cluster }, decision, local);
}

async function applyDecision(join: JoinContext, decision: JoinDecision, local: KubeadmState): Promise<void> {
  const { context, vars, role, cluster } = join;
  if (decision.refuse !== undefined) throw refused(decision.refuse, { fix: decision.fix });
  if (decision.steps.length > 0) context.note(decision.why);
  for (const step of decision.steps) await runStep(step, join);
  if (local.joinUnfinished && !decision.steps.includes('join')) await context.ensure(absent(joinMarker));
  if (role === 'worker') {
    await context.ensure(waitForNodeRegistered(context.host));
  } else if (decision.steps.length > 0 || local.api !== 'ready') {
    await context.ensure(
      waitForApiServer(context.host.name, hostApiServer(context.host, vars)),
      waitForNodeRegistered(context.host),
    );
    if (etcdTopology(vars) === 'stacked') {
      await cluster.via.ensure(waitForStackedEtcd(context.host, controlPlaneTarget(cluster.via, vars)));
    }
    // The node, or an earlier one of this name, may have been lost while it was drained.
    await returnToService(context, vars);
  }
}

/** A worker whose kubelet can read its Node through this cluster's endpoint needs no query on a control-plane node. */
function isJoinedWorker(local: KubeadmState, vars: ClusterSettings): boolean {
  const hasJoined =
    classifyKubeadmFiles(local.files, 'worker') === 'all' && !local.resetUnfinished && !local.initUnfinished;
  return (
    hasJoined &&
    !local.joinUnfinished &&
    local.kubelet !== 'stopped' &&
    local.node !== undefined &&
    local.node.lease === undefined &&
    local.server === `https://${formatEndpoint(vars)}`
  );
}

function noteAddressMismatch({ host, note }: Context, { node }: KubeadmState): void {
  if (node?.internalIP === host.address) return;
  note(`the Node address is ${node?.internalIP ?? 'unset'}, but the inventory address is ${host.address}`);
}

/**
 * Reads this host's membership from a healthy control-plane node. Returns undefined under `--check` if the run would
 * initialize the cluster on this host.
 * @throws Refused if no control-plane node responds in a real run
 */
async function queryCluster(
  context: Context,
  vars: ClusterSettings,
  role: HostRole,
): Promise<ClusterAccess | undefined> {
  const { name } = context.host;
  const etcd = role === 'control-plane' && etcdTopology(vars) === 'stacked';
  const controlPlanes = listControlPlanes(context.inventory, vars.controlPlaneGroup).map((host) => host.name);
  const among = role === 'control-plane' ? controlPlanes : undefined;
  let firstError: KonvergeError | undefined;
  // The host itself is tried last, because only another node can confirm that both are in the same cluster.
  for await (const via of healthyControlPlanes(context, vars, name)) {
    try {
      const query = { about: name, via: controlPlaneTarget(via, vars), etcd, among };
      return { via, membership: await via.read(membershipProbe(query)) };
    } catch (error) {
      // The API server responds but its etcd pod cannot be queried: containerd or the kubelet is down on that node.
      if (!(error instanceof KonvergeError) || error.code !== 'ProbeFailed') throw error;
      firstError ??= error;
    }
  }
  if (firstError !== undefined) throw firstError;
  const candidate = findInitCandidate(context, vars);
  if (!context.check || candidate === undefined) {
    throw refused(noControlPlane, {
      fix: 'joining needs a healthy control-plane node: check the kubeadm-init play for errors',
    });
  }
  const initNode = candidate === name ? undefined : await tryConnect(context, candidate);
  return initNode === undefined ? undefined : { via: initNode, membership: undefined };
}

/** The control-plane node through which a host joins, and that node's view of the host. */
interface ClusterAccess {
  readonly via: HostHandle;
  /** Undefined under `--check` if the cluster does not exist yet. */
  readonly membership: ClusterMembership | undefined;
}

interface JoinContext {
  readonly context: Context;
  readonly vars: ClusterSettings;
  readonly role: HostRole;
  readonly cluster: ClusterAccess;
}

/** Runs one step. Every step can be repeated after an interrupted run. */
async function runStep(step: JoinStep, join: JoinContext): Promise<void> {
  const { context, vars, cluster } = join;
  const { host } = context;
  const via = controlPlaneTarget(cluster.via, vars);
  const members = cluster.membership?.members ?? [];
  const member = findEtcdMember({ ...host, members });
  const steps: Record<JoinStep, () => Promise<unknown> | undefined> = {
    'wait-not-ready': () => cluster.via.ensure(waitForNodeNotReady(host.name, via)),
    'remove-member': () => member && removeMember(join, members, member),
    'reset-host': () => context.ensure(resetHost({ name: host.name, api: hostApiServer(host, vars) }, vars)),
    'delete-node': () => cluster.via.ensure(deleteNode(host.name, via)),
    join: () => joinWithCredentials(join),
    'restart-kubelet': () => context.ensure(registeredKubelet(host.name)),
    'promote-member': () => member && cluster.via.ensure(promoteEtcdMember(member, defineStackedEtcdctl(via))),
    'await-member': () => cluster.via.ensure(waitForStackedEtcd(host, via)),
    'end-cordon': () => cluster.via.ensure(uncordonedNode(host.name, via)),
    mark: () => context.ensure(markControlPlane(host.name, hostApiServer(host, vars), vars)),
  };
  await steps[step]();
}

/** Reports the quorum calculation, and refuses a removal that would lose quorum. */
async function removeMember(join: JoinContext, members: readonly EtcdMember[], member: EtcdMember): Promise<void> {
  const { context, vars, cluster } = join;
  const { allowed, sum } = checkMemberRemoval(members, member);
  if (!allowed) {
    throw refused(`etcd would lose its quorum: ${sum}`, {
      fix: 'recover the other etcd members first (check `crictl ps -a` and `crictl logs` on their nodes)',
    });
  }
  context.note(`etcd: ${sum}`);
  await cluster.via.ensure(removeEtcdMember(member, defineStackedEtcdctl(controlPlaneTarget(cluster.via, vars))));
}

/** Creates credentials on a control-plane node, joins, and revokes them whether or not the join succeeded. */
async function joinWithCredentials(join: JoinContext): Promise<void> {
  const { context, vars, role, cluster } = join;
  const { name } = context.host;
  if (context.check) context.note('join credentials (token, CA hash, certificate key) are created only in a real run');
  // kubeadm would retry an unreachable endpoint for its whole timeout.
  await context.ensure(waitForEndpointOpen(vars));
  if (role === 'control-plane') await copyKeys(context, cluster.via, vars);
  await writeFileSets(context, await listJoinFiles(join));
  const [created] = await cluster.via.ensure(bootstrapToken(name));
  const token = created.out;
  try {
    const key = role === 'control-plane' ? generateCertificateKey() : undefined;
    if (key !== undefined) {
      const controlPlanes = listControlPlanes(context.inventory, vars.controlPlaneGroup);
      const via = cluster.via.host;
      await cluster.via.ensure(uploadCertificates({ joining: name, via, controlPlanes, settings: vars, key }));
    }
    await context.ensure(joinedNode(context.host, role, vars, token && buildSecretConfig(join, token, key)));
  } finally {
    await revoke(join, token);
  }
  if (role === 'worker') return;
  if (vars.endpointMode === 'node-local') await checkBackends(context, vars.controlPlaneGroup);
  if (vars.endpointMode === 'external')
    context.note(`your load balancer needs ${context.host.address}:${vars.apiPort} as a backend`);
}

/** A kubelet starts with its own vars, and the static pods with the configuration that is stored in the cluster. */
async function listJoinFiles({ context, vars, role, cluster }: JoinContext): Promise<readonly FileSet[]> {
  const kubelet = listFileSets(vars.files, ['kubelet']);
  if (role === 'worker') return kubelet;
  if (cluster.membership === undefined) return listFileSets(vars.files);
  return [...kubelet, ...(await readStoredFileSets(context, cluster.via, vars))];
}

function buildSecretConfig(
  { context, vars, cluster }: JoinContext,
  token: Secret<string>,
  key: Secret<string> | undefined,
): SecretText {
  const text = buildJoinConfig({
    settings: vars,
    machine: context.host,
    token: reveal(token),
    caCertHash: caCertHash(cluster.membership?.caPem ?? ''),
    ...(key === undefined ? {} : { certificateKey: reveal(key) }),
  });
  return secret({ text });
}

/** A failure only produces a note, because the token expires within 15 minutes. */
async function revoke({ context, vars, role, cluster }: JoinContext, token: Secret<string> | undefined): Promise<void> {
  const { name } = context.host;
  const via = controlPlaneTarget(cluster.via, vars);
  try {
    await cluster.via.ensure(revokeJoinCredentials(name, token, via, role === 'control-plane'));
  } catch (error) {
    const { message } = asKonvergeError(error);
    context.note(
      `the join credentials of ${name} could not be revoked (the token expires within 15 minutes): ${message}`,
    );
  }
}

/** Runs `kubeadm join` unless the host has all files for its role. `config` is undefined under `--check`. */
function joinedNode(
  machine: Machine,
  role: HostRole,
  settings: ClusterSettings,
  config: SecretText | undefined,
): Resource<KubeadmState | undefined> {
  const changes: readonly Change[] = [{ path: 'cluster', to: `join ${formatEndpoint(settings)} as ${role}` }];
  if (config === undefined) return planned('kubeadm-join', machine.name, changes);
  return {
    kind: 'kubeadm-join',
    id: machine.name,
    probe: kubeadmStateProbe(machine.name, hostApiServer(machine, settings), stackedEtcdDataDir(settings)),
    diff: (state) =>
      state !== undefined && classifyKubeadmFiles(state.files, role, etcdTopology(settings)) === 'all' ? [] : changes,
    async apply(host) {
      const stdin = Buffer.from(reveal(config).text);
      await host.run(joinScript(settings), { stdin, what: 'kubeadm join', timeout: settings.timeout * 2 + 60 });
    },
  };
}

// kubeadm's output goes to a file so that a lost connection cannot kill it with SIGPIPE between adding an etcd member
// and starting it.
const joinScript = (settings: ClusterSettings): Script => sh`${writeTempConfig('join')}
${validateKubeadmConfig}
${writeKubeletPatch(settings)}
${allowLostAndFound(settings)}
mkdir -p ${markerDir} && : >${joinMarker} && sync ${markerDir} || exit 1
kubeadm join --config "$d/config.yaml" "$@" >"$d/log" 2>&1 </dev/null || { code=$?; tail -n 60 "$d/log" >&2; exit $code; }
rm -f ${joinMarker}`;

/** Restarts the kubelet if it is stopped or its Node is missing. A kubelet registers its Node at startup. */
function registeredKubelet(name: string): Resource<unknown> {
  const registered = sh`[ "$(systemctl is-active kubelet)" = active ] &&
  [ -n "$(${kubectlAsKubelet} get node ${name} --ignore-not-found -o name)" ]`;
  return command(`restart the kubelet to register Node ${name}`, {
    changes: [{ path: 'kubelet', to: 'restart and register the Node' }],
    unless: registered,
    run: sh`systemctl restart kubelet || exit 1
${poll(registered, { seconds: 180, every: 2 })} || { echo "the kubelet is running but has not registered Node ${name}" >&2; exit 1; }`,
    timeout: 240,
  });
}

/** Applies the control-plane label and taints, like kubeadm's mark-control-plane phase. */
function markControlPlane(name: string, api: ApiServer, settings: ClusterSettings): Resource<unknown> {
  const label = 'node-role.kubernetes.io/control-plane';
  const customTaints = settings.taints?.map(({ key, value, effect }) => `${key}=${value ?? ''}:${effect}`);
  const taints = customTaints ?? [`${label}:NoSchedule`];
  return command(`mark Node ${name} as control plane`, {
    unless: sh`${defineKubectl(api)}
labels=$(k get node ${name} -o 'jsonpath={.metadata.labels}') || exit 1
case $labels in *${label}*) ;; *) exit 1 ;; esac`,
    run: sh`${defineKubectl(api)}
${taints.length === 0 ? sh`` : sh`k taint node ${name} ${taints} --overwrite || exit 1`}
k label node ${name} ${`${label}=`} --overwrite`,
  });
}

// Exported by earlier releases.
export {
  /** @deprecated Internal. */ bootstrapToken,
  /** @deprecated Internal. */ revokeJoinCredentials as joinDataRevoked,
} from '../../kube/kubeadm/join-credentials.ts';
