import { refused } from '../../lib/core/errors.ts';
import type { Change } from '../../lib/resources/contract.ts';
import { compareObjects } from '../manifests/kube-compare.ts';
import { describeObject, type KubeObject, subtractObjects } from '../manifests/kube-object.ts';
import { normalizeObject } from '../manifests/manifest-apply.ts';
import { driftChanges, fieldChanges, manifestChanges, recoveryChange, upgradeReasons } from './changes.ts';
import { type DesiredRelease, matches } from './desired.ts';
import { type Drift, isOwnedBy } from './drift.ts';
import { compareRevision, inspect, readObjects, selectOwnCrds } from './inspect.ts';
import { findLookedUp, isEdited } from './lookup.ts';
import { findHelmProblem, type Operation } from './operation.ts';
import type { LoadedRevision } from './probe.ts';
import { render } from './render.ts';
import { needsChart } from './repair.ts';

/** Lists the objects and fields that `deploy` would change. Returns [] if there is nothing to add to the diff. */
export async function explainRelease(operation: Operation, desired: DesiredRelease): Promise<readonly Change[]> {
  const { last, good } = await inspect(operation);
  const recovery =
    last === undefined || ['deployed', 'uninstalled'].includes(last.status) ? [] : [recoveryChange(last)];
  if (good === undefined) {
    const objects = await objectChanges(operation, desired, undefined);
    return [...recovery, { path: 'install', to: desired.chart.title }, ...objects];
  }
  operation.sensitive.addValues(good.release.values, desired.values.secretPaths);
  const { drift } = await compareRevision(operation, good);
  // Without a record, the differences that the API server itself causes are not known.
  const known = good.record === undefined ? drift.filter(({ isMissing }) => isMissing) : drift;
  const upgrade = matches(good, desired) && !needsChart(drift) ? [] : await objectChanges(operation, desired, good);
  return [
    ...recovery,
    ...upgradeReasons(good, desired),
    ...upgrade,
    ...(recovery.length === 0 ? await repairChanges(operation, desired, known) : []),
  ];
}

async function repairChanges(
  operation: Operation,
  desired: DesiredRelease,
  drift: readonly Drift[],
): Promise<readonly Change[]> {
  const canRender = drift.some(isEdited) && (await findHelmProblem(operation)) === undefined;
  const rendered = canRender ? await render(operation, desired, { isUpgrade: true, keep: false }) : undefined;
  const kept = rendered === undefined || 'error' in rendered ? [] : findLookedUp(drift, rendered, operation.namespace);
  const keptFields = new Set(kept.flatMap(({ differences }) => differences));
  const reverted = drift.map((found) => ({
    ...found,
    differences: found.differences.filter((field) => !keptFields.has(field)),
  }));
  return [
    ...kept.flatMap(({ desired: object, live = object, differences }) =>
      differences.map(({ path }) => ({ path: `keep the new value of ${describeObject(live)} ${path}` })),
    ),
    ...driftChanges(reverted, operation.sensitive),
  ];
}

async function objectChanges(
  operation: Operation,
  desired: DesiredRelease,
  deployed: LoadedRevision | undefined,
): Promise<readonly Change[]> {
  const problem = await findHelmProblem(operation);
  if (problem !== undefined) return [{ path: `apply the chart's objects (${problem})`, dependsOn: 'the role helm' }];
  const rendered = await render(operation, desired, { isUpgrade: deployed !== undefined, keep: false });
  if ('error' in rendered) {
    const { error, dependsOn } = rendered;
    if (dependsOn === undefined) throw error;
    const reason = error.details.said?.split('\n').find((line) => /error|curl/i.test(line)) ?? 'no output';
    return [{ path: `apply the chart's objects (${error.message}: ${reason})`, dependsOn }];
  }
  const { namespace, sensitive } = operation;
  const before = deployed?.release.objects ?? [];
  const ownCrds = await selectOwnCrds(operation, rendered.crds, deployed);
  return [
    ...(await liveChanges(operation, ownCrds, false)),
    ...subtractObjects(rendered.crds, ownCrds, namespace).map((object) => ({
      path: `keep ${describeObject(object)}, which this release did not create`,
    })),
    ...(await liveChanges(operation, subtractObjects(rendered.objects, before, namespace), true)),
    ...manifestChanges(before, rendered.objects, namespace, sensitive),
  ];
}

/** Compares objects that no revision has with the cluster. @throws Refused if the release needs one that it does not own */
async function liveChanges(
  operation: Operation,
  objects: readonly KubeObject[],
  needsOwnership: boolean,
): Promise<readonly Change[]> {
  const existing = await readObjects(operation, objects);
  operation.sensitive.addObjects(existing);
  return objects.flatMap((object, i) => {
    const live = existing[i];
    if (live === undefined) return [{ path: `create ${describeObject(object)}` }];
    const isForeign = needsOwnership && !isOwnedBy(operation, live);
    if (isForeign && !operation.adopt) {
      throw refused(`${describeObject(live)} exists and does not belong to the release ${operation.name}`, {
        fix: 'to take it over, set adopt: true',
      });
    }
    const desired = normalizeObject({
      ...object,
      metadata: { ...object.metadata, namespace: live.metadata.namespace },
    });
    const fields = fieldChanges(object, compareObjects(desired, live), operation.sensitive);
    return isForeign ? [{ path: `adopt ${describeObject(live)}` }, ...fields] : fields;
  });
}
