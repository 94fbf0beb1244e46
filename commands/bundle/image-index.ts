import { z } from 'zod';
import { commandFailed } from '../../lib/core/errors.ts';
import { manifestKinds } from '../../lib/resources/image.ts';
import { parseOrThrow } from '../../lib/resources/parse.ts';

const descriptor = z.object({ digest: z.string().regex(/^sha256:[0-9a-f]{64}$/) });
const manifest = z.object({
  // An OCI manifest may omit its media type, which is then inferred from its content.
  mediaType: z.string().optional(),
  manifests: z
    .array(descriptor.extend({ platform: z.object({ os: z.string(), architecture: z.string() }).optional() }))
    .optional(),
  config: descriptor.optional(),
  layers: z.array(descriptor).optional(),
});

export interface Manifest {
  /** One of `manifestKinds`. */
  readonly kind: string;
  /** For an index, the hex digests of the manifests for the requested architectures. Otherwise undefined. */
  readonly images: readonly string[] | undefined;
  /** The hex digests of the config and the layers. */
  readonly blobs: readonly string[];
}

/** @throws CommandFailed if the text is not a supported manifest; a registry or proxy may return anything */
export function parseImageManifest(text: string, archs: readonly string[]): Manifest {
  const parsed = parseOrThrow(
    () => manifest.parse(JSON.parse(text)),
    (cause) => commandFailed('the response is not an image manifest', { cause }),
  );
  const { mediaType, manifests, config, layers = [] } = parsed;
  const type = mediaType ?? `application/vnd.oci.image.${manifests === undefined ? 'manifest' : 'index'}.v1+json`;
  const kind = Object.entries(manifestKinds).find(([known]) => known === type)?.[1];
  if (kind === undefined) throw commandFailed(`the manifest has the type ${type}, which containerd does not support`);
  const images = manifests?.filter(({ platform }) => platform?.os === 'linux' && archs.includes(platform.architecture));
  const blobs = [...(config === undefined ? [] : [config]), ...layers];
  return { kind, images: images?.map(digestHex), blobs: [...new Set(blobs.map(digestHex))] };
}

const digestHex = ({ digest }: z.output<typeof descriptor>): string => digest.replace('sha256:', '');

/** Extracts skopeo's fatal message without its time and level. Go's quoting has more escapes than JSON's. */
export function parseSkopeoError(stderr: string): string {
  const [, quoted] = /level=fatal msg="((?:[^"\\]|\\.)*)"/.exec(stderr) ?? [];
  return quoted === undefined
    ? stderr
    : quoted.replaceAll(/\\(["\\n])/g, (_, escaped) => (escaped === 'n' ? '\n' : escaped));
}

/** Returns the bundle path for a tag such as `registry.k8s.io/pause:3.9`, or undefined for a reference by digest. */
export function imageTagPath(ref: string): string | undefined {
  const [, name, tag] = /^([^@]+):([\w][\w.-]*)$/.exec(ref) ?? [];
  // The file systems of USB drives do not allow colons in names.
  return name === undefined ? undefined : `images/${name.replace(':', '_')}/${tag}`;
}
