// Compares the API objects that kubeadm created with those that it would create from the vars.

import { isDeepStrictEqual } from 'node:util';
import { type Context, lines, type Probe, sh } from '../../lib/index.ts';
import { getAtPath } from '../../lib/internal.ts';
import { type ApiServer, apiProbe } from '../api/kubectl.ts';
import { printNodes } from '../api/nodes.ts';
import { hostApiServer, isActingNode, listControlPlanes } from '../control-plane/nodes.ts';
import { parseFirstDocument } from '../control-plane/other-static-pods.ts';
import { discoveryBinding } from '../kubeadm/anonymous-discovery.ts';
import { buildInitConfig } from '../kubeadm/config.ts';
import { describeDrift, objectsSubject } from '../kubeadm/drift.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import {
  describeObject,
  isSameObject,
  isWorkload,
  type KubeObject,
  parseKubeObjects,
} from '../manifests/kube-object.ts';
import { type Drift, selectRepairs } from './decision.ts';
import { awaitsRepair } from './node-state.ts';
import { buildTarget, isDeclaredElsewhere, listObjectChanges, mayHaveAddedFields } from './object-target.ts';
import { renderedObjectsProbe } from './rendered-objects.ts';
import { liveObjectsProbe, type ObjectDrift, restoredObject } from './restored-object.ts';

/** Returns a probe for the function that applies the `coredns` vars to a Corefile. */
export type CorefileEditor = (api: ApiServer) => Probe<(corefile: string) => string>;

interface Objects {
  readonly rendered: readonly KubeObject[];
  readonly live: readonly KubeObject[];
}

/** Restores the objects that differ, or reports them. Only the acting node does so. */
export async function convergeObjects(context: Context, vars: ClusterSettings, editor: CorefileEditor): Promise<void> {
  if (!(await isActingNode(context, vars))) return;
  const api = hostApiServer(context.host, vars);
  const objects = await readObjects(context, vars, api);
  if (objects === undefined) return;
  await noteEditedCorefile(context, objects, editor(api));
  const found = await findDrift(context, objects, vars, api);
  if (found.some(isDiscoveryOff)) context.note(discoveryNote, { id: 'anonymous-discovery-off' });
  const drifts = found.filter((drift) => !isDiscoveryOff(drift));
  // kubeadm upgrades kube-proxy and CoreDNS together with the last control-plane node.
  const versions = drifts.length === 0 ? [] : await context.read(controlPlaneVersionsProbe(api));
  if (versions.some((version) => version !== vars.version))
    return noteSkipped(context, `not every control-plane node runs ${vars.version}; finish npx konverge upgrade`);
  const repairs = await selectRepairs(context, vars.repairDrift, [summarize(context, drifts)]);
  if (repairs.size === 0) return;
  // Pods need their permissions and configuration first. Restoring those can restart a workload, so it is read again.
  const others = drifts.filter(({ rendered }) => !isWorkload(rendered));
  const rendered = drifts.map((drift) => drift.rendered).filter(isWorkload);
  await context.ensure(others.map((drift) => restoredObject(drift, vars, api)));
  if (rendered.length === 0) return;
  const live = await context.read(liveObjectsProbe(rendered, api));
  const workloads = await findDrift(context, { rendered, live }, vars, api);
  await context.ensure(workloads.map((drift) => restoredObject(drift, vars, api)));
}

/**
 * A deleted object may be intended, as kube-proxy with some network plugins. An image from earlier vars stays until the
 * next upgrade, and a dry run still sees what an earlier role would have changed.
 */
function summarize(context: Context, drifts: readonly ObjectDrift[]): Drift {
  const isOnlyImages = drifts.every(({ changes }) => changes.every(({ path }) => path.endsWith('.image')));
  return {
    subject: objectsSubject,
    problems: drifts.flatMap(({ rendered, live, changes }) =>
      describeDrift(describeObject(rendered), live === undefined ? 'missing' : changes.map(({ path }) => path)),
    ),
    kind: isOnlyImages || awaitsRepair(context, objectsSubject) ? 'remnant' : 'edit',
  };
}

const noteSkipped = ({ note }: Context, reason: string): void =>
  note(`kubeadm's objects were not compared with the project: ${reason}`, { id: 'kubeadm-objects-unchecked' });

const findConfigMap = (objects: readonly KubeObject[], name: string): KubeObject | undefined =>
  objects.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === name);

function readEntry(objects: readonly KubeObject[], name: string, key: string): string {
  const text = getAtPath(findConfigMap(objects, name), ['data', key]);
  return typeof text === 'string' ? text : '';
}

/** If the vars and the cluster disagree on one of these, kubeadm has rendered the objects of another cluster. */
const identityFields = ['kubernetesVersion', 'controlPlaneEndpoint', 'networking'];

