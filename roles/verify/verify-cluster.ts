import { setTimeout as sleep } from 'node:timers/promises';
import {
  asKonvergeError,
  type Context,
  type HostHandle,
  type HostView,
  type Probe,
  refused,
  type Script,
} from '../../lib/index.ts';
import {
  awaitBoth,
  controlPlaneTarget,
  defineExternalEtcdctl,
  defineStackedEtcdctl,
  type EtcdState,
  etcdStateProbe,
  findEtcdProblems,
  findHealthyControlPlane,
  findInitCandidate,
  findLeader,
  hostApiServer,
  listControlPlanes,
  queryHosts,
} from '../../lib/kubernetes/internal.ts';
import { certificateExpiryProbe, firstToExpire } from './certificates.ts';
import {
  beforeNetwork,
  type ClusterState,
  clusterStateProbe,
  dnsTogether,
  nodeFindings,
  onHosts,
  podFindings,
  restartFindings,
  secondsUntilStable,
  versionFindings,
} from './cluster-state.ts';
import { checkDataPlane } from './data-plane/check.ts';
import { hasAddressProbe, hostFindings, hostHealthProbe, vipFindings } from './host-checks.ts';
import type { VerifyVars } from './vars.ts';

const pause = 2;

/**
 * Looks until nothing is wrong, or the time is over. Each host answers for itself; the first healthy control plane for
 * the cluster. @throws Refused with all that is wrong at once; under `--check` it is told in notes
 */
export async function verifyCluster(context: Context, vars: VerifyVars): Promise<void> {
  const seconds = vars.seconds * (context.host.timeoutMultiplier ?? 1);
  const end = Date.now() + seconds * 1000;
  let seen = await look(context, vars);
  while (seen.findings.length > 0 && Date.now() < end && !context.check) {
    await sleep(pause * 1000);
    // Nothing to ensure: this is where an interrupted run stops.
    await context.ensure();
    seen = await look(context, vars);
  }
  const { findings, notes, fixes = [], summary = [] } = seen;
  if (findings.length > 0 && !context.check) {
    throw refused(findings.join('\n'), {
      fix: [...new Set(fixes), `the cluster was given ${seconds} s; each line names where to look`].join('\n'),
    });
  }
  if (findings.length === 0 && context.host.groups.includes(vars.controlPlaneGroup)) {
    await tellCertificates(context, vars);
  }
  for (const text of findings.length > 0 ? findings : notes) context.note(text);
  const closing = findings.length > 0 ? ['Not verified: the notes above list what is wrong'] : summary;
  for (const text of closing) context.note(text, { summary: true });
}

/** What is wrong; and what is worth knowing when nothing is. */
interface Seen {
  readonly findings: readonly string[];
  readonly notes: readonly string[];
  readonly fixes?: readonly string[];
  /** what was verified and what was skipped, for the end of the run */
  readonly summary?: readonly string[];
}

async function look(context: Context, vars: VerifyVars): Promise<Seen> {
  const speaker = await findHealthyControlPlane(context, vars);
  // Under --check there may be no cluster yet, and then nothing to say of any host.
  if (speaker === undefined && context.check) return only(isFirst(context, vars) ? [noApi] : []);
  const own = context
    .read(hostHealthProbe(vars, hostApiServer(context.host, vars)))
    .then((state) => hostFindings(context.host.name, state, vars));
  if (speaker === undefined) return only([...(await own), ...(isFirst(context, vars) ? [noApi] : [])]);
  if (speaker.host.name !== context.host.name) return { ...only(await own), summary: [hostSummary] };
  const [host, cluster] = await awaitBoth(own, lookAtCluster(context, vars).catch(asFinding));
  const [vip, dataPlane] = await awaitBoth(lookForVip(context, vars), testDataPlane(context, vars).catch(asFinding));
  return {
    findings: [...host, ...cluster.findings, ...vip, ...dataPlane.findings],
    notes: [...cluster.notes, ...dataPlane.notes],
    fixes: dataPlane.fixes ?? [],
    summary: [hostSummary, ...clusterSummary(context, vars), ...(dataPlane.summary ?? [])],
  };
}

const hostSummary = 'Verified: on each host, the kubelet is active and the API answers through its endpoint';

const clusterSummary = ({ inventory }: Context, vars: VerifyVars): readonly string[] => [
  `Verified: every Node (${nodesOf(inventory, vars).length}) is ${vars.network ? 'Ready' : 'registered'} at ${vars.version}, and the ${vars.network ? '' : 'scheduled '}pods of kube-system are Ready`,
  `Verified: etcd is healthy${vars.vip === undefined ? '' : `, and one control plane holds the VIP ${vars.vip}`}`,
];

