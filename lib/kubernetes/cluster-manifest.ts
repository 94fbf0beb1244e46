import { createHash } from 'node:crypto';
import { type AnyResource, type Change, type Context, manifest, type Probe, refused, sh } from '../index.ts';
import { imageName, planned } from '../internal.ts';
import {
  type ControlPlaneAccess,
  findHealthyControlPlane,
  findInitCandidate,
  hostApiServer,
} from './control-planes.ts';
import { parseDocumentsAsync, parseDocumentsCached } from './documents.ts';
import { adminConf } from './paths.ts';
import { awaitBoth } from './query-hosts.ts';
import { waitForCrds } from './rollout.ts';

interface KubernetesObject {
  readonly kind: string;
  readonly metadata: { readonly name: string };
}

export interface ClusterManifest {
  /** `calico`: what its objects are called in lists */
  readonly name: string;
  /** puts the text on a host, at `path` */
  readonly kept: AnyResource;
  /** the text, where it is no file to fetch */
  readonly text?: string | undefined;
  readonly path: string;
  /** hex, of that text */
  readonly sha256: string;
  /** its documents as the objects that the cluster is to have */
  readonly objects: (documents: readonly unknown[]) => readonly KubernetesObject[];
}

/**
 * The cluster has all objects of a manifest, definitions first. Every control plane keeps the text, so that each can act; the
 * first healthy one does. true = it was this host. @throws Refused when none is healthy
 */
export async function applyClusterManifest(
  context: Context,
  vars: ControlPlaneAccess,
  wish: ClusterManifest,
): Promise<boolean> {
  await context.ensure(withImages(wish));
  // The first control plane is nearly always the one. It asks at once, so that the text is parsed while other answers are on their way.
  const isFirst = findInitCandidate(context, vars) === context.host.name;
  const text = (): Promise<Buffer> => context.read(contentOf(wish.path));
  const [early, speaker] = await awaitBoth(
    isFirst ? text() : Promise.resolve(undefined),
    findHealthyControlPlane(context, vars),
  );
  const healthy = speaker?.host.name;
  const actor = healthy ?? (context.check ? findInitCandidate(context, vars) : undefined);
  if (actor === undefined) {
    throw refused('no control plane with a ready API server can be reached', {
      fix: `${wish.name} is installed into a running cluster: look at the plays before this one`,
    });
  }
  if (actor !== context.host.name) return false;
  const kept = early ?? (await text());
  const isThere = createHash('sha256').update(kept).digest('hex') === wish.sha256;
  if (healthy === undefined || !isThere) {
    await plan(context, wish.name, healthy === undefined ? {} : { dependsOn: `${wish.kept.kind} ${wish.kept.id}` });
    return false;
  }
  await apply(context, vars, wish.name, wish.objects(await parseDocumentsCached(kept)));
  return true;
}

/** Whoever needs the manifest needs the images in it. */
const withImages = ({ kept, text, sha256, objects }: ClusterManifest): AnyResource => ({
  ...kept,
  needs: {
    ...kept.needs,
    images: async (from) => collectImages(objects(await parseDocumentsAsync(text ?? (await from.text(sha256))))),
  },
});

/** The images of all containers, wherever in an object they are. */
export function collectImages(value: unknown): readonly string[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, below]: [string, unknown]) =>
    key === 'image' && typeof below === 'string' ? [imageName(below)] : collectImages(below),
  );
}

const contentOf = (path: string): Probe<Buffer> => ({
  script: sh`[ ! -f ${path} ] || cat ${path}`,
  parse: (out) => out,
});

/** Under `--check`, before the manifest or the cluster is there. Only in a cluster that stands may the objects be there already. */
async function plan(context: Context, name: string, depends: Pick<Change, 'dependsOn'>): Promise<void> {
  context.note(`the objects of ${name} are compared one by one when its manifest is on the host and the cluster runs`);
  const changes = [{ path: 'objects', to: `of ${name}`, ...depends }];
  await context.ensure(planned('manifest', `${name}-crds`, changes), planned('manifest', name, changes));
}

async function apply(
  context: Context,
  vars: ControlPlaneAccess,
  name: string,
  objects: readonly KubernetesObject[],
): Promise<void> {
  const isDefinition = ({ kind }: KubernetesObject): boolean => kind === 'CustomResourceDefinition';
  const definitions = objects.filter(isDefinition);
  const names = definitions.map(({ metadata }) => metadata.name);
  await context.ensure(
    ...(names.length === 0
      ? []
      : [
          manifest(`${name}-crds`, { kubeconfig: adminConf, documents: definitions }),
          waitForCrds(names, hostApiServer(context.host, vars)),
        ]),
    manifest(name, { kubeconfig: adminConf, documents: objects.filter((object) => !isDefinition(object)) }),
  );
}
