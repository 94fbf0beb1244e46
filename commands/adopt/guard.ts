// Refuses an adoption before its first change.

import { resolveMirror } from '../../cluster/core/mirrors.ts';
import {
  type ClusterHost,
  getApiServer,
  isClusterHost,
  isControlPlane,
  isEtcdMember,
  isNode,
  isWorker,
  usesExternalEtcd,
} from '../../cluster/core/topology.ts';
import { listEndpointHosts, sharesApiPort } from '../../cluster/features/endpoint/modes.ts';
import { getEndpoint } from '../../cluster/features/endpoint/schema.ts';
import { clusterGuard, needsAdoptionProbe } from '../../cluster/features/guard.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { checkAdmission } from '../../kube/api/admission.ts';
import { fileExistsProbe } from '../../kube/api/record.ts';
import { checkDrainAdmission, findDrainObstacles } from '../../kube/drain/obstacles.ts';
import { adminConf, adoptMarker } from '../../kube/paths.ts';
import {
  type Diagnostic,
  type Guard,
  type GuardContext,
  type GuardProblem,
  type Probe,
  refused,
} from '../../lib/index.ts';
import { abbreviateNames, problemIf } from '../../lib/internal.ts';
import { compareWithProject } from './compare/index.ts';
import { listRuntimeChanges } from './convert/runtime.ts';
import { listObstacles } from './findings.ts';
import { type ApiState, clusterObjectsProbe, findInternalIp } from './read/api.ts';
import { listExternalEtcd, runsApiServer, type SurveyedHost, toSubnetVar } from './read/cluster.ts';
import { createHostReader, type Inspection, type ReadHost } from './read/index.ts';
import { type Survey, surveyProbe } from './read/survey.ts';

/** Returns the vars in the form in which the readers report them. */
function toComparable({ vars }: ClusterHost): object {
  const { cluster } = vars;
  return {
    ...vars,
    mirror: resolveMirror(vars),
    cluster: {
      ...cluster,
      podSubnet: toSubnetVar(cluster.podSubnet),
      serviceSubnet: toSubnetVar(cluster.serviceSubnet),
      certSANs: [...listEndpointHosts(cluster), ...cluster.certSANs],
    },
  };
}

const rediscover = 'correct hosts.ts; `npx konverge init --from` writes what the cluster has';

/** Compares a host's name, address and groups with the cluster. */
function checkMembership(
  host: ClusterHost,
  survey: Survey,
  api: ApiState,
  members: readonly string[],
): readonly Diagnostic[] {
  const node = api.nodes.find(({ metadata }) => metadata.name === host.name);
  const { cluster } = host.vars;
  const { mode, host: name, port } = getEndpoint(cluster);
  const [storedName, storedPort = cluster.apiPort] = api.stored.controlPlaneEndpoint.split(':');
  const isKept = name === storedName && port === Number(storedPort);
  return [
    ...problemIf(isNode(host) && (node === undefined || findInternalIp(node) !== host.address), {
      message: `the cluster has no Node ${host.name} with the address ${host.address}`,
      fix: `${rediscover}, and new hosts can be added after the adoption`,
    }),
    ...problemIf(
      isControlPlane(host) !== runsApiServer({ survey }) ||
        (node !== undefined && !isControlPlane(host) && !isWorker(host)) ||
        (usesExternalEtcd(host) && isEtcdMember(host) !== members.includes(host.address)),
      { message: 'the groups of the host differ from its roles in the cluster', fix: rediscover },
    ),
    ...problemIf(mode === 'virtual-ip' || (!isKept && mode === 'node-local' && sharesApiPort(cluster)), {
      message: 'adopt needs your own load balancer, or node-local haproxy on another port than the API servers',
      fix: 'set cluster.endpoint as `npx konverge init --from` writes it; site can change the mode later',
    }),
  ];
}

/** Finds what would stop the drain of a node whose runtime gets another version. The only Node is not drained. */
async function checkDrain(
  { api, read }: Inspection,
  host: ClusterHost & SurveyedHost,
  via: ClusterHost,
): Promise<readonly Diagnostic[]> {
  if (!isNode(host) || api.nodes.length < 2 || listRuntimeChanges({ host, survey: host.survey }).length === 0)
    return [];
  const server = getApiServer(via);
  const context = readThrough(read, via);
  const { problems, pods } = await findDrainObstacles(context.read, host.name, server, host.vars.drain);
  const drain = { node: host.name, api: server, pods };
  return [...problems, ...(await checkDrainAdmission(context, drain, host.vars.drain))];
}