async function testDataPlane(context: Context, vars: VerifyVars): Promise<Seen> {
  const { host, inventory, failedHosts: lost } = context;
  const access = {
    controlPlane: host.name,
    api: hostApiServer(host, vars),
    nodes: nodesOf(inventory, vars).flatMap(({ name }) => (lost.has(name) ? [] : [name])),
    read: async <T>(name: string, probe: Probe<T>): Promise<T> =>
      (name === host.name ? context : await context.on(name)).read(probe),
  };
  const { problems, verified, skipped } = await checkDataPlane(access, vars);
  return {
    findings: problems.map(({ message }) => message),
    fixes: problems.map(({ fix }) => fix),
    notes: skipped.map((text) => `skipped ${text}`),
    summary: [...verified.map((text) => `Verified: ${text}`), ...skipped.map((text) => `Skipped ${text}`)],
  };
}

const only = (findings: readonly string[]): Seen => ({ findings, notes: [] });

const noApi = 'no control plane with a ready API server can be reached';

const isFirst = (context: Context, vars: VerifyVars): boolean => findInitCandidate(context, vars) === context.host.name;

/** What could not be asked just now may be answered at the next look. */
function asFinding(error: unknown): Seen {
  const { code, message } = asKonvergeError(error);
  if (code !== 'ProbeFailed') throw error;
  return only([message]);
}

async function lookAtCluster(context: Context, vars: VerifyVars): Promise<Seen> {
  const state = async () => {
    const all = await context.read(clusterStateProbe(hostApiServer(context.host, vars)));
    const seen = onHosts(all, context.inventory);
    return { all, seen: vars.network ? seen : beforeNetwork(seen) };
  };
  const [{ all, seen: before }, etcd] = await awaitBoth(
    state(),
    context.read(etcdStateProbe(etcdctlOn(context, vars))),
  );
  const findings = [
    ...nodeFindings(before.nodes, nodesOf(context.inventory, vars), vars.version),
    ...podFindings(before.pods),
    ...versionFindings(before.pods, vars.version),
    ...findEtcdProblems(etcd, membersOf(context.inventory, vars)),
  ];
  const notes = clusterNotes(context, vars, all, etcd);
  const seconds = findings.length > 0 || context.check ? 0 : secondsUntilStable(before, vars.stableSeconds);
  if (seconds === 0) return { findings, notes };
  await sleep(seconds * 1000);
  const { seen: after } = await state();
  return { findings: [...podFindings(after.pods), ...restartFindings(before.pods, after.pods)], notes };
}

function clusterNotes(
  { inventory }: Context,
  vars: VerifyVars,
  state: ClusterState,
  etcd: EtcdState,
): readonly string[] {
  const count = nodesOf(inventory, vars).length;
  const strangers = state.nodes.map(({ name }) => name).filter((node) => !inventory.some(({ name }) => name === node));
  const together = dnsTogether(state);
  return [
    `${count} Nodes are Ready at ${vars.version}; etcd has ${etcd.members.length} healthy members, its leader is ${findLeader(etcd)}`,
    ...(strangers.length === 0
      ? []
      : [
          `not looked at, as they are no hosts of the inventory: ${strangers.join(', ')} (npx konverge remove takes Nodes out)`,
        ]),
    ...(together === undefined ? [] : [together]),
  ];
}

/** The hosts that are Nodes: an external etcd may run on others. */
const nodesOf = (inventory: readonly HostView[], vars: VerifyVars): readonly HostView[] =>
  inventory.filter(({ groups }) => groups.includes(vars.controlPlaneGroup) || groups.includes(vars.workerGroup));

const membersOf = (inventory: readonly HostView[], vars: VerifyVars): readonly HostView[] =>
  inventory.filter(({ groups }) =>
    groups.includes(vars.externalEtcd === undefined ? vars.controlPlaneGroup : vars.etcdGroup),
  );

const etcdctlOn = (speaker: HostHandle, vars: VerifyVars): Script =>
  vars.externalEtcd === undefined
    ? defineStackedEtcdctl(controlPlaneTarget(speaker, vars))
    : defineExternalEtcdctl(vars.externalEtcd);

async function lookForVip(context: Context, vars: VerifyVars): Promise<readonly string[]> {
  const { vip } = vars;
  if (vip === undefined) return [];
  const controlPlanes = listControlPlanes(context.inventory, vars.controlPlaneGroup);
  const answers = await queryHosts(context, controlPlanes, (reach) => reach.read(hasAddressProbe(vip)));
  return vipFindings(vip, new Map(answers.map(({ host: { name }, answer }) => [name, answer])));
}

async function tellCertificates(context: Context, { certificateDays }: VerifyVars): Promise<void> {
  const first = firstToExpire(await context.read(certificateExpiryProbe), new Date());
  if (first === undefined) return;
  const soon = first.days < certificateDays ? `: renew it (${renewal(first.path)})` : '';
  context.note(`the first certificate to expire is ${first.path}, in ${first.days} days${soon}`);
}

const renewal = (path: string): string =>
  path.startsWith('etcd-client/') ? 'npx konverge site --tags etcd-client' : 'npx konverge renew';
