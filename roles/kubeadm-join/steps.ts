import { type ApiServer, defineKubectl, kubectlAsKubelet } from '../../kube/api/kubectl.ts';
import { deleteNode, printNode, printNodeIfExists } from '../../kube/api/nodes.ts';
import { waitForNodeNotReady, waitForStackedEtcd } from '../../kube/api/waits.ts';
import { controlPlaneTarget, hostApiServer, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { readStoredFileSets, writeFileSets } from '../../kube/control-plane/stored-files.ts';
import { withDiagnosis } from '../../kube/diagnosis/host-wait.ts';
import { uncordonedNode } from '../../kube/drain/cordon.ts';
import { copyKeys } from '../../kube/encryption/node-setup.ts';
import { checkBackends } from '../../kube/endpoint/local-haproxy.ts';
import { waitForEndpointOpen } from '../../kube/endpoint/readiness.ts';
import { defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { promoteEtcdMember, removeEtcdMember } from '../../kube/etcd/member-changes.ts';
import { checkMemberRemoval, type EtcdMember } from '../../kube/etcd/members.ts';
import { refusesAnonymousProbe } from '../../kube/kubeadm/anonymous-discovery.ts';
import { type FileSet, listFileSets } from '../../kube/kubeadm/component-files.ts';
import { buildDiscoveryKubeconfig, buildJoinConfig, caCertHash, type Machine } from '../../kube/kubeadm/config.ts';
import { decideJoin, findEtcdMember, type JoinDecision, type JoinStep } from '../../kube/kubeadm/decide-join.ts';
import {
  bootstrapToken,
  generateCertificateKey,
  revokeJoinCredentials,
  type SecretText,
  uploadCertificates,
} from '../../kube/kubeadm/join-credentials.ts';
import { resetHost } from '../../kube/kubeadm/reset.ts';
import { type ClusterSettings, etcdTopology, formatEndpoint, stackedEtcdDataDir } from '../../kube/kubeadm/settings.ts';
import { classifyKubeadmFiles, type HostRole, type KubeadmState, kubeadmStateProbe } from '../../kube/kubeadm/state.ts';
import { hasKubeletSettings } from '../../kube/kubelet/local-config.ts';
import { removeStoredResolverVia } from '../../kube/kubelet/resolver.ts';
import {
  asKonvergeError,
  type Change,
  type Context,
  command,
  type Resource,
  refused,
  reveal,
  type Secret,
  secret,
  sh,
} from '../../lib/index.ts';
import { planned, poll } from '../../lib/internal.ts';
import type { ClusterAccess } from './cluster-access.ts';
import { isInterrupted } from './host-state.ts';
import { discoveryFile, joinScript } from './join-script.ts';
import type { KubeadmJoinVars } from './vars.ts';

export interface JoinContext {
  readonly context: Context;
  readonly vars: KubeadmJoinVars;
  readonly role: HostRole;
  readonly cluster: ClusterAccess;
}

/** Compares the host with the cluster's view of it, and returns the steps that make it a member. */
export function decideSteps({ context, vars, role, cluster }: JoinContext, local: KubeadmState): JoinDecision {
  return decideJoin({
    role,
    name: context.host.name,
    address: context.host.address,
    files: classifyKubeadmFiles(local.files, role, etcdTopology(vars)),
    etcdData: local.etcdData !== undefined,
    abandoned: isInterrupted(local),
    joinUnfinished: local.joinUnfinished === true,
    sameCluster:
      local.ca === undefined || cluster.membership === undefined ? undefined : local.ca === cluster.membership.ca,
    kubelet: local.kubelet,
    node: cluster.membership?.node,
    members: etcdTopology(vars) === 'external' ? undefined : (cluster.membership?.members ?? []),
  });
}

/** Runs one step. Every step can be repeated after an interrupted run. */
export async function runStep(step: JoinStep, join: JoinContext): Promise<void> {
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
    'restart-kubelet': () => context.ensure(registeredKubelet(join)),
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
      fix: 'recover the other etcd members first: `npx konverge status` shows why they are down',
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
  await removeStoredResolverVia(cluster.via, vars, hostApiServer(cluster.via.host, vars));

  const [created] = await cluster.via.ensure(bootstrapToken(name));
  const token = created.out;
  try {
    const key = role === 'control-plane' ? generateCertificateKey() : undefined;
    if (key !== undefined) {
      const controlPlanes = listControlPlanes(context.inventory, vars.controlPlaneGroup);
      const via = cluster.via.host;
      await cluster.via.ensure(uploadCertificates({ joining: name, via, controlPlanes, settings: vars, key }));
    }
    await context.ensure(joinedNode(context.host, role, vars, token && (await buildJoinInput(join, token, key))));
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

/** What `joinScript` reads. */
interface JoinInput {
  readonly stdin: SecretText;
  readonly hasDiscoveryFile: boolean;
}

async function buildJoinInput(
  { context, vars, cluster }: JoinContext,
  token: Secret<string>,
  key: Secret<string> | undefined,
): Promise<JoinInput> {
  const caPem = cluster.membership?.caPem ?? '';
  const hasDiscoveryFile = await cluster.via.read(refusesAnonymousProbe(hostApiServer(cluster.via.host, vars)));

  const config = buildJoinConfig({
    settings: vars,
    machine: context.host,
    token: reveal(token),
    caCertHash: caCertHash(caPem),
    discoveryFile: hasDiscoveryFile ? discoveryFile : undefined,
    ...(key === undefined ? {} : { certificateKey: reveal(key) }),
  });

  const text = hasDiscoveryFile ? `${buildDiscoveryKubeconfig(vars, caPem, reveal(token))}\n${config}` : config;
  return { stdin: secret({ text }), hasDiscoveryFile };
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

/** Runs `kubeadm join` unless the host has all files for its role. `input` is undefined under `--check`. */
function joinedNode(
  machine: Machine,
  role: HostRole,
  settings: ClusterSettings,
  input: JoinInput | undefined,
): Resource<KubeadmState | undefined> {
  const changes: readonly Change[] = [{ path: 'cluster', to: `join ${formatEndpoint(settings)} as ${role}` }];
  if (input === undefined) return planned('kubeadm-join', machine.name, changes);

  return {
    kind: 'kubeadm-join',
    id: machine.name,
    probe: kubeadmStateProbe(machine.name, hostApiServer(machine, settings), stackedEtcdDataDir(settings)),
    diff: (state) =>
      state !== undefined && classifyKubeadmFiles(state.files, role, etcdTopology(settings)) === 'all' ? [] : changes,
    async apply(host) {
      const stdin = Buffer.from(reveal(input.stdin).text);
      const ownApi = role === 'control-plane' ? hostApiServer(machine, settings) : undefined;
      const script = joinScript(settings, ownApi, input.hasDiscoveryFile);
      await host.run(script, { stdin, what: 'kubeadm join', timeout: settings.timeout * 2 + 60 });
    },
  };
}

/** Restarts the kubelet if it is stopped or its Node is missing. A kubelet registers its Node at startup. */
function registeredKubelet({ context, vars, cluster }: JoinContext): Resource<unknown> {
  const { name } = context.host;
  const { kubelet, kubeletExtraArgs } = vars;
  // In `site`, that role runs first and starts a stopped kubelet, which a dry run does not see.
  const mayBeStarted = cluster.membership?.node !== undefined && hasKubeletSettings({ kubelet, kubeletExtraArgs });
  const dependency = mayBeStarted && { dependsOn: 'whether kubelet-config starts the kubelet' };
  const registered = sh`[ "$(systemctl is-active kubelet)" = active ] &&
  [ -n "$(${printNodeIfExists(name, { kubectl: kubectlAsKubelet, output: 'name' })})" ]`;

  return withDiagnosis({ programs: ['containerd', 'kubelet'], seconds: 180 }, (seconds) =>
    command(`restart the kubelet to register Node ${name}`, {
      changes: [{ path: 'kubelet', to: 'restart and register the Node', ...dependency }],
      unless: registered,
      run: sh`systemctl restart kubelet || exit 1
${poll(registered, { seconds, every: 2 })} || { echo "the kubelet has not registered Node ${name}" >&2; exit 1; }`,
      timeout: 240,
    }),
  );
}

/** Applies the control-plane label and taints, like kubeadm's mark-control-plane phase. */
function markControlPlane(name: string, api: ApiServer, settings: ClusterSettings): Resource<unknown> {
  const label = 'node-role.kubernetes.io/control-plane';
  const customTaints = settings.taints?.map(({ key, value, effect }) => `${key}=${value ?? ''}:${effect}`);
  const taints = customTaints ?? [`${label}:NoSchedule`];

  return command(`mark Node ${name} as control plane`, {
    unless: sh`${defineKubectl(api)}
labels=$(${printNode(name, { output: 'jsonpath={.metadata.labels}' })}) || exit 1
case $labels in *${label}*) ;; *) exit 1 ;; esac`,
    run: sh`${defineKubectl(api)}
${taints.length === 0 ? sh`` : sh`k taint node ${name} ${taints} --overwrite || exit 1`}
k label node ${name} ${`${label}=`} --overwrite`,
  });
}
