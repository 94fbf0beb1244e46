import { formatCount } from '../../lib/core/count.ts';
import { badInput } from '../../lib/core/errors.ts';
import { checkHostData } from '../../lib/core/host-data.ts';
import { revealAll } from '../../lib/core/objects.ts';
import type { Change, Resource } from '../../lib/resources/contract.ts';
import { compareObjects, type FieldDifference } from './kube-compare.ts';
import { apiGroup, describeObject, isSameObject, type KubeObject, parseKubeObjects } from './kube-object.ts';
import { applyObjects, digestAnnotation, findConflictingManagers, prepareForApply } from './manifest-apply.ts';
import { type ManifestState, manifestProbe } from './manifest-probe.ts';

export interface ManifestOptions {
  /** A path on the host, such as /etc/kubernetes/admin.conf. */
  readonly kubeconfig: string;
  /** Multi-document YAML, or a list of objects. */
  readonly documents: string | readonly unknown[];
  /** Set to false to only create objects and leave existing ones unchanged. Default: true. */
  readonly owned?: boolean;
}

/**
 * Applies Kubernetes objects with server-side apply. Fields that the manifest does not set are left to their managers.
 * Manual changes to a managed field are reverted, and fields and list items that were removed from the manifest since
 * the last run are removed from the object. Objects are never deleted.
 * @throws BadInput for an invalid object; CommandFailed with the API server's error
 * @example
 * ```ts
 * const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } };
 * await ensure(manifest('shop', { kubeconfig: adminConf, documents: [namespace] }));
 * ```
 */
export function manifest(
  id: string,
  { kubeconfig, documents, owned = true }: ManifestOptions,
): Resource<ManifestState> {
  const parsed = parseKubeObjects(documents).map(revealSecretData);
  checkHostData(`manifest ${id}`, JSON.stringify(parsed), maskFix);
  const objects = parsed.map(prepareForApply);
  if (objects.length === 0)
    throw badInput(`manifest ${id} contains no objects`, { fix: 'check the source of its documents' });
  // Objects with the same title are distinct if their API groups differ.
  const keys = objects.map((object) => `${apiGroup(object)} ${describeObject(object)}`);
  const duplicate = objects.find((_, i) => keys.indexOf(keys[i] ?? '') !== i);
  if (duplicate !== undefined)
    throw badInput(`manifest ${id} contains ${describeObject(duplicate)} twice`, { fix: 'remove one of them' });
  const pending = (state: ManifestState): readonly KubeObject[] =>
    objects.filter((object) => objectChanges(object, state, owned).length > 0);
  return {
    kind: 'manifest',
    id,
    probe: manifestProbe(kubeconfig, objects),
    diff: (state) =>
      state.problem === undefined
        ? objects.flatMap((object) => objectChanges(object, state, owned))
        : [
            {
              path: `apply ${formatCount(objects.length, 'object')} (${state.problem})`,
              dependsOn: 'the cluster state',
            },
          ],
    async explain(host, changes) {
      // Only a field that differs can conflict, and its change starts with the object's title.
      const differing = objects.filter((object) =>
        changes.some(({ path }) => path.startsWith(`${describeObject(object)} `)),
      );
      const managers = differing.length === 0 ? [] : await findConflictingManagers(host, kubeconfig, differing);
      return [...changes, ...managers.map((name) => ({ path: `take over fields from the manager ${name}` }))];
    },
    apply: (host, state) =>
      applyObjects(host, id, kubeconfig, state.problem === undefined ? pending(state) : objects, state.objects),
  };
}

const maskFix = 'pass a Secret, or secretText`…`, as a value in the stringData of an object of kind Secret';

/** Only the data of a Secret object is kept out of diffs, so no other field may hold a secret. */
function revealSecretData(object: KubeObject): KubeObject {
  const fields = object.kind === 'Secret' ? ['data', 'stringData'].filter((field) => field in object) : [];
  return { ...object, ...Object.fromEntries(fields.map((field) => [field, revealAll(object[field])])) };
}

/** Limits the differences that are reported per object. */
const maxDifferences = 5;

function objectChanges(desired: KubeObject, state: ManifestState, owned: boolean): readonly Change[] {
  const title = describeObject(desired);
  const live = state.objects.find((object) => isSameObject(desired, object));
  if (live === undefined) return [{ path: `create ${title}` }];
  if (!owned) return [];
  const differences = compareObjects(desired, live);
  const fieldDifferences = differences.filter(({ path }) => path !== `metadata.annotations.${digestAnnotation}`);
  if (differences.length > 0 && fieldDifferences.length === 0) return [{ path: `update ${title} (manifest changed)` }];
  const rest = fieldDifferences.length - maxDifferences;
  return [
    ...fieldDifferences
      .slice(0, maxDifferences)
      .map((difference) => toChange(title, difference, desired.kind === 'Secret')),
    ...(rest > 0 ? [{ path: `update ${rest} more fields of ${title}` }] : []),
  ];
}

export function toChange(title: string, { path, from, to }: FieldDifference, isSecret: boolean): Change {
  const label = `${title} ${path}`;
  if (isSecret) return { path: `${label} differs` };
  const base = { path: label, ...(from === undefined ? {} : { from: formatValue(from) }), to: formatValue(to) };
  const isText = typeof from === 'string' && typeof to === 'string' && `${from}${to}`.includes('\n');
  return isText ? { ...base, text: { before: from, after: to } } : base;
}

const maxValueLength = 80;

function formatValue(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return text.length > maxValueLength ? `${text.slice(0, maxValueLength)}…` : text;
}
