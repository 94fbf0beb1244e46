import { type Change, type Probe, type Resource, type Script, sh } from '../../lib/index.ts';
import { apiObjectsProbe, objectPath } from '../api/api-get.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { keepCopy } from '../kubeadm/drift.ts';
import { describeObject, isWorkload, type KubeObject, parseKubeObjects } from '../manifests/kube-object.ts';
import { buildTarget, type DnsSettings } from './object-target.ts';

export interface ObjectDrift {
  readonly rendered: KubeObject;
  /** Undefined if the object is missing. */
  readonly live: KubeObject | undefined;
  readonly changes: readonly Change[];
}

export const apiPathOf = ({ kind, metadata: { name, namespace } }: KubeObject): string =>
  objectPath({ kind, name, ...(namespace !== undefined && !kind.startsWith('Cluster') && { namespace }) });

/** Reads those of the objects that exist. */
export const liveObjectsProbe = (objects: readonly KubeObject[], api: ApiServer): Probe<readonly KubeObject[]> =>
  apiObjectsProbe('kubeadm-live-objects', api, objects.map(apiPathOf), parseKubeObjects);

/** The API server refuses an update of these fields. */
const needsRecreation = ({ rendered, changes }: ObjectDrift): boolean =>
  changes.some(({ path }) => (isWorkload(rendered) ? /^spec\.selector/ : /^roleRef|^spec\.clusterIP$/).test(path));

/** kube-proxy reads its ConfigMap only at its start, and a pod's token is bound to its ServiceAccount. */
const dependants: Readonly<Record<string, string>> = {
  'ConfigMap kube-system/kube-proxy': 'daemonset/kube-proxy',
  'ServiceAccount kube-system/kube-proxy': 'daemonset/kube-proxy',
  'ServiceAccount kube-system/coredns': 'deployment/coredns',
};

/** The spread of new CoreDNS pods is checked again: see dnsSpread. */
function restartIfPresent(workload: string): Script {
  const template = { metadata: { annotations: { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() } } };
  const patch = { metadata: { annotations: { 'konverge/dns-spread': null } }, spec: { template } };
  return sh`found=$(k -n kube-system get ${workload} --ignore-not-found -o name) || exit 1
[ -z "$found" ] || k -n kube-system patch ${workload} -p ${JSON.stringify(patch)} >/dev/null`;
}

/** A workload's resourceVersion also changes with its status. */
const revisionOf = (object: KubeObject | undefined): string =>
  JSON.stringify([
    object?.metadata['uid'],
    object?.metadata['labels'],
    object?.metadata['generation'] ?? object?.metadata['resourceVersion'],
  ]);

/** Replaces the revision of an object in which the drift was found, and keeps a copy of it. */
export function restoredObject(
  drift: ObjectDrift,
  settings: DnsSettings,
  api: ApiServer,
): Resource<readonly KubeObject[]> {
  const { rendered, live, changes } = drift;
  const id = describeObject(rendered);
  const dependant = dependants[id];
  const listed = [...changes, ...(dependant === undefined ? [] : [{ path: `restart ${dependant}` }])];
  const copy = keepCopy(`${rendered.kind}-${rendered.metadata.name}.json`, sh`k get --raw ${apiPathOf(rendered)}`);
  const verb = live === undefined ? ['create'] : ['replace', ...(needsRecreation(drift) ? ['--force'] : [])];
  return {
    kind: 'kubeadm-object',
    id,
    probe: liveObjectsProbe([rendered], api),
    diff: ([current]) => (revisionOf(current) === revisionOf(live) ? listed : []),
    async apply(host, [current]) {
      // The script continues if the connection is lost, because the next run would not see a missing restart.
      const script = sh`trap '' HUP PIPE
${defineKubectl(api)}
object=$(cat)
${live === undefined ? sh`` : copy}
printf %s "$object" | k ${verb} --validate=false --field-manager=kubeadm -f - >/dev/null || exit 1
${dependant === undefined ? sh`` : restartIfPresent(dependant)}`;
      const stdin = JSON.stringify(buildTarget(rendered, current, settings));
      await host.run(script, { stdin, what: `restore ${id}` });
    },
  };
}
