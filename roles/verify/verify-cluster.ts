import { setTimeout as sleep } from 'node:timers/promises';
import {
  controlPlaneTarget,
  findHealthyControlPlane,
  findInitCandidate,
  hostApiServer,
  isActingNode,
  listControlPlanes,
  noControlPlane,
} from '../../kube/control-plane/nodes.ts';
import {
  findStalledFaults,
  hadEarlierFaults,
  limitWait,
  noStalledFaults,
  type StalledFaults,
} from '../../kube/diagnosis/earlier-faults.ts';
import { hasAddressProbe } from '../../kube/endpoint/vip-interface.ts';
import { defineEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { etcdHosts } from '../../kube/etcd/external/peers.ts';
import { type EtcdState, etcdStateProbe, findLeader, listEtcdProblems } from '../../kube/etcd/state.ts';
import { awaitBoth, queryHosts, tryConnect } from '../../kube/query-hosts.ts';
import { asKonvergeError, type Context, type HostView, type Probe, type RoleContext } from '../../lib/index.ts';
import { abbreviateNames, formatCount, type HostFinding, pollUntil, refusedForFindings } from '../../lib/internal.ts';
import { findExcusedPods, getBaseline, keepBaseline, listOtherPods } from './baseline.ts';
import { certificateExpiryProbe, type Expiry, firstToExpire } from './certificates.ts';
import {
  beforeNetwork,
  type ClusterState,
  clusterStateProbe,
  findDnsOnOneNode,
  kubeProxyFindings,
  nodeFindings,
  onHosts,
  type PodView,
  podFindings,
  restartFindings,
  secondsUntilStable,
  versionFindings,
} from './cluster-state.ts';
import { checkDataPlane } from './data-plane/check.ts';
import { explainFindings, type VerifyFinding } from './explain.ts';
import { hostFindings, hostHealthProbe, vipFindings } from './host-checks.ts';
import { findSkippedWorkers } from './skipped-workers.ts';
import { getWaitSeconds, type VerifyVars } from './vars.ts';

/**
 * Repeats all checks until they pass or time out. Each host checks itself, and the first healthy control-plane node
 * checks the cluster. Under `--check`, findings become notes. @throws Refused with all findings, each for its host
 */
export async function verifyCluster(context: RoleContext, vars: VerifyVars): Promise<void> {
  const isControlPlane = context.host.groups.includes(vars.controlPlaneGroup);
  const [{ findings, notes, summary = [] }, expiries] = await awaitBoth(
    repeatChecks(context, vars),
    isControlPlane ? context.read(certificateExpiryProbe) : Promise.resolve([]),
  );
  if (findings.length === 0) {
    noteCertificateExpiry(context, expiries, vars);
    for (const text of notes) context.note(text);
    for (const text of summary) context.note(text, { summary: true });
  } else if (context.check) {
    for (const text of new Set(findings.map(({ message }) => message))) context.note(text);
    context.note('Not verified: the notes above list the problems', { summary: true });
  } else {
    const fix = `run \`npx konverge status\` for the causes; if the hosts and pods are only slow to start, raise verify.${vars.standalone === true ? 'standaloneSeconds' : 'seconds'}`;
    const explained = await explainFindings(context, hostApiServer(context.host, vars), findings);
    throw refusedForFindings(explained.map((finding) => ({ ...finding, fix: finding.fix ?? fix })));
  }
}

async function repeatChecks(context: RoleContext, vars: VerifyVars): Promise<CheckResult> {
  const stalled =
    vars.standalone !== true && hadEarlierFaults() && (await isActingNode(context, vars))
      ? await findStalledFaults(context, hostApiServer(context.host, vars))
      : noStalledFaults;
  const seconds = limitWait(stalled, getWaitSeconds(vars, vars.standalone));
  async function attempt(): Promise<CheckResult & { readonly isFinal: boolean }> {
    const result = await runChecks(context, vars);
    return {
      ...result,
      isFinal: context.check || seconds === 0 || !(await canRecover(context, result.findings, stalled)),
    };
  }
  return pollUntil(attempt, {
    host: context.host.name,
    isDone: ({ isFinal }) => isFinal,
    describe: ({ findings }) => findings[0]?.message,
    seconds,
    every: 2,
  });
}

/** Whether waiting can help. It cannot if a finding is lasting, or each is about a host that has failed, is stalled or is unreachable. */
async function canRecover(
  context: RoleContext,
  findings: readonly VerifyFinding[],
  stalled: StalledFaults,
): Promise<boolean> {
  if (findings.some(({ isLasting }) => isLasting)) return false;
  for (const host of new Set(findings.map((finding) => finding.host))) {
    if (host === undefined) return true;
    if (stalled.nodes.some((node) => node.host === host && node.isLasting)) continue;
    if (!context.failedHosts.has(host) && (await tryConnect(context, host)) !== undefined) return true;
  }
  return false;
}

/** The result of one round of checks. The notes are shown only if there are no findings. */
interface CheckResult {
  readonly findings: readonly VerifyFinding[];
  readonly notes: readonly string[];
  /** The verified and skipped checks, for the end of the run. */
  readonly summary?: readonly string[];
}

async function runChecks(context: RoleContext, vars: VerifyVars): Promise<CheckResult> {
  const controlPlane = await findHealthyControlPlane(context, vars);
  // Under --check the cluster may not exist yet, so the hosts are not checked.
  if (controlPlane === undefined && context.check) return fromFindings(noApiFindings(context, vars));
  const hostChecks = context
    .read(hostHealthProbe(vars, hostApiServer(context.host, vars)))
    .then((state) => hostFindings(context.host.name, state, vars));
  if (controlPlane === undefined)
    return { findings: [...(await hostChecks), ...toFindings(noApiFindings(context, vars))], notes: [] };
  if (controlPlane.host.name !== context.host.name)
    return { findings: await hostChecks, notes: [], summary: [hostSummary] };
  // All at once, so that their probes share round trips.
  const [[host, cluster], [vip, dataPlane]] = await awaitBoth(
    awaitBoth(hostChecks, checkClusterState(context, vars).catch(asFinding)),
    awaitBoth(checkVip(context, vars), testDataPlane(context, vars).catch(asFinding)),
  );
  return {
    findings: [...host, ...cluster.findings, ...toFindings(vip), ...dataPlane.findings],
    notes: [...cluster.notes, ...dataPlane.notes],
    summary: [hostSummary, ...(cluster.summary ?? []), ...(dataPlane.summary ?? [])],
  };
}

const hostSummary = 'Verified: on each host, the kubelet is active and the API endpoint responds';

/** `exceptions` are the Nodes and pods that were not required to pass. */
const clusterSummary = (count: number, vars: VerifyVars, exceptions: readonly string[]): readonly string[] => [
  `Verified${exceptions.length === 0 ? '' : `, except for ${abbreviateNames(exceptions)}`}: every Node (${count}) is ${vars.network ? 'Ready' : 'registered'} at ${vars.version}, and the ${vars.network ? '' : 'scheduled '}pods of kube-system are Ready`,
  `Verified: etcd is healthy${vars.vip === undefined ? '' : `, and one control-plane node holds the VIP ${vars.vip}`}`,
];

async function testDataPlane(context: RoleContext, vars: VerifyVars): Promise<CheckResult> {
  const { host, inventory, failedHosts } = context;
  const nodes = listNodes(inventory, vars);
  const access = {
    controlPlane: host.name,
    api: hostApiServer(host, vars),
    nodes: nodes.flatMap(({ name }) => (failedHosts.has(name) ? [] : [name])),
    clusterSize: nodes.length,
    read: async <T>(name: string, probe: Probe<T>): Promise<T> =>
      (name === host.name ? context : await context.on(name)).read(probe),
  };
  const { problems, verified, skipped, unverified = [] } = await checkDataPlane(access, vars);
  return {
    findings: problems.flatMap(({ hosts = [], ...problem }) =>
      hosts.length === 0 ? [problem] : hosts.map((name) => ({ ...problem, host: name })),
    ),
    notes: [...skipped.map((text) => `skipped ${text}`), ...unverified.map(({ message, fix }) => `${message}; ${fix}`)],
    summary: [
      ...verified.map((text) => `Verified: ${text}`),
      ...skipped.map((text) => `Skipped ${text}`),
      ...unverified.map(({ message }) => `Not verified: ${message}`),
    ],
  };
}

const toFindings = (messages: readonly string[], host?: string): readonly HostFinding[] =>
  messages.map((message) => ({ message, host }));

const fromFindings = (messages: readonly string[]): CheckResult => ({ findings: toFindings(messages), notes: [] });

/** Only one host reports that no API server is ready. */
const noApiFindings = (context: Context, vars: VerifyVars): readonly string[] =>
  findInitCandidate(context, vars) === context.host.name ? [noControlPlane] : [];

/** Turns a failed probe into a finding, so that the next round retries it. */
function asFinding(error: unknown): CheckResult {
  const { code, message } = asKonvergeError(error);
  if (code !== 'ProbeFailed') throw error;
  return fromFindings([message]);
}

async function checkClusterState(context: RoleContext, vars: VerifyVars): Promise<CheckResult> {
  const readState = () => context.read(clusterStateProbe(hostApiServer(context.host, vars)));
  const etcdctl = defineEtcdctl(controlPlaneTarget(context, vars), vars.externalEtcd);
  const [all, etcd] = await awaitBoth(readState(), context.read(etcdStateProbe(etcdctl)));
  // On its own, verify has changed nothing, so its first observation is the baseline.
  if (vars.standalone === true) keepBaseline(all);
  const { state: before, hosts, exceptions } = selectScope(context, vars, all);
  const findings = listClusterFindings(context, vars, hosts, before, etcd);
  const notes = [...clusterNotes(context, vars, hosts.length, all, etcd), ...exceptions.map(({ note }) => note)];
  const summary = clusterSummary(
    listNodes(context.inventory, vars).length,
    vars,
    exceptions.map(({ name }) => name),
  );
  const seconds = findings.length > 0 || context.check ? 0 : secondsUntilStable(before, vars.stableSeconds);
  if (seconds === 0) return { findings, notes, summary };
  await sleep(seconds * 1000);
  const { state: after } = selectScope(context, vars, await readState());
  return {
    findings: checkPods(after.pods, (pod) => restartFindings(before.pods, [pod])),
    notes,
    summary,
  };
}

/** What the run answers for. */
interface Scope {
  /** The hosts whose Nodes are checked. */
  readonly hosts: readonly HostView[];
  /** It has only the pods that are checked. */
  readonly state: ClusterState;
  /** The Nodes and pods that are left out although they are not as expected. */
  readonly exceptions: readonly { readonly name: string; readonly note: string }[];
}

function selectScope(context: RoleContext, vars: VerifyVars, observed: ClusterState): Scope {
  const state = vars.network ? observed : beforeNetwork(observed);
  const nodes = listNodes(context.inventory, vars);
  const skipped = findSkippedWorkers(state, nodes, vars);
  const skippedByName = new Map(skipped.map((worker) => [worker.name, worker]));
  const available = context.inventory.filter(({ name }) => skippedByName.get(name)?.isReady !== false);
  const { pods } = onHosts(state, available);
  const ignoresOthers = vars.managedPodsOnly === true;
  const excused = new Set(ignoresOthers ? listOtherPods(pods) : findExcusedPods(getBaseline(), { ...state, pods }));
  const unhealthy = [...excused].flatMap((pod) =>
    podFindings([pod]).map((message) => ({
      name: `pod ${pod.name}`,
      note: `${message}; konverge does not manage it${ignoresOthers ? '' : ', and it was unhealthy before this run'}`,
    })),
  );
  return {
    hosts: nodes.filter(({ name }) => !skippedByName.has(name)),
    state: { ...state, pods: pods.filter((pod) => !excused.has(pod)) },
    exceptions: [...skipped, ...unhealthy],
  };
}

/** Checks that each pod is Ready, and passes `check`. */
const checkPods = (pods: readonly PodView[], check: (pod: PodView) => readonly string[]): readonly VerifyFinding[] =>
  pods.flatMap((pod) => [
    ...podFindings([pod]).map((message) => ({ message, host: pod.node || undefined, unreadyPod: pod.name })),
    ...toFindings(check(pod), pod.node || undefined),
  ]);

/** A Node that is not Ready explains its pods and its etcd member, and the pods that cannot be scheduled. */
function listClusterFindings(
  { inventory }: Context,
  vars: VerifyVars,
  hosts: readonly HostView[],
  state: ClusterState,
  etcd: EtcdState,
): readonly VerifyFinding[] {
  const notReady = new Set(state.nodes.filter(({ ready }) => !ready).map(({ name }) => name));
  const pods = state.pods.filter(({ node }) => (node === '' ? notReady.size === 0 : !notReady.has(node)));
  const members = etcdHosts(inventory, vars.externalEtcd === undefined ? vars.controlPlaneGroup : vars.etcdGroup);
  return [
    ...hosts.flatMap((host) =>
      // Readiness is the first finding of a Node.
      nodeFindings(state.nodes, [host], vars.version).map((message, i) => ({
        message,
        host: host.name,
        isUnreadyNode: i === 0 && notReady.has(host.name),
      })),
    ),
    ...checkPods(pods, (pod) => versionFindings([pod], vars.version)),
    ...toFindings(vars.kubeProxy === false ? kubeProxyFindings(pods) : []),
    ...listEtcdProblems(etcd, members).filter(({ host = '' }) => !notReady.has(host)),
  ];
}

function clusterNotes(
  { inventory }: Context,
  vars: VerifyVars,
  count: number,
  state: ClusterState,
  etcd: EtcdState,
): string[] {
  const known = new Set(inventory.map(({ name }) => name));
  const unknownNodes = state.nodes.map(({ name }) => name).filter((name) => !known.has(name));
  const dns = findDnsOnOneNode(state);
  return [
    `${formatCount(count, 'Node')} ${count === 1 ? 'is' : 'are'} Ready at ${vars.version}; etcd has ${formatCount(etcd.members.length, 'healthy member')}, its leader is ${findLeader(etcd)}`,
    ...(unknownNodes.length === 0
      ? []
      : [
          `skipped Nodes that are not in the inventory: ${unknownNodes.join(', ')} (remove them with npx konverge remove)`,
        ]),
    ...(dns === undefined ? [] : [`${dns.message}; ${dns.fix}`]),
  ];
}

/** Lists the hosts that are Nodes, which excludes dedicated etcd hosts. */
const listNodes = (inventory: readonly HostView[], vars: VerifyVars): readonly HostView[] =>
  inventory.filter(({ groups }) => groups.includes(vars.controlPlaneGroup) || groups.includes(vars.workerGroup));

async function checkVip(context: Context, vars: VerifyVars): Promise<readonly string[]> {
  const { vip } = vars;
  if (vip === undefined) return [];
  const controlPlanes = listControlPlanes(context.inventory, vars.controlPlaneGroup);
  const results = await queryHosts(context, controlPlanes, (handle) => handle.read(hasAddressProbe(vip)));
  const holders = results.filter(({ answer }) => answer === true).map(({ host }) => host.name);
  return vipFindings(vip, holders);
}

function noteCertificateExpiry(context: Context, expiries: readonly Expiry[], { certificateDays }: VerifyVars): void {
  const first = firstToExpire(expiries, new Date());
  if (first === undefined) return;
  const advice = first.days < certificateDays ? `: renew it (${getRenewCommand(first.path)})` : '';
  context.note(`the first certificate to expire is ${first.path}, in ${formatCount(first.days, 'day')}${advice}`);
}

const getRenewCommand = (path: string): string =>
  path.startsWith('etcd-client/') ? 'npx konverge site --tags etcd-client' : 'npx konverge renew';