async function readObjects(context: Context, vars: ClusterSettings, api: ApiServer): Promise<Objects | undefined> {
  const controlPlanes = listControlPlanes(context.inventory, vars.controlPlaneGroup);
  const config = buildInitConfig({ settings: vars, machine: context.host, controlPlanes });
  const result = await context.read(renderedObjectsProbe(config, vars));
  if ('error' in result) {
    noteSkipped(context, `the dry run of kubeadm failed: ${result.error}`);
    return undefined;
  }
  const live = await context.read(liveObjectsProbe(result.objects, api));
  const [stored, desired] = [live, result.objects].map((objects) =>
    parseFirstDocument(readEntry(objects, 'kubeadm-config', 'ClusterConfiguration')),
  );
  const conflict = identityFields.find(
    (key) => !isDeepStrictEqual(getAtPath(stored, [key]), getAtPath(desired, [key])),
  );
  if (conflict !== undefined) {
    const fix = 'finish the upgrade, restore the vars, or run `kubectl -n kube-system edit configmap kubeadm-config`';
    noteSkipped(context, `${conflict} in the ConfigMap kubeadm-config differs from the vars; ${fix}`);
    return undefined;
  }
  const isDisabled = (addon: string): boolean => getAtPath(stored, [addon, 'disabled']) === true;
  function isWanted({ kind, metadata: { name } }: KubeObject): boolean {
    if (/kube-proxy|node-proxier/.test(name)) return vars.skipKubeProxy !== true && !isDisabled('proxy');
    if (/coredns|kube-dns/.test(name)) return !isDisabled('dns');
    // The role kubelet-config converges its ConfigMap.
    return kind !== 'ConfigMap' || name !== 'kubelet-config';
  }
  return { rendered: result.objects.filter(isWanted), live };
}

async function findDrift(
  { read }: Context,
  objects: Objects,
  vars: ClusterSettings,
  api: ApiServer,
): Promise<readonly ObjectDrift[]> {
  const pairs = objects.rendered.flatMap((rendered) => {
    const live = objects.live.find((object) => isSameObject(rendered, object));
    return live && isDeclaredElsewhere(live) ? [] : { rendered, live, target: buildTarget(rendered, live, vars) };
  });
  const suspects = pairs.flatMap(({ live, target }) =>
    live && (mayHaveAddedFields(live) || listObjectChanges(live, target).length > 0) ? target : [],
  );
  const defaulted = suspects.length === 0 ? [] : await read(defaultedProbe(suspects, api));
  return pairs.flatMap(({ rendered, live, target }) => {
    const complete = defaulted.find((object) => isSameObject(target, object));
    const changes = live === undefined ? [{ path: 'create' }] : listObjectChanges(live, target, complete);
    return changes.length === 0 ? [] : { rendered, live, changes };
  });
}

/** Returns the objects as the API server would store them, with its defaults and webhooks. It omits those that are refused. */
function defaultedProbe(targets: readonly KubeObject[], api: ApiServer): Probe<readonly KubeObject[]> {
  const dryRuns = targets.map(
    (target) => sh`echo ---
printf %s ${JSON.stringify(target)} | k replace --dry-run=server --validate=false -o json -f - 2>/dev/null || :`,
  );
  const probe = apiProbe('kubeadm-defaulted-objects', api, lines(...dryRuns), parseKubeObjects);
  // The URL of a proxy may contain a password.
  return { ...probe, script: { ...probe.script, isSecret: true } };
}

const controlPlaneVersionsProbe = (api: ApiServer): Probe<readonly string[]> =>
  apiProbe(
    'control-plane-versions',
    api,
    printNodes({
      flags: ['-l', 'node-role.kubernetes.io/control-plane'],
      output: 'jsonpath={.items[*].status.nodeInfo.kubeletVersion}',
    }),
    (text) => text.match(/(?<=v)\d+\.\d+\.\d+/g) ?? [],
  );

/** Hardened clusters delete this binding, and konverge never gives anonymous users access again. */
const isDiscoveryOff = ({ rendered: { kind, metadata }, live }: ObjectDrift): boolean =>
  live === undefined && kind === 'RoleBinding' && metadata.name === discoveryBinding;

const discoveryNote = `RoleBinding kube-public/${discoveryBinding} is missing, which only a kubeadm join of your own needs; to restore it, run \`kubectl -n kube-public create rolebinding ${discoveryBinding} --role ${discoveryBinding} --user system:anonymous\``;

/** No var can express most of a Corefile, so its edits stay, as they do in an upgrade by kubeadm. */
async function noteEditedCorefile(
  { read, note }: Context,
  { live, rendered }: Objects,
  editor: ReturnType<CorefileEditor>,
): Promise<void> {
  const [current, desired] = [readEntry(live, 'coredns', 'Corefile'), readEntry(rendered, 'coredns', 'Corefile')];
  const configMap = findConfigMap(live, 'coredns');
  if (current === '' || desired === '' || current === desired || (configMap && isDeclaredElsewhere(configMap))) return;
  const applyVars = await read(editor);
  // The order of added zones and options depends on the order in which they were set.
  const listLines = (text: string): readonly string[] =>
    (applyVars(text).match(/\S.*/g) ?? []).map((line) => line.trim().replaceAll(/\s+/g, ' ')).toSorted();
  if (isDeepStrictEqual(listLines(current), listLines(desired))) return;
  note(
    'ConfigMap kube-system/coredns has another Corefile than kubeadm and the vars give it, which stays; to restore it, run `kubectl -n kube-system delete configmap coredns`, then site with kubeadm.repairDrift: true',
    { id: 'corefile-edited' },
  );
}
