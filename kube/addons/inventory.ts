// Keeps the record of an add-on in step with its objects, and deletes the objects that it no longer has.

import { isDeepStrictEqual } from 'node:util';
import { type Change, type Probe, type Resource, refused, scaledTimeout, sh, type Writer } from '../../lib/index.ts';
import { groupBy } from '../../lib/internal.ts';
import { uncachedKubectl } from '../api/kubectl.ts';
import {
  describeObject,
  identityOf,
  isBuiltIn,
  type KubeObject,
  keyWithoutNamespace,
  kubeList,
  objectKey,
  subtractObjects,
} from '../manifests/kube-object.ts';
import { manifestProbe } from '../manifests/manifest-probe.ts';
import { adminConf } from '../paths.ts';
import { type AddonRecord, type AddonRecords, writeRecord } from './record.ts';
import type { Addon, ProtectedData } from './types.ts';

const protectedKinds: ReadonlyMap<string, ProtectedData> = new Map([
  ['CustomResourceDefinition', 'crds'],
  ['PersistentVolume', 'volumes'],
  ['PersistentVolumeClaim', 'volumes'],
  ['Namespace', 'namespace'],
]);

/** Returns the kind of data that is lost with this object, if it is deleted only on request. */
export const protectedAs = ({ kind }: KubeObject): ProtectedData | undefined => protectedKinds.get(kind);

/** Returns the objects that no other add-on has as well. */
export const notShared = (objects: readonly KubeObject[], name: string, records: AddonRecords): readonly KubeObject[] =>
  subtractObjects(
    objects,
    [...records].flatMap(([other, record]) => (other === name ? [] : record.objects)),
  );

export const releaseOf = ({ source }: Addon): string | undefined =>
  source?.type === 'chart' ? source.release : undefined;

const describeInstallation = ({ release, namespace }: Pick<AddonRecord, 'release' | 'namespace'>): string =>
  release === undefined ? 'a manifest' : `the Helm release ${namespace}/${release}`;

/**
 * Adds the version and the objects of an add-on to its record. It comes before they are applied, so that a killed run
 * leaves nothing unrecorded.
 */
export function addonRecorded(
  addon: Addon,
  objects: readonly KubeObject[],
  probe: Probe<AddonRecords>,
): Resource<AddonRecords> {
  const { name, listed, namespace, preset } = addon;
  const fields = { listed, preset, namespace, release: releaseOf(addon) };
  const identities = objects.map(identityOf);
  const extend = (current: AddonRecord | undefined): AddonRecord => ({
    ...fields,
    objects: [...identities, ...subtractObjects(current?.objects ?? [], identities)],
  });
  return {
    kind: 'addon',
    id: name,
    probe,
    refuse(records) {
      const current = records.get(name);
      if (current === undefined || describeInstallation(current) === describeInstallation(fields)) return undefined;
      return refused(
        `add-on ${name} is installed as ${describeInstallation(current)}, and cannot become ${describeInstallation(fields)}`,
        { fix: 'restore the vars; or remove the add-on with `state: absent` first, and then install it again' },
      );
    },
    diff: (records) => recordChanges(records.get(name), extend(records.get(name))),
    apply: (host, records) => writeRecord(host, name, extend(records.get(name))),
  };
}

function recordChanges(current: AddonRecord | undefined, desired: AddonRecord): readonly Change[] {
  if (current === undefined) return [{ path: 'record the add-on', to: desired.preset?.version }];
  const [from, to] = [current.preset?.version, desired.preset?.version];
  if (from !== to) return [{ path: 'version', from, to }];
  const summarize = ({ preset, namespace, objects }: AddonRecord) => [
    preset?.checksums,
    namespace,
    new Set(objects.map((object) => `${object.apiVersion} ${objectKey(object)}`)),
  ];
  return isDeepStrictEqual(summarize(current), summarize(desired)) ? [] : [{ path: 'update the list of its objects' }];
}

/** Returns those of `objects` that `others` has in any namespace. */
function listMoved(objects: readonly KubeObject[], others: readonly KubeObject[]): readonly KubeObject[] {
  const keys = new Set(others.map(keyWithoutNamespace));
  return objects.filter((object) => keys.has(keyWithoutNamespace(object)));
}

/**
 * The API server ignores the namespace of a cluster-scoped object, so it is the same object after its namespace changed.
 * @throws Refused if the cluster cannot be read
 */
