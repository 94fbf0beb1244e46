// Compares what a host has with what konverge would write, so that a setting which discovery does not know is shown.

import { z } from 'zod';
import { buildKubeadmVars } from '../../../cluster/features/kubeadm/index.ts';
import { type ClusterVars, clusterVars } from '../../../cluster/vars.ts';
import { memberMarker } from '../../../kube/etcd/external/paths.ts';
import { buildInitConfig } from '../../../kube/kubeadm/config.ts';
import { clusterShape } from '../../../kube/kubeadm/settings.ts';
import { hostSet } from '../../../lib/index.ts';
import { nestVars } from '../../init/place-vars.ts';
import { type Found, listSettings, type Obstacle, type Setting } from '../findings.ts';
import { readEtcdEnv } from '../kubespray.ts';
import { listExternalEtcd, runsApiServer, type SurveyedHost } from '../read/cluster.ts';
import type { Inspection } from '../read/index.ts';
import { compareAddons } from './addons.ts';
import { compareEtcdCertificate, compareKubeadmCertificates } from './certificates.ts';
import { toObstacle } from './describe.ts';
import { compareEtcd } from './etcd.ts';
import { type Difference, listDifferences, type Replacement } from './fields.ts';
import { isHarmless } from './harmless.ts';
import { compareKubelet } from './kubelet.ts';
import { comparePods, compareStoredConfig } from './pods.ts';
import { compareRuntime } from './runtime.ts';
import type { Subject } from './subject.ts';
import { compareChrony, compareRepositories, compareTools } from './system.ts';

function toSubject(inspection: Inspection, host: SurveyedHost, vars: ClusterVars): Subject {
  const controlPlanes = inspection.hosts.filter(runsApiServer);
  const addresses = controlPlanes.slice(0, 1).flatMap(({ survey }) => listExternalEtcd(survey));
  const members = hostSet(addresses.map((address) => ({ name: address, address, groups: ['etcd'], vars })));
  const settings = z.object(clusterShape).parse(buildKubeadmVars({ vars }, members));
  return { ...inspection, host, vars, settings, config: buildInitConfig({ settings, machine: host, controlPlanes }) };
}

/** Lists everything that the adoption, or the first `site`, `upgrade` or `renew` after it, replaces on a host. */
async function listReplacements(subject: Subject): Promise<readonly Replacement[]> {
  const { host, hosts, api } = subject;
  const isNode = api.nodes.some(({ metadata }) => metadata.name === host.name);
  // The marker is written just before the files of etcd are replaced.
  const hasForeignEtcd = readEtcdEnv(host.survey).size > 0 && !host.survey.files.has(memberMarker);
  const standsForCluster = hosts.find(runsApiServer)?.name === host.name;
  return [
    ...compareChrony(subject),
    ...(isNode
      ? [compareRuntime, compareKubelet, compareTools, compareRepositories].flatMap((list) => list(subject))
      : []),
    ...(hasForeignEtcd ? [...compareEtcd(subject), ...compareEtcdCertificate(subject)] : []),
    ...(runsApiServer(host) ? [...(await comparePods(subject)), ...compareKubeadmCertificates(subject)] : []),
    ...(standsForCluster ? [compareStoredConfig(subject), ...(await compareAddons(subject))] : []),
  ];
}

interface Comparison {
  /** The names of the replaced files and objects. */
  readonly names: readonly string[];
  /** The differences that are not harmless. */
  readonly differences: readonly Difference[];
}

async function compare(subject: Subject): Promise<Comparison> {
  const replacements = await listReplacements(subject);
  const differences = replacements.flatMap(listDifferences).filter((each) => !isHarmless(each, subject));
  return { names: replacements.map(({ name }) => name), differences };
}

/** Returns undefined for invalid vars, which the validation of the project reports. */
const toVars = (settings: readonly Setting[]): ClusterVars | undefined =>
  clusterVars.safeParse(nestVars(settings)).data;

/** A host that cannot be adopted at all is not compared, because its discovery is incomplete. */
const isComparable = (found: readonly Found[]): boolean =>
  !found.some((item) => item.kind === 'obstacle' && item.id === undefined);

function toObstacles(differences: readonly Difference[]): readonly Obstacle[] {
  const obstacles = differences.map(toObstacle);
  return [...new Map(obstacles.map((obstacle) => [obstacle.message, obstacle])).values()];
}

/** Lists what a host would lose or gain with the discovered vars. */
export async function compareWithDiscovery(
  inspection: Inspection,
  host: SurveyedHost,
  found: readonly Found[],
): Promise<readonly Obstacle[]> {
  const vars = isComparable(found) ? toVars(listSettings(found)) : undefined;
  return vars === undefined ? [] : toObstacles((await compare(toSubject(inspection, host, vars))).differences);
}

/** `listObstacles` refuses a change of a required setting, and these others are the operator's to choose. */
const isJudgedElsewhere = ({ isRequired, path: [section = ''] }: Setting): boolean =>
  isRequired || ['versions', 'mirror', 'cluster', 'chrony'].includes(section);

/**
 * Lists what a host would lose or gain with the project's vars. It omits what the operator has added to the vars, and
 * what is judged elsewhere: neither is a difference if the files are rendered from only those settings.
 */
export async function compareWithProject(
  inspection: Inspection,
  host: SurveyedHost & { readonly vars: ClusterVars },
  found: readonly Found[],
): Promise<readonly Obstacle[]> {
  if (!isComparable(found)) return [];
  const { differences } = await compare(toSubject(inspection, host, host.vars));
  const baseVars = differences.length === 0 ? undefined : toVars(listSettings(found).filter(isJudgedElsewhere));
  if (baseVars === undefined) return toObstacles(differences);
  const base = await compare(toSubject(inspection, host, baseVars));
  const isInBase = ({ replacement: { name }, key }: Difference): boolean =>
    !base.names.includes(name) ||
    base.differences.some((other) => other.replacement.name === name && other.key === key);
  return toObstacles(differences.filter(isInBase));
}
