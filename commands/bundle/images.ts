import { hash } from 'node:crypto';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commandFailed, KonvergeError } from '../../lib/core/errors.ts';
import { globMatcher } from '../../lib/core/glob.ts';
import { reveal } from '../../lib/core/secret.ts';
import { hashFile } from '../../lib/local/hash-file.ts';
import { runLocal } from '../../lib/local/local-shell.ts';
import { imageName, manifestKinds } from '../../lib/resources/image.ts';
import { withAttempts } from '../../lib/resources/transfers/failures.ts';
import { defineQuietRetry, type RetryOptions } from '../../lib/resources/transfers/retry.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import type { Network } from '../lock/http.ts';
import type { Sources } from './context.ts';
import { imageTagPath, parseImageManifest, parseSkopeoError } from './image-index.ts';
import type { Store } from './store.ts';
import type { FoundImage } from './workload-images.ts';

/** Adds the operator's images, removes the skipped ones, and returns each image once, sorted. */
export function selectImages(
  found: readonly FoundImage[],
  { extraImages = [], skippedImages = [] }: Pick<Sources, 'extraImages' | 'skippedImages'>,
): readonly FoundImage[] {
  const skipped = skippedImages.map((glob) => globMatcher(glob));
  const all = [
    ...found.filter(({ ref }) => !skipped.some((matches) => matches(ref))),
    ...extraImages.map((ref) => ({ ref: imageName(ref), isCertain: true })),
  ];
  const certain = new Set(all.filter(({ isCertain }) => isCertain).map(({ ref }) => ref));
  return [...new Set(all.map(({ ref }) => ref))].toSorted().map((ref) => ({ ref, isCertain: certain.has(ref) }));
}

/** @throws CommandFailed if an image that is certainly needed cannot be pulled. Any other only causes a warning. */
export async function fetchImages(
  store: Store,
  images: readonly FoundImage[],
  {
    sources,
    archs,
    network,
  }: { readonly sources: Sources; readonly archs: readonly string[]; readonly network: Network },
): Promise<void> {
  for (const { ref, isCertain } of images) {
    const access = { exports: network.exports, registryOf: sources.registryOf, hasFallback: !isCertain };
    await fetchImage(store, { ref, names: sources.namesOf(ref), archs, access }).catch((error: unknown) => {
      if (isCertain || !(error instanceof KonvergeError)) throw error;
      store.warn(`${ref} may be an image that an add-on starts, but it cannot be pulled and is not in the bundle`);
    });
  }
}

export interface ImageSpec {
  /** The reference that hosts use, such as `registry.k8s.io/pause:3.9`. */
  readonly ref: string;
  /** The references to pull from, in order of preference. */
  readonly names: readonly string[];
  readonly archs: readonly string[];
  readonly access?: SkopeoAccess;
}

/**
 * Copies an image into the store for the given architectures, preserving its upstream digests.
 * @throws CommandFailed if every source fails
 */
export async function fetchImage(store: Store, image: ImageSpec): Promise<void> {
  if (await isComplete(store, image)) return;
  const failures: string[] = [];
  for (const [i, name] of image.names.entries()) {
    const access = { ...image.access, ...(i < image.names.length - 1 && { hasFallback: true }) };
    try {
      await withSkopeo(name, access, (skopeo) => copyImage(store, skopeo, image, name));
      for (const failure of failures) store.warn(`${image.ref}: ${failure}; used the next source`);
      return;
    } catch (error) {
      if (!(error instanceof KonvergeError)) throw error;
      failures.push(`${name}: ${error.message}`);
    }
  }
  throw commandFailed(`${image.ref}: pull failed from every source`, {
    said: failures.join('\n'),
    fix: 'check the name and tag; set containerd.logins for a registry that needs a password, and mark one without TLS as insecure in /etc/containers/registries.conf; list an image that no node runs in bundle.skipImages',
  });
}

/** Writes the tag last, so that its presence implies a complete image. */
async function copyImage(store: Store, skopeo: Skopeo, { ref, archs }: ImageSpec, source: string): Promise<void> {
  const tempDir = mkdtempSync(join(store.workDir, 'image-'));
  const raw = await skopeo.inspect(source);
  const { images } = parseImageManifest(raw, archs);
  if (images?.length === 0) throw commandFailed(`it has no image for ${archs.join(' and ')}`);
  const repository = source.replace(/(?::[\w.-]+)?(?:@sha256:[0-9a-f]{64})?$/, '');
  for (const [i, from] of (images?.map((hex) => `${repository}@sha256:${hex}`) ?? [source]).entries()) {
    const folder = join(tempDir, String(i));
    await skopeo.copy(from, folder);
    for (const name of readdirSync(folder).filter((file) => /^[0-9a-f]{64}$/.test(file))) {
      store.put(`images/blobs/${name}`, join(folder, name), name);
    }
    putManifest(store, readFileSync(join(folder, 'manifest.json')), undefined);
  }
  putManifest(store, Buffer.from(raw), imageTagPath(ref));
}