async function selectClusterScoped(host: Writer, objects: readonly KubeObject[]): Promise<readonly KubeObject[]> {
  if (objects.length === 0) return [];
  const probe = manifestProbe(adminConf, objects);
  const { stdout } = await host.run(probe.script, { what: 'read the objects that moved', secret: true });
  const { problem, objects: live } = probe.parse(stdout);
  if (problem !== undefined)
    throw refused(`cannot read the cluster: ${problem}`, { fix: 'run again when it responds' });
  return listMoved(
    objects,
    live.filter(({ metadata }) => metadata.namespace === undefined),
  );
}

/** The webhooks of MetalLB and ingress-nginx reject an object that overlaps another, such as itself under its old name. */
const exclusiveKinds: ReadonlySet<string> = new Set(['IPAddressPool', 'BGPPeer', 'Community', 'Ingress']);

/**
 * Returns the resources that delete the recorded objects that are not in `objects`, before and after these are applied.
 * CRDs, volumes and namespaces only leave the record.
 */
export function addonPruned(
  addon: Addon,
  objects: readonly KubeObject[],
  probe: Probe<AddonRecords>,
): { readonly before: Resource<AddonRecords> | undefined; readonly after: Resource<AddonRecords> } {
  const early = new Set(objects.map(({ kind }) => kind).filter((kind) => exclusiveKinds.has(kind)));
  const before = pruned(addon, objects, probe, ({ kind }) => early.has(kind));
  return {
    before: early.size === 0 ? undefined : { ...before, id: `${addon.name} before the apply` },
    after: pruned(addon, objects, probe, ({ kind }) => !early.has(kind)),
  };
}

function pruned(
  { name, timeout }: Addon,
  objects: readonly KubeObject[],
  probe: Probe<AddonRecords>,
  isSelected: (object: KubeObject) => boolean,
): Resource<AddonRecords> {
  const listRecorded = (records: AddonRecords) => records.get(name)?.objects ?? [];
  const listStale = (records: AddonRecords) => subtractObjects(listRecorded(records), objects).filter(isSelected);
  const listDeletable = (records: AddonRecords) =>
    notShared(listStale(records), name, records).filter((object) => protectedAs(object) === undefined);
  return {
    kind: 'prune',
    id: name,
    probe,
    diff(records) {
      const deletable = listDeletable(records);
      const uncertain = listMoved(deletable, objects).filter((object) => !isBuiltIn(object));
      return [
        ...describeDeletions(subtractObjects(listStale(records), uncertain), subtractObjects(deletable, uncertain)),
        ...uncertain.map((object) => ({ path: `delete ${describeObject(object)}, unless it is cluster-scoped` })),
      ];
    },
    async apply(host, records) {
      const deletable = listDeletable(records);
      const kept = await selectClusterScoped(host, listMoved(deletable, objects));
      await deleteObjects(host, subtractObjects(deletable, kept), timeout);
      await writeRecord(host, name, {
        ...records.get(name),
        objects: subtractObjects(listRecorded(records), listStale(records)),
      });
    },
  };
}

export const describeDeletions = (all: readonly KubeObject[], deleted: readonly KubeObject[]): readonly Change[] => [
  ...deleted.map((object) => ({ path: `delete ${describeObject(object)}` })),
  ...subtractObjects(all, deleted).map((object) => ({ path: `keep ${describeObject(object)}, and stop managing it` })),
];

/**
 * Deletes objects and waits until they are gone. Custom resources go first, because their finalizers need the
 * controller, and what is protected goes last. An unknown kind fails a whole kubectl call, so each gets its own.
 */
export async function deleteObjects(host: Writer, objects: readonly KubeObject[], timeout: number): Promise<void> {
  const custom = objects.filter((object) => !isBuiltIn(object));
  const builtIn = objects.filter(isBuiltIn);
  const batches = [
    ...groupBy(custom, ({ apiVersion, kind }) => `${apiVersion} ${kind}`).values(),
    builtIn.filter((object) => protectedAs(object) === undefined),
    builtIn.filter((object) => protectedAs(object) !== undefined),
  ];
  const script = sh`errors=$(${uncachedKubectl()} delete --ignore-not-found --timeout ${scaledTimeout(timeout)}s -f - 2>&1 >/dev/null) && exit 0
! printf '%s\n' "$errors" | grep -v -e 'no matches for kind' -e '^ensure CRDs are installed first' -e '^Warning: ' >&2`;
  for (const items of batches) {
    const [first] = items;
    if (first === undefined) continue;
    await host.run(script, {
      stdin: JSON.stringify(kubeList(items)),
      what: `kubectl delete ${items.length === 1 ? describeObject(first) : `${items.length} objects`}`,
      timeout: timeout + 60,
    });
  }
}
