import type { Change } from '../../lib/resources/contract.ts';
import { compareObjects, type FieldDifference } from '../manifests/kube-compare.ts';
import { describeObject, type KubeObject, objectKey, subtractObjects } from '../manifests/kube-object.ts';
import { toChange } from '../manifests/manifest.ts';
import { normalizeObject } from '../manifests/manifest-apply.ts';
import { type DesiredRelease, hasChart, isManaged, isUpgradedByHand, skipsCrds, valueChanges } from './desired.ts';
import type { Drift } from './drift.ts';
import { isKept } from './objects.ts';
import type { LoadedRevision } from './probe.ts';
import type { Sensitive } from './sensitive.ts';
import type { Revision } from './storage.ts';

/** Limits the fields that are listed for one object, and the values for one release. */
const maxListed = 20;

/** Lists why a revision must be upgraded. It names values without showing them, because any may end up in a Secret. */
export function upgradeReasons(revision: LoadedRevision, desired: DesiredRelease): readonly Change[] {
  const { chart, skipCrds } = desired;
  const values = valueChanges(revision, desired.values);
  const valuesChange = {
    path: `change values ${values.slice(0, maxListed).join(', ')}${values.length > maxListed ? ', …' : ''}`,
  };
  const inValues = values.length === 0 ? [] : [valuesChange];
  const from = revision.release.chart;
  if (!isManaged(revision)) return [{ path: `adopt revision ${revision.number} (${from})` }, ...inValues];
  const to = from === chart.title ? `${chart.title} (another archive)` : chart.title;
  return [
    ...(hasChart(revision, chart) ? [] : [{ path: 'chart', from, to }]),
    ...inValues,
    ...(skipsCrds(revision) === skipCrds ? [] : [{ path: 'skipCrds', from: String(!skipCrds), to: String(skipCrds) }]),
    ...(isUpgradedByHand(revision)
      ? [{ path: `replace revision ${revision.number}, which konverge did not make` }]
      : []),
  ];
}

/** Such a change stands for a release whose cluster cannot be read. */
export const isUncertain = ({ dependsOn }: Change): boolean => dependsOn !== undefined;

export const recoveryChange = ({ number, status }: Revision): Change => ({
  path: `recover from revision ${number} (${status})`,
});

export function fieldChanges(
  object: KubeObject,
  differences: readonly FieldDifference[],
  sensitive: Sensitive,
): readonly Change[] {
  const title = describeObject(object);
  const rest = differences.length - maxListed;
  const listed = differences.slice(0, maxListed).map((difference) => {
    const { from, to } = difference;
    const change = toChange(
      title,
      { ...difference, to: to ?? '' },
      object.kind === 'Secret' || sensitive.isIn([from, to]),
    );
    return {
      ...change,
      path: sensitive.mask(change.path),
      ...(to === undefined && 'to' in change ? { to: undefined } : {}),
    };
  });
  return [...listed, ...(rest > 0 ? [{ path: `update ${rest} more fields of ${title}` }] : [])];
}

export const driftChanges = (drift: readonly Drift[], sensitive: Sensitive): readonly Change[] =>
  drift.flatMap(({ desired, live, differences }) =>
    live === undefined ? [{ path: `restore ${describeObject(desired)}` }] : fieldChanges(live, differences, sensitive),
  );

/** Lists the fields that change between two manifests, and the objects that the second lacks. */
export function manifestChanges(
  before: readonly KubeObject[],
  after: readonly KubeObject[],
  namespace: string,
  sensitive: Sensitive,
): readonly Change[] {
  const previous = new Map(before.map((object) => [objectKey(object, namespace), object]));
  const updates = after.flatMap((object) => {
    const old = previous.get(objectKey(object, namespace));
    if (old === undefined) return [];
    return fieldChanges(object, compareBothWays(normalizeObject(old), normalizeObject(object)), sensitive);
  });
  return [
    ...updates,
    ...subtractObjects(before, after, namespace).map((object) => removalChange(object, isKept(object))),
  ];
}

export const removalChange = (object: KubeObject, isLeft: boolean): Change => ({
  path: `${isLeft ? 'keep' : 'delete'} ${describeObject(object)}`,
});

function compareBothWays(before: KubeObject, after: KubeObject): readonly FieldDifference[] {
  const changed = compareObjects(after, before);
  const removed = compareObjects(before, after).filter(
    ({ path, from }) => from === undefined && !changed.some((other) => other.path === path),
  );
  return [...changed, ...removed.map((field) => ({ ...field, from: field.to, to: undefined }))];
}
