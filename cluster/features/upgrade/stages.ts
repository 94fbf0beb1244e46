import type { NodeSummary } from '../../../kube/api/nodes.ts';
import { stackedEtcdVersion } from '../../../kube/etcd/stacked-version.ts';
import { upgradeMarker } from '../../../kube/paths.ts';
import { knownMinor } from '../../../kube/releases/index.ts';
import { checkOldKubelets, isKubeletTooOld } from '../../../kube/upgrade/skew.ts';
import { type ClusterVersions, clusterVersionsProbe, configuredVersion } from '../../../kube/upgrade/versions.ts';
import {
  badInput,
  type Diagnostic,
  type Probe,
  type Stage,
  type StageContext,
  type Stages,
  sh,
} from '../../../lib/index.ts';
import { assertNoProblems, compareVersions, minorVersion, parseVersion } from '../../../lib/internal.ts';
import {
  checkKubelet,
  checkRemovedApis,
  checkStoredConfig,
  deprecatedApisProbe,
  hostUpgradeProbe,
  storedConfigProbe,
} from '../../../roles/upgrade-preflight/internal.ts';
import { getBundleUrl } from '../../core/mirrors.ts';
import { type ClusterHost, getApiServer, isControlPlane, isEtcdMember, isWorker } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { toVersions } from './schema.ts';

/** The Kubernetes versions that a cluster has. */
interface Progress {
  /** Those of the control plane, including the target of an interrupted kubeadm. */
  readonly controlPlane: readonly string[];
  /** Whether a kubeadm was interrupted. */
  readonly isInterrupted: boolean;
  /** Whether the control plane, kube-proxy and `selectedNodes` all have one version. */
  readonly isUniform: boolean;
  /** The Nodes that this run upgrades. */
  readonly selectedNodes: readonly NodeSummary[];
  /** The Nodes that keep their version, because `--limit` or the inventory leaves them out. */
  readonly otherNodes: readonly NodeSummary[];
}

function listSelectedHosts({ hosts, skippedHosts }: StageContext<ClusterVars>): readonly ClusterHost[] {
  const skipped = new Set(skippedHosts);
  return hosts.filter((host) => (isControlPlane(host) || isWorker(host)) && !skipped.has(host.name));
}

function toProgress(running: ClusterVersions, hosts: readonly ClusterHost[]): Progress {
  const { api, components, nodes, kubeProxy, unfinished } = running;
  const selected = new Set(hosts.map(({ name }) => name));
  const selectedNodes = nodes.filter(({ name }) => selected.has(name));
  const otherNodes = nodes.filter(({ name }) => !selected.has(name));
  const known = (all: readonly (string | undefined)[]): string[] => all.flatMap((version) => version || []);
  const controlPlane = known([api, configuredVersion(running), unfinished, ...components.map((pod) => pod.version)]);
  const all = known([...controlPlane, kubeProxy, ...selectedNodes.map((node) => node.version)]);
  const isUniform = new Set(all).size === 1;
  return { controlPlane, isInterrupted: unfinished !== undefined, isUniform, selectedNodes, otherNodes };
}

const markerProbe: Probe<string> = {
  script: sh`[ ! -f ${upgradeMarker} ] || cat ${upgradeMarker}`,
  parse: (out) => out.toString('utf8').trim(),
};

/** The run itself reports hosts that fail. */
const tryRead = <State>(
  context: StageContext<ClusterVars>,
  { name }: ClusterHost,
  probe: Probe<State>,
): Promise<State | undefined> => context.read(name, probe).catch(() => undefined);

/** Asks the first API server that responds. If an interrupted upgrade has left none, its marker tells the version. */
async function readProgress(context: StageContext<ClusterVars>): Promise<Progress> {
  const controlPlanes = context.hosts.filter(isControlPlane);
  for (const host of controlPlanes) {
    const running = await tryRead(context, host, clusterVersionsProbe(getApiServer(host)));
    if (running !== undefined) return toProgress(running, listSelectedHosts(context));
  }
  const markers = await Promise.all(controlPlanes.map((host) => tryRead(context, host, markerProbe)));
  const controlPlane = markers.flatMap((marker) => marker || []);
  return { controlPlane, isInterrupted: true, isUniform: false, selectedNodes: [], otherNodes: [] };
}

const listEntries = ({ upgradePath = [] }: ClusterVars) => upgradePath.map(toVersions);

const findEntry = (vars: ClusterVars, version: string) =>
  listEntries(vars).find(({ kubernetes }) => minorVersion(kubernetes) === minorVersion(version));

const toStage = (vars: ClusterVars, kubernetes: string): Stage => ({
  name: kubernetes,
  vars: { versions: { ...findEntry(vars, kubernetes), kubernetes } },
});

/** @throws BadInput if neither the vars nor the catalogue have a release of that minor version */
function selectRelease(vars: ClusterVars, minor: string): string {
  const release = findEntry(vars, minor)?.kubernetes ?? knownMinor(minor)?.set.kubernetes;
  if (release !== undefined) return release;
  throw badInput(`the upgrade must pass through Kubernetes ${minor}, of which konverge knows no release`, {
    fix: `add a ${minor} release to upgradePath, with the versions of the other components`,
  });
}