/** The conversion of a control-plane node replaces its static pods, and so their mirror pods. */
async function checkMirrorPods(
  { read }: Inspection,
  host: ClusterHost,
  via: ClusterHost,
): Promise<readonly Diagnostic[]> {
  if (!isControlPlane(host)) return [];
  return checkAdmission(readThrough(read, via), {
    api: getApiServer(via),
    workloads: [{ kind: 'Pod', namespace: 'kube-system', name: `kube-apiserver-${host.name}` }],
    ignoreAdmissionErrors: host.vars.drain.ignoreAdmissionErrors,
  });
}

/** A guard has no notes. */
const readThrough = (read: ReadHost, via: ClusterHost) => ({
  read: <State>(probe: Probe<State>): Promise<State> => read(via.name, probe),
  note: () => {},
});

async function checkAdoption(
  { hosts, read: tryRead }: GuardContext<ClusterVars>,
  accepted: readonly string[],
): Promise<readonly GuardProblem[]> {
  const read: ReadHost = async (host, probe) => {
    const state = await tryRead(host, probe);
    if (state !== undefined) return state;
    throw refused(`adopt cannot read ${host} as a host of this cluster`, {
      fix: `\`npx konverge facts --limit ${host}\` shows whether it is reachable; if it is lost, delete its Node and take it out of hosts.ts`,
    });
  };
  const surveyed = await Promise.all(
    hosts.map(async (host) => ({ ...host, survey: await read(host.name, surveyProbe) })),
  );
  const controlPlanes = surveyed.filter(runsApiServer);
  const isConverting = ({ survey }: SurveyedHost): boolean => survey.files.get(adoptMarker) === 'converting\n';
  const first = controlPlanes.find((host) => !isConverting(host));
  // The only API server may be down until its interrupted conversion is finished. All other hosts are done by then.
  if (first === undefined && controlPlanes.length > 0) return [];
  const api = first && (await read(first.name, clusterObjectsProbe));
  if (first === undefined || api === undefined)
    throw refused('no host is a control-plane node of kubeadm or Kubespray', {
      fix: 'konverge adopts only such clusters',
    });
  const members = listExternalEtcd(first.survey);
  const missing = [
    ...api.nodes.map(({ metadata }) => metadata.name).filter((name) => !hosts.some((host) => host.name === name)),
    ...members.filter((address) => !hosts.some((host) => host.address === address)),
  ];
  if (missing.length > 0)
    return [{ host: first.name, message: `the inventory lacks ${abbreviateNames(missing)}`, fix: rediscover }];
  const inspection = { api, hosts: surveyed, read, podSubnet: first.vars.cluster.podSubnet };
  const readHost = createHostReader(inspection);
  async function checkHost(host: ClusterHost & SurveyedHost, via: ClusterHost): Promise<readonly Diagnostic[]> {
    const found = await readHost(host);
    const differences = await compareWithProject(inspection, host, found);
    return [
      ...listObstacles([...found, ...differences], toComparable(host), accepted),
      ...(await checkDrain(inspection, host, via)),
      ...(await checkMirrorPods(inspection, host, via)),
    ];
  }
  const problems = surveyed.map(async (host) => {
    const isUnchanged = (await read(host.name, needsAdoptionProbe(host))) && !isConverting(host);
    const found = isUnchanged ? await checkHost(host, first) : [];
    return [...checkMembership(host, host.survey, api, members), ...found].map(({ message, fix }) => ({
      host: host.name,
      message,
      fix,
    }));
  });
  return (await Promise.all(problems)).flat();
}

/** Once every host is konverge's, this is the guard of `site`. */
export const adoptionGuard = (accepted: readonly string[]): Guard<ClusterVars> => ({
  ...clusterGuard,
  async check(context) {
    const hosts = context.hosts.filter(isClusterHost);
    const pending = await Promise.all(hosts.map((host) => context.read(host.name, needsAdoptionProbe(host))));
    if (pending.includes(true)) return checkAdoption({ ...context, hosts }, accepted);
    const [first] = hosts.filter(isControlPlane);
    if (first === undefined || (await context.read(first.name, fileExistsProbe(adminConf))) !== false)
      return clusterGuard.check(context);
    return [
      { host: first.name, message: 'the host has no cluster to adopt', fix: 'run npx konverge site to build one' },
    ];
  },
});
