import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';

/**
 * Writes images in the layout of docker-registry's filesystem driver, without running a registry.
 * usage: registry-storage.ts LIST LAYERS OUT      layers.sh writes LIST, with one line for each image
 */

const [, , listPath = '', layersDir = '', out = ''] = process.argv;
const storage = join(out, 'docker', 'registry', 'v2');

interface Blob {
  readonly digest: string;
  readonly size: number;
}

interface Layer extends Blob {
  /** The digest of the uncompressed tar, which identifies the layer in the image configuration. */
  readonly diffId: string;
}

const digestOf = (data: Buffer): string => `sha256:${createHash('sha256').update(data).digest('hex')}`;

function put(path: string, content: Buffer | string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}

function putBlob(data: Buffer): Blob {
  const digest = digestOf(data);
  const hex = digest.slice('sha256:'.length);
  put(join(storage, 'blobs', 'sha256', hex.slice(0, 2), hex, 'data'), data);
  return { digest, size: data.length };
}

const layers = new Map<string, Layer>();

function layerOf(name: string): Layer {
  const known = layers.get(name);
  if (known !== undefined) return known;
  const data = readFileSync(join(layersDir, `${name}.layer`));
  const diffId = `sha256:${readFileSync(join(layersDir, `${name}.diff-id`), 'hex')}`;
  const layer = { ...putBlob(data), diffId };
  layers.set(name, layer);
  return layer;
}

function link(repository: string, path: string, digest: string): void {
  put(join(storage, 'repositories', repository, path, 'link'), digest);
}

const hexPath = (digest: string): string => digest.replace(':', '/');

/** The part of an image configuration that this script reads. It keeps the other fields. */
const configSchema = z.looseObject({
  architecture: z.string(),
  config: z.looseObject({ Env: z.array(z.string()).optional() }),
});

interface Image {
  readonly settings: z.infer<typeof configSchema>;
  readonly parts: readonly Blob[];
}

const words = (text: string): readonly string[] => text.split(' ').filter((word) => word !== '');

function fromLayers([user = '', entrypoint = '', names = '']: readonly string[]): Image {
  const parts = words(names).map(layerOf);
  const settings = {
    architecture: 'amd64',
    os: 'linux',
    created: '2023-11-14T22:13:20Z',
    config: {
      User: user,
      Entrypoint: words(entrypoint),
      Env: ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'],
      WorkingDir: '/',
    },
    rootfs: { type: 'layers', diff_ids: parts.map((part) => part.diffId) },
  };
  return { settings, parts };
}

const descriptorSchema = z.object({ digest: z.string().transform((digest) => digest.replace('sha256:', '')) });
const manifestSchema = z.object({ config: descriptorSchema, layers: z.array(descriptorSchema) });

/** Reads an image in skopeo's `dir:` format, where each blob is named by its digest. */
function fromDirectory([directory = '']: readonly string[]): Image {
  const readJson = (file: string): unknown => JSON.parse(readFileSync(join(directory, file), 'utf8'));
  const manifest = manifestSchema.parse(readJson('manifest.json'));
  return {
    settings: configSchema.parse(readJson(manifest.config.digest)),
    parts: manifest.layers.map(({ digest }) => putBlob(readFileSync(join(directory, digest)))),
  };
}

function putImage(name: string, tag: string, env: readonly string[], { settings, parts }: Image): void {
  if (settings.architecture !== 'amd64')
    throw new Error(`${name}:${tag} is for ${settings.architecture}; pull it with --platform linux/amd64`);
  const withEnv = { ...settings, config: { ...settings.config, Env: [...(settings.config.Env ?? []), ...env] } };
  const config = putBlob(Buffer.from(JSON.stringify(withEnv)));
  const type = 'application/vnd.docker';
  const manifest = putBlob(
    Buffer.from(
      JSON.stringify({
        schemaVersion: 2,
        mediaType: `${type}.distribution.manifest.v2+json`,
        config: { mediaType: `${type}.container.image.v1+json`, ...config },
        layers: parts.map(({ digest, size }) => ({ mediaType: `${type}.image.rootfs.diff.tar.gzip`, size, digest })),
      }),
    ),
  );
  for (const { digest } of [config, ...parts]) link(name, `_layers/${hexPath(digest)}`, digest);
  link(name, `_manifests/revisions/${hexPath(manifest.digest)}`, manifest.digest);
  link(name, `_manifests/tags/${tag}/current`, manifest.digest);
  link(name, `_manifests/tags/${tag}/index/${hexPath(manifest.digest)}`, manifest.digest);
  console.log(`${name}:${tag} ${manifest.digest}`);
}

for (const line of readFileSync(listPath, 'utf8').trim().split('\n')) {
  const [source, name = '', tag = '', env = '', ...rest] = line.split('|');
  putImage(name, tag, words(env), source === 'layers' ? fromLayers(rest) : fromDirectory(rest));
}
