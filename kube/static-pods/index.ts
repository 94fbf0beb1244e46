// Gives a node the static pods of its vars: before `kubeadm init`, after an init or a join, and in later runs.

import type { Context } from '../../lib/index.ts';
import { isPlainMap } from '../../lib/internal.ts';
import { parseFirstDocument } from '../control-plane/other-static-pods.ts';
import { waitForEndpointReady } from '../endpoint/readiness.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import { adminConf, superAdminConf } from '../paths.ts';
import { type EndpointSettings, readEndpointPods, requireOtherInstance } from './endpoint.ts';
import { type DesiredPod, staticPod, staticPodAbsent, toDesiredPod } from './resources.ts';
import { manifestPath, markersProbe, staticPodsProbe } from './state.ts';

type PodSettings = Pick<ClusterSettings, 'staticPods'>;

const listDesiredPods = ({ staticPods = {} }: PodSettings): readonly DesiredPod[] =>
  Object.entries(staticPods).map(([fileName, content]) => toDesiredPod(fileName, content));

/** Whether the endpoint may not exist until the kubelet has started a pod of the vars. */
export const mayServeEndpoint = (settings: PodSettings & Pick<ClusterSettings, 'endpointMode'>): boolean =>
  settings.endpointMode === 'external' && listDesiredPods(settings).some((pod) => pod.canHoldAddress);

/**
 * admin.conf has no rights until `kubeadm init` has created its role binding, which it does through the endpoint. A pod
 * that needs the API to serve the endpoint therefore starts with super-admin.conf.
 */
function withSuperAdmin(pod: DesiredPod): DesiredPod {
  if (!pod.canHoldAddress || !pod.mounts.includes(adminConf)) return pod;
  const text = JSON.stringify(parseFirstDocument(pod.text), (key, value: unknown) =>
    key === 'hostPath' && isPlainMap(value) && value['path'] === adminConf ? { ...value, path: superAdminConf } : value,
  );
  return toDesiredPod(pod.fileName, text);
}

/** Writes the pods that may serve the endpoint, so that the kubelet starts them during `kubeadm init`. */
export async function writeBeforeInit({ host, ensure }: Context, settings: PodSettings): Promise<void> {
  const pods = listDesiredPods(settings).filter((pod) => pod.canHoldAddress);
  if (pods.length > 0) await ensure(pods.map((pod) => staticPod(withSuperAdmin(pod), host.name, 'before-init')));
}

/** Starts the pods on a node whose init or join has just finished. */
export async function startStaticPods({ host, ensure }: Context, settings: PodSettings): Promise<void> {
  const pods = listDesiredPods(settings);
  if (pods.length > 0) await ensure(pods.map((pod) => staticPod(pod, host.name, 'new')));
}

interface UpdateSettings extends PodSettings, EndpointSettings {
  /** The nodes whose vars have no pod that can serve the endpoint. */
  readonly nodesWithoutEndpointPod: readonly string[];
}

/**
 * Writes, changes and removes the pods of a node that has joined.
 * @throws Refused if it would remove the last pod that serves the endpoint
 */
export async function updateStaticPods(context: Context, settings: UpdateSettings): Promise<void> {
  const { host, read, ensure } = context;
  const desired = listDesiredPods(settings);
  const obsolete = (await read(markersProbe))
    .map(({ fileName }) => fileName)
    .filter((name) => !desired.some(({ fileName }) => fileName === name));
  if (desired.length + obsolete.length === 0) return;
  const { isJoined } = await read(staticPodsProbe);
  const serving = isJoined && obsolete.length > 0 ? await readEndpointPods(context, settings) : [];
  const leaving = serving.filter(({ path }) => obsolete.some((name) => manifestPath(name) === path));
  const isReplaced = leaving.every(({ name }) => desired.some((pod) => pod.canHoldAddress && pod.name === name));
  if (!isReplaced && leaving.length === serving.length)
    await requireOtherInstance(context, settings, {
      host: host.name,
      pods: leaving,
      alsoFrom: settings.nodesWithoutEndpointPod,
    });
  const outcomes = await ensure(
    ...obsolete.map((name) => staticPodAbsent(name, host.name)),
    ...(isJoined ? desired.map((pod) => staticPod(pod, host.name, 'running')) : []),
  );
  const affectsEndpoint = leaving.length > 0 || mayServeEndpoint(settings);
  if (
    affectsEndpoint &&
    host.groups.includes(settings.controlPlaneGroup) &&
    outcomes.some(({ status }) => status !== 'ok')
  )
    await ensure(waitForEndpointReady(settings));
}
