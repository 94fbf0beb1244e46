// Reads what the probe leaves out, because only a release that must change needs it.

import { crdReference, type KubeObject } from '../manifests/kube-object.ts';
import { bodyIfFound, describeFailure, listAt, type Responses, readApi, stringAt, unreadableCluster } from './api.ts';
import { isCreatedFrom, namesOwner } from './crd-owner.ts';
import { refuseForeign, skipsCrds } from './desired.ts';
import { findDrift, trackObjects } from './drift.ts';
import { discoveryPath, isKubeObject, objectPath } from './objects.ts';
import type { Operation } from './operation.ts';
import type { CurrentRevision, LoadedRevision } from './probe.ts';
import { decodeRelease, historyPath, parseHistory, type Revision, revisionPath, secretName } from './storage.ts';

export interface Inspection {
  readonly history: readonly Revision[];
  readonly last: LoadedRevision | undefined;
  /** The last revision that was deployed, unless the release was uninstalled since. */
  readonly good: LoadedRevision | undefined;
}

/** @throws CommandFailed if the cluster cannot be read; Refused for somebody else's release */
export async function inspect(operation: Operation): Promise<Inspection> {
  const path = historyPath(operation);
  const responses = await readApi(operation.host, operation.kubeconfig, [path]);
  const response = responses.get(path);
  if (response?.status !== 200) throw unreadableCluster(describeFailure(responses, path));
  const history = parseHistory(response.body);
  const refusal = refuseForeign(operation, history);
  if (refusal !== undefined) throw refusal;
  const load = (revision: Revision): LoadedRevision => {
    const name = secretName(operation, revision.number);
    const release = decodeRelease(
      listAt(response.body, 'items').find((item) => stringAt(item, 'metadata', 'name') === name),
    );
    operation.sensitive.addObjects(release.objects);
    operation.sensitive.addValues(release.values, revision.record?.secretValues ?? []);
    return { ...revision, release };
  };
  const last = history.at(-1);
  const good = last?.status.startsWith('uninstall')
    ? undefined
    : (history.findLast(({ status }) => status === 'deployed') ??
      history.findLast(({ status }) => status === 'superseded'));
  const loaded = last && load(last);
  return { history, last: loaded, good: good === last ? loaded : good && load(good) };
}

async function readPaths(
  { host, kubeconfig, namespace }: Operation,
  objects: readonly KubeObject[],
): Promise<{ readonly paths: readonly string[]; readonly responses: Responses }> {
  const discovery = await readApi(host, kubeconfig, objects.map(discoveryPath));
  const paths = objects.map((object) => objectPath(object, namespace, discovery));
  return { paths, responses: await readApi(host, kubeconfig, paths) };
}

/** Returns the live version of each object, or undefined if it does not exist. */
export async function readObjects(
  operation: Operation,
  objects: readonly KubeObject[],
): Promise<readonly (KubeObject | undefined)[]> {
  const { paths, responses } = await readPaths(operation, objects);
  return paths.map((path) => bodyIfFound(responses, path)).map((body) => (isKubeObject(body) ? body : undefined));
}

/** Returns the objects from crds/ that are missing or belong to the release. `revision` is its last deployed one. */
export async function selectOwnCrds(
  operation: Operation,
  objects: readonly KubeObject[],
  revision: LoadedRevision | undefined,
): Promise<readonly KubeObject[]> {
  const existing = await readObjects(operation, objects);
  const isOwn = (live: KubeObject): boolean =>
    namesOwner(operation, live) ??
    revision?.record?.crds.includes(live.metadata.name) ??
    isCreatedFrom(revision?.release.crds ?? [], live);
  return objects.filter((_, i) => existing[i] === undefined || isOwn(existing[i]));
}

/** Returns the names of the CRDs from crds/ that belong to a revision now. */
export async function findOwnCrds(operation: Operation, revision: LoadedRevision): Promise<readonly string[]> {
  const inChart = skipsCrds(revision) ? [] : revision.release.crds.map(({ metadata }) => metadata.name);
  const own = await selectOwnCrds(operation, (revision.record?.crds ?? inChart).map(crdReference), revision);
  return own.map(({ metadata }) => metadata.name);
}

export interface ComparedRevision extends CurrentRevision {
  readonly paths: readonly string[];
  readonly crds: readonly string[];
}

/** Compares a revision with the cluster, also if it has no record. */
export async function compareRevision(
  operation: Operation,
  revision: LoadedRevision,
  ownCrds?: readonly string[],
): Promise<ComparedRevision> {
  const crds = ownCrds ?? revision.record?.crds ?? (await findOwnCrds(operation, revision));
  const read = await readPaths(operation, [...revision.release.objects, ...crds.map(crdReference)]);
  const paths = [revisionPath(operation, revision.number), ...read.paths];
  const objects = trackObjects(operation, revision.release, { paths, crds }, read.responses);
  operation.sensitive.addObjects(objects.map(({ live }) => live));
  return { ...revision, paths, crds, objects, drift: findDrift(objects, revision.record?.accepted ?? []) };
}
