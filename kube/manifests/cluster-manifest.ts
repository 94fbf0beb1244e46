import { hash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { type AnyResource, type Change, type Context, type Probe, refused } from '../../lib/index.ts';
import { imageName, planned } from '../../lib/internal.ts';
import { type AdmissionPolicy, withAdmissionCheck } from '../api/admission.ts';
import { fileContentProbe } from '../api/record.ts';
import type { Workload } from '../api/replacement-pods.ts';
import { waitForCrds } from '../api/waits.ts';
import {
  type ControlPlaneAccess,
  findHealthyControlPlane,
  findInitCandidate,
  hostApiServer,
  noControlPlane,
} from '../control-plane/nodes.ts';
import { adminConf } from '../paths.ts';
import { awaitBoth } from '../query-hosts.ts';
import { manifestDocuments } from './documents.ts';
import { describeObject } from './kube-object.ts';
import { manifest } from './manifest.ts';

interface KubernetesObject {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string | undefined };
}

type ToObjects = (documents: readonly unknown[]) => readonly KubernetesObject[];

export interface ClusterManifest<State = unknown> {
  /** Display name, such as `calico`. */
  readonly name: string;
  /** The resource that stores the manifest at `path`. */
  readonly kept: AnyResource;
  /** The content, if the manifest is not downloaded. */
  readonly text?: string | undefined;
  readonly path: string;
  /** Hex checksum of the content. */
  readonly sha256: string;
  /** Converts the parsed documents to the objects to apply. */
  readonly objects: ToObjects;
  /** Adapts the objects to the running cluster. */
  readonly live?: {
    /** Must not fail if there is no cluster. */
    readonly probe: Probe<State | undefined>;
    /** Runs on the node that applies the objects, and may refuse. */
    readonly prepare: (state: State | undefined) => Promise<LiveChange>;
  };
}

interface LiveChange {
  readonly objects: ToObjects;
  /** Runs after the objects are applied, or planned under `--check`. */
  readonly finish: () => Promise<void>;
}

/**
 * Applies a manifest, CRDs first. Every control-plane node stores a copy, and the first healthy one applies it. Returns
 * true if the current host applied it.
 * @throws Refused if no control-plane node is healthy
 */
export async function applyClusterManifest<State>(
  context: Context,
  vars: ControlPlaneAccess & AdmissionPolicy,
  desired: ClusterManifest<State>,
): Promise<boolean> {
  await context.ensure(withImages(desired));
  // The first control-plane node nearly always applies it, so that node reads its inputs during the health check.
  const isFirst = findInitCandidate(context, vars) === context.host.name;
  const { live } = desired;
  const readInputs = () =>
    awaitBoth(
      context.read(fileContentProbe(desired.path)),
      live === undefined ? Promise.resolve(undefined) : context.read(live.probe),
    );
  const [prefetched, controlPlane] = await awaitBoth(
    isFirst ? readInputs() : Promise.resolve(undefined),
    findHealthyControlPlane(context, vars),
  );
  const healthy = controlPlane?.host.name;
  const applier = healthy ?? (context.check ? findInitCandidate(context, vars) : undefined);
  if (applier === undefined) {
    throw refused(noControlPlane, {
      fix: `${desired.name} needs a running cluster: check the earlier plays for errors`,
    });
  }
  if (applier !== context.host.name) return false;
  const [content, state] = prefetched ?? (await readInputs());
  const change = healthy === undefined ? undefined : await live?.prepare(state);
  const isCurrent = hash('sha256', content) === desired.sha256;
  if (healthy === undefined || !isCurrent) {
    const dependsOn = `${desired.kept.kind} ${desired.kept.id}`;
    await plan(context, desired.name, healthy === undefined ? {} : { dependsOn });
    if (context.check) await change?.finish();
    return false;
  }
  await apply(context, vars, desired.name, (change ?? desired).objects(await parseDocumentsCached(content)));
  await change?.finish();
  return true;
}

/** Declares the images of the manifest as dependencies of its resource. */
const withImages = ({ kept, text, sha256, objects }: Omit<ClusterManifest, 'live'>): AnyResource => ({
  ...kept,
  needs: {
    ...kept.needs,
    images: async (source) => collectImages(objects(await parseDocumentsAsync(text ?? (await source.text(sha256))))),
  },
});

/** Returns all container images, at any depth of an object. */
function collectImages(value: unknown): readonly string[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, child]: [string, unknown]) =>
    key === 'image' && typeof child === 'string' ? [imageName(child)] : collectImages(child),
  );
}

/**
 * Plans the objects under `--check`, before the manifest or the cluster exists. In an existing cluster they may already
 * be present, so the change depends on the manifest.
 */
async function plan(context: Context, name: string, depends: Pick<Change, 'dependsOn'>): Promise<void> {
  context.note(
    `the objects of ${name} can be compared only after its manifest is on the host and the cluster is running`,
  );
  const changes = [{ path: 'objects', to: `apply ${name}`, ...depends }];
  await context.ensure(planned('manifest', `${name}-crds`, changes), planned('manifest', name, changes));
}

async function apply(
  context: Context,
  vars: ControlPlaneAccess & AdmissionPolicy,
  name: string,
  objects: readonly KubernetesObject[],
): Promise<void> {
  const isDefinition = ({ kind }: KubernetesObject): boolean => kind === 'CustomResourceDefinition';
  const definitions = objects.filter(isDefinition);
  const names = definitions.map(({ metadata }) => metadata.name);
  const api = hostApiServer(context.host, vars);
  const rest = objects.filter((object) => !isDefinition(object));
  await context.ensure(
    names.length > 0 && manifest(`${name}-crds`, { kubeconfig: adminConf, documents: definitions }),
    names.length > 0 && waitForCrds(names, api),
    withAdmissionCheck(manifest(name, { kubeconfig: adminConf, documents: rest }), context, {
      api,
      findWorkloads: (changes) => findChangedWorkloads(rest, changes),
      ignoreAdmissionErrors: vars.ignoreAdmissionErrors,
    }),
  );
}

/** Lists the existing workloads that a change of `manifest` names. */
function findChangedWorkloads(objects: readonly KubernetesObject[], changes: readonly Change[]): readonly Workload[] {
  return objects
    .filter((object) => ['DaemonSet', 'Deployment', 'StatefulSet'].includes(object.kind))
    .filter((object) => changes.some(({ path }) => path.includes(`${describeObject(object)} `)))
    .map(({ kind, metadata: { namespace = 'default', name } }) => ({ kind, namespace, name }));
}

/**
 * Parses a manifest as kubectl does, skipping empty documents.
 * @throws BadInput if it is not valid YAML
 */
export const parseDocuments = (text: string): readonly unknown[] => [...manifestDocuments(text)];

/** Like `parseDocuments`, but yields to the event loop after each document so that other hosts are not blocked. */
export async function parseDocumentsAsync(text: string): Promise<readonly unknown[]> {
  const documents: unknown[] = [];
  for (const document of manifestDocuments(text)) {
    documents.push(document);
    await setImmediate();
  }
  return documents;
}

const cache = new WeakMap<Buffer, Promise<readonly unknown[]>>();

/** Caches by buffer: a role receives the same buffer in the prefetch pass and in the real run. */
function parseDocumentsCached(content: Buffer): Promise<readonly unknown[]> {
  const documents = cache.get(content) ?? parseDocumentsAsync(content.toString('utf8'));
  cache.set(content, documents);
  return documents;
}