/** Stores a manifest under its digest, and then under its tag. */
function putManifest(store: Store, bytes: Buffer, tagPath: string | undefined): void {
  const { kind } = parseImageManifest(bytes.toString(), []);
  const sha256 = hash('sha256', bytes);
  for (const path of [`images/manifests/${sha256}`, tagPath]) {
    if (path === undefined) continue;
    const from = join(store.workDir, `${sha256}-${process.pid}`);
    writeFileSync(from, bytes);
    store.put(`${path}.${kind}`, from, sha256);
  }
}

/** Tests whether everything that the stored tag references is intact. If so, the registry is not queried again. */
async function isComplete(store: Store, { ref, archs }: ImageSpec): Promise<boolean> {
  const verified = new Map<string, string>();
  const isIntact = async (hex: string): Promise<boolean> => {
    const path = findFile(store, `images/manifests/${hex}`) ?? findFile(store, `images/blobs/${hex}`);
    if (path === undefined || (await hashFile(join(store.folder, path))) !== hex) return false;
    verified.set(path, hex);
    if (path.startsWith('images/blobs/')) return true;
    const { images = [], blobs } = parseImageManifest(readFileSync(join(store.folder, path), 'utf8'), archs);
    for (const child of [...images, ...blobs]) if (!(await isIntact(child))) return false;
    return true;
  };
  const tagPath = imageTagPath(ref);
  const tag = tagPath === undefined ? undefined : findFile(store, tagPath);
  if (tagPath !== undefined && tag === undefined) return false;
  const hex = tag === undefined ? ref.slice(-64) : await hashFile(join(store.folder, tag));
  if (!(await isIntact(hex))) return false;
  if (tag !== undefined) verified.set(tag, hex);
  for (const [path, sha256] of verified) store.keep(path, sha256);
  return true;
}

const extensions = ['', ...Object.values(manifestKinds).map((kind) => `.${kind}`)];

/** Finds the file at `path`, with or without a manifest extension. */
const findFile = ({ folder }: Store, path: string): string | undefined =>
  extensions
    .map((extension) => `${path}${extension}`)
    .find((file) => existsSync(join(folder, file)) && statSync(join(folder, file)).isFile());

/** What the vars add to skopeo's own configuration. */
interface SkopeoAccess extends Pick<Sources, 'registryOf'>, RetryOptions {
  /** See `Network`. */
  readonly exports?: Script;
}

interface Skopeo {
  /** Returns the manifest of an image. */
  readonly inspect: (ref: string) => Promise<string>;
  /** Copies an image into a directory, preserving its digests. */
  readonly copy: (ref: string, folder: string) => Promise<unknown>;
}

/** Calls `use` with a client for the registry of `ref`. A login is in a private file for that time. @throws CommandFailed */
async function withSkopeo(
  ref: string,
  { exports = sh``, registryOf, hasFallback }: SkopeoAccess,
  use: (skopeo: Skopeo) => Promise<void>,
): Promise<void> {
  const [registry = ''] = ref.split('/', 1);
  const { login, isInsecure = false } = registryOf?.(registry) ?? {};
  const folder = mkdtempSync(join(tmpdir(), 'konverge-login-'));
  const authFile = join(folder, 'auth.json');

  const run = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await runLocal(sh`${exports}
${defineQuietRetry({ hasFallback })}
retry skopeo ${args} ${login === undefined ? [] : ['--authfile', authFile]}`);
    if (code !== 0) throw commandFailed(withAttempts(parseSkopeoError(stderr), stderr));
    return stdout;
  };
  const insecure = (flag: string): readonly string[] => (isInsecure ? [`${flag}=false`] : []);

  try {
    if (login !== undefined) {
      const auth = Buffer.from(`${login.user}:${reveal(login.password)}`).toString('base64');
      writeFileSync(authFile, JSON.stringify({ auths: { [registry]: { auth } } }), { mode: 0o600 });
    }

    await use({
      inspect: (from) => run('inspect', '--raw', ...insecure('--tls-verify'), `docker://${from}`),
      copy: (from, to) =>
        run('copy', '--quiet', '--preserve-digests', ...insecure('--src-tls-verify'), `docker://${from}`, `dir:${to}`),
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
