import {
  type AnyResource,
  asKonvergeError,
  type Context,
  type KonvergeError,
  masked,
  type Probe,
} from '../../lib/index.ts';
import { planned, pollUntil } from '../../lib/internal.ts';
import { helmRelease } from '../helm/helm-release.ts';
import type { KubeObject } from '../manifests/kube-object.ts';
import { manifest } from '../manifests/manifest.ts';
import { adminConf } from '../paths.ts';
import { addonPruned, addonRecorded } from './inventory.ts';
import { listProjectManifests, listSensitive, loadObjects } from './objects.ts';
import type { AddonRecords } from './record.ts';
import type { Addon } from './types.ts';
import { daemonSetsContinued, waitForWorkloads } from './workloads.ts';

/**
 * Installs or updates an add-on from the current host, which must be a control-plane node. All cluster state is probed
 * in one `ensure` call, so that unchanged add-ons share their processes and one round trip.
 */
export async function ensureAddon(context: Context, addon: Addon, records: Probe<AddonRecords>): Promise<void> {
  const objects = await loadObjects(context, addon);
  const applied = objects === undefined || objects.length === 0 ? undefined : objectsApplied(addon, objects);
  const recorded = addonRecorded(addon, objects ?? [], records);
  const pruned = objects && addonPruned(addon, objects, records);
  const workloads = listProjectManifests(addon).map((text) => ({ manifest: { text } }));
  const followRollouts = addon.wait ? waitForWorkloads : daemonSetsContinued;
  await context.ensure(
    { ...recorded, needs: { workloads: [...workloads, ...inlineWorkloads(addon)] } },
    namespaceCreated(addon, objects ?? []),
    releaseInstalled(addon),
    objects === undefined ? planObjects(addon) : [pruned?.before, applied, pruned?.after],
    applied && followRollouts(addon, objects ?? []),
  );
}

/** The values of secrets are not needed to find the images. */
const inlineWorkloads = ({ objects }: Addon) =>
  objects.map((object) => ({ manifest: { text: JSON.stringify(masked(object)) } }));

/** Under `--check`, stands for what a manifest that is not on the host yet may change. */
function planObjects({ name, source }: Addon): readonly AnyResource[] {
  const dependsOn = `its ${source?.type}`;
  return [
    planned('manifest', name, [{ path: `apply the objects of ${name}`, dependsOn }]),
    planned('prune', name, [{ path: `delete the objects that ${name} no longer has`, dependsOn }]),
  ];
}

function releaseInstalled({ source, namespace = 'default', wait, timeout }: Addon): AnyResource | undefined {
  if (source?.type !== 'chart') return undefined;
  const { type: _, release, ...settings } = source;
  return helmRelease(release, { kubeconfig: adminConf, namespace, ...settings, wait, timeout });
}

/** Creates the namespace, unless the manifest or Helm does. An existing one is not changed, because add-ons may share it. */
function namespaceCreated(addon: Addon, objects: readonly KubeObject[]): AnyResource | undefined {
  const { name, namespace, privileged, source } = addon;
  if (namespace === undefined || (source?.type === 'chart' && !privileged)) return undefined;
  if (objects.some(({ kind, metadata }) => kind === 'Namespace' && metadata.name === namespace)) return undefined;
  const labels = privileged ? { 'pod-security.kubernetes.io/enforce': 'privileged' } : {};
  const documents = [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } }];
  return manifest(`${name} namespace`, { kubeconfig: adminConf, documents, owned: false });
}

/** A CRD or an admission webhook is not served at once, even if its pods are ready. */
const isTransient = /failed calling webhook|no matches for kind/;
const maxRetrySeconds = 60;

function keepTransient(thrown: unknown): KonvergeError {
  const error = asKonvergeError(thrown);
  if (isTransient.test(error.details.said ?? '')) return error;
  throw thrown;
}

function objectsApplied(addon: Addon, documents: readonly KubeObject[]): AnyResource {
  const resource = manifest(addon.name, { kubeconfig: adminConf, documents });
  const sensitive = listSensitive(addon);
  const withoutValues: typeof resource = {
    ...resource,
    diff: (state, prior) =>
      resource
        .diff(state, prior)
        .map((change) =>
          change.to !== undefined && sensitive.some((title) => change.path.startsWith(`${title} `))
            ? { path: `${change.path} differs` }
            : change,
        ),
    async apply(host, state, prior) {
      const attempt = () => resource.apply(host, state, prior).then(() => undefined, keepTransient);
      const seconds = Math.min(addon.timeout, maxRetrySeconds);
      const failure = await pollUntil(attempt, {
        host: host.host,
        isDone: (error) => error === undefined,
        seconds,
        every: 3,
      });
      if (failure !== undefined) throw failure;
    },
  };
  return withoutValues;
}
