import { z } from 'zod';
import { commandFailed } from '../core/errors.ts';
import { parseOrThrow } from '../resources/parse.ts';
import { manifestKinds } from './manifest-kinds.ts';

const descriptor = z.object({ digest: z.string().regex(/^sha256:[0-9a-f]{64}$/) });
const manifest = z.object({
  // An OCI manifest need not say its type; what it holds tells it.
  mediaType: z.string().optional(),
  manifests: z
    .array(descriptor.extend({ platform: z.object({ os: z.string(), architecture: z.string() }).optional() }))
    .optional(),
  config: descriptor.optional(),
  layers: z.array(descriptor).optional(),
});

export interface Manifest {
  /** one of `manifestKinds` */
  readonly kind: string;
  /** hex, of the manifests for these architectures; undefined = it is no list but a manifest itself */
  readonly images: readonly string[] | undefined;
  /** hex, of what a manifest consists of */
  readonly blobs: readonly string[];
}

/** @throws CommandFailed when the text is no manifest of a kind that is in use: a registry, or what stands in for one, answers anything */
export function parseImageManifest(text: string, archs: readonly string[]): Manifest {
  const {
    mediaType,
    manifests,
    config,
    layers = [],
  } = parseOrThrow(
    () => manifest.parse(JSON.parse(text)),
    (cause) => commandFailed('what it answers is no manifest of an image', { cause }),
  );
  const type = mediaType ?? `application/vnd.oci.image.${manifests === undefined ? 'manifest' : 'index'}.v1+json`;
  const kind = Object.entries(manifestKinds).find(([known]) => known === type)?.[1];
  if (kind === undefined) throw commandFailed(`its manifest is of type ${type}, which no containerd of today reads`);
  const images = manifests?.filter(({ platform }) => platform?.os === 'linux' && archs.includes(platform.architecture));
  const blobs = [...(config === undefined ? [] : [config]), ...layers];
  return { kind, images: images?.map(hexOf), blobs: [...new Set(blobs.map(hexOf))] };
}

const hexOf = ({ digest }: z.output<typeof descriptor>): string => digest.replace('sha256:', '');

/** skopeo's last words, without the time and level that it puts before them: quoted by Go, which knows more escapes than JSON. */
export function parseSkopeoError(said: string): string {
  const [, quoted] = /level=fatal msg="((?:[^"\\]|\\.)*)"/.exec(said) ?? [];
  return quoted === undefined ? said : quoted.replaceAll(/\\(["\\n])/g, (_, sign) => (sign === 'n' ? '\n' : sign));
}

/** `registry.k8s.io/pause:3.9` → where the bundle has its tag; undefined = it is named by its digest alone. */
export function imagePlace(ref: string): string | undefined {
  const [, name, tag] = /^([^@]+):([\w][\w.-]*)$/.exec(ref) ?? [];
  // A colon is no name on the file systems of USB sticks.
  return name === undefined ? undefined : `images/${name.replace(':', '_')}/${tag}`;
}