/**
 * Each step checks only its own version. So this finds before the first step what would stop a later one, while the API
 * servers still remember which deprecated APIs were requested.
 */
async function checkFinalVersion(context: StageContext<ClusterVars>, current: string): Promise<readonly Diagnostic[]> {
  const checks = listSelectedHosts(context).map(async (host) => {
    const { etcd, kubeadm, versions } = host.vars;
    const version = versions.kubernetes;
    const state = await tryRead(context, host, hostUpgradeProbe(etcd.dataDir));
    const own = state === undefined ? [] : checkKubelet(state, { ...kubeadm, version });
    const named = own.map(({ message, fix }) => ({ message: `${host.name}: ${message}`, fix }));
    if (!isControlPlane(host)) return named;
    const api = getApiServer(host);
    // An interrupted upgrade can leave an API server down. One that is up must answer.
    if ((await tryRead(context, host, clusterVersionsProbe(api))) === undefined) return named;
    const requested = await context.read(host.name, deprecatedApisProbe(api));
    const stored = await context.read(host.name, storedConfigProbe(api));
    const running = { api: current, configuration: '' };
    return [
      ...named,
      ...checkRemovedApis(requested, running, version, host.vars.ignoreRemovedApis),
      ...checkStoredConfig(stored, version),
    ];
  });
  const problems = (await Promise.all(checks)).flat();
  return [...new Map(problems.map((problem) => [problem.message, problem])).values()];
}

async function findStages(context: StageContext<ClusterVars>): Promise<readonly Stage[]> {
  const vars = context.hosts.find(isControlPlane)?.vars;
  // A bundle contains one Kubernetes release.
  if (vars === undefined || getBundleUrl(vars) !== undefined) return [];
  const { controlPlane, isInterrupted, isUniform, selectedNodes, otherNodes } = await readProgress(context);
  const sorted = controlPlane.toSorted(compareVersions);
  const [oldest, newest] = [sorted[0], sorted.at(-1)];
  if (oldest === undefined || newest === undefined) return [];
  const target = vars.versions.kubernetes;
  const [from, current, to] = [parseVersion(oldest), parseVersion(newest), parseVersion(target)];
  if (to.major !== current.major || to.minor <= current.minor) return [];
  // Kubelets may lag behind on purpose. In an upgrade by one minor version, only one that would be too old adds a step.
  const hasOldKubelet = selectedNodes.some(({ version }) => isKubeletTooOld(version, target));
  const isBehind = !isUniform && (to.minor - from.minor > 1 || hasOldKubelet);
  const mustFinish = isInterrupted || context.interrupted === newest || isBehind;
  const between = Array.from({ length: to.minor - current.minor - 1 }, (_, i) =>
    selectRelease(vars, `${to.major}.${current.minor + 1 + i}`),
  );
  const releases = [...(mustFinish ? [newest] : []), ...between];
  if (between.length > 0)
    assertNoProblems([...checkOldKubelets(otherNodes, newest, target), ...(await checkFinalVersion(context, newest))]);
  // A version that an update of the project has changed must not move a cluster this far unnoticed.
  const isDeclared = between.every((release) => findEntry(vars, release) !== undefined);
  const what = `this upgrades the cluster by ${between.length + 1} minor versions, from Kubernetes ${newest} to ${target}, and cannot be undone`;
  const consent = isDeclared ? {} : { consent: { name: vars.cluster.name, what } };
  return releases.map((release) => ({ ...toStage(vars, release), ...consent }));
}

function describeVersions(vars: ClusterVars): string {
  const { versions, cluster, kubeadm } = vars;
  const stacked = { version: versions.kubernetes, etcd: { image: kubeadm.etcdImage } };
  return [
    `Kubernetes ${versions.kubernetes}`,
    `etcd ${cluster.etcd === 'external' ? versions.etcd : stackedEtcdVersion(stacked)}`,
    `containerd ${versions.containerd}`,
    ...(vars.network.plugin === 'calico' ? [`Calico ${versions.calico}`] : []),
  ].join(', ');
}

const controlPlaneVars = (hosts: readonly ClusterHost[]): readonly ClusterVars[] =>
  hosts
    .filter(isControlPlane)
    .slice(0, 1)
    .map(({ vars }) => vars);

/** Takes a cluster to `versions.kubernetes` through every minor version in between. */
export const upgradeStages: Stages<ClusterVars> = {
  find: findStages,
  canSkip: (host) => !isControlPlane(host) && !isEtcdMember(host),
  declared: (hosts) =>
    controlPlaneVars(hosts).flatMap((vars) =>
      listEntries(vars)
        .filter(({ kubernetes }) => compareVersions(kubernetes, vars.versions.kubernetes) < 0)
        .map(({ kubernetes }) => toStage(vars, kubernetes)),
    ),
  describe: (hosts) => controlPlaneVars(hosts).map(describeVersions).join(''),
};
