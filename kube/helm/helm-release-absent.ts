import type { Change, Resource } from '../../lib/resources/contract.ts';
import { removal } from '../../lib/resources/files/removal.ts';
import { sh } from '../../lib/script/sh.ts';
import { crdReference, type KubeObject } from '../manifests/kube-object.ts';
import { missingKubeconfig } from './api.ts';
import { isUncertain, removalChange } from './changes.ts';
import { isManaged, refuseForeign } from './desired.ts';
import { findOwnCrds, type Inspection, inspect } from './inspect.ts';
import { deleteOptionOf, isKept } from './objects.ts';
import {
  kubectl,
  type Operation,
  type ReleaseOptions,
  releaseDirectory,
  requireHelm,
  resolveRelease,
  startOperation,
  toList,
} from './operation.ts';
import { type HelmReleaseState, releaseProbe } from './probe.ts';
import { awaitIdle, installedObjects, uninstall } from './recover.ts';

export interface HelmReleaseAbsentOptions extends ReleaseOptions {
  /** Also deletes the chart's CRDs, and with them every object of their kinds. Default: false. */
  readonly deleteCrds?: boolean | undefined;
  /** Also deletes the PersistentVolumeClaims and PersistentVolumes that the chart renders. Default: false. */
  readonly deleteVolumes?: boolean | undefined;
  /** Also deletes the Namespaces that the chart renders, with everything in them. Default: false. */
  readonly deleteNamespaces?: boolean | undefined;
}

/**
 * Uninstalls a Helm release. Its CRDs, volumes and namespaces stay unless an option deletes them.
 * @throws BadInput for invalid options; Refused for somebody else's release; CommandFailed
 * @example
 * ```ts
 * await ensure(helmReleaseAbsent('shop', { kubeconfig: adminConf, namespace: 'shop' }));
 * ```
 */
export function helmReleaseAbsent(name: string, options: HelmReleaseAbsentOptions): Resource<HelmReleaseState> {
  const release = resolveRelease('helmReleaseAbsent', name, options);
  const diff = ({ problem, history }: HelmReleaseState): readonly Change[] => {
    if (problem === missingKubeconfig(release.kubeconfig)) return [];
    if (problem !== undefined) return [{ path: `uninstall (${problem})`, dependsOn: 'the cluster state' }];
    const last = history.at(-1);
    if (last === undefined || (last.status === 'uninstalled' && !history.some(isManaged))) return [];
    return [{ path: `uninstall revision ${last.number} (${last.status})` }];
  };
  return {
    kind: 'helmReleaseAbsent',
    id: `${release.namespace}/${name}`,
    probe: releaseProbe(release),
    refuse: ({ history }) => refuseForeign(release, history),
    diff,
    async explain(host, changes) {
      if (changes.some(isUncertain)) return [];
      const operation = startOperation(host, release);
      const objects = await listObjects(operation, await inspect(operation));
      return [
        ...changes,
        ...objects.map((object) => removalChange(object, isKept(object) && !isAsked(object, options))),
      ];
    },
    apply: (host) => remove(startOperation(host, release), options),
    manages: { [`Helm release ${release.namespace}/${name}`]: 'absent' },
  };
}

async function listObjects(operation: Operation, inspection: Inspection): Promise<readonly KubeObject[]> {
  const crds = inspection.last === undefined ? [] : await findOwnCrds(operation, inspection.last);
  return [...installedObjects(inspection, operation.namespace), ...crds.map(crdReference)];
}

function isAsked(object: KubeObject, options: HelmReleaseAbsentOptions): boolean {
  const option = deleteOptionOf(object);
  return option !== undefined && options[option] === true;
}

async function remove(operation: Operation, options: HelmReleaseAbsentOptions): Promise<void> {
  await requireHelm(operation);
  const inspection = await awaitIdle(operation);
  const asked = (await listObjects(operation, inspection)).filter((object) => isAsked(object, options));
  if (asked.length === 0) await uninstall(operation, inspection, []);
  else {
    // The history names these objects, so it stays until they are deleted.
    if (inspection.last?.status !== 'uninstalled') await uninstall(operation, inspection, ['--keep-history']);
    await kubectl(operation, ['delete', '--ignore-not-found', '--wait=false', '-f', '-'], toList(operation, asked));
    const selector = `owner=helm,name=${operation.name}`;
    await kubectl(operation, ['delete', 'secrets', '-n', operation.namespace, '-l', selector]);
  }
  const script = sh`${removal}
remove_tree ${releaseDirectory(operation)}`;
  await operation.host.run(script, { what: `remove the chart of ${operation.name}` });
}
