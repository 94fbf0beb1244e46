import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { badInput, commandFailed, KonvergeError } from '../core/errors.ts';
import { sh } from '../script/sh.ts';
import { hashFile } from './checksums.ts';
import { imagePlace, parseImageManifest, parseSkopeoError } from './image-index.ts';
import { hasProgram, shell } from './local-shell.ts';
import { manifestKinds } from './manifest-kinds.ts';
import type { Store } from './store.ts';

export interface ImageWish {
  /** as a host names it: `registry.k8s.io/pause:3.9` */
  readonly ref: string;
  /** what it is called where it may come from, tried in order */
  readonly names: readonly string[];
  readonly archs: readonly string[];
}

/**
 * Afterwards the image is in the store for these architectures, byte by byte as upstream has it, under its own digests.
 * @throws CommandFailed when no source gave it
 */
export async function fetchImage(store: Store, wish: ImageWish): Promise<void> {
  if (await isComplete(store, wish)) return;
  if (!(await hasProgram('skopeo'))) {
    throw badInput('images are fetched by skopeo, which this machine lacks', { fix: 'apt-get install skopeo' });
  }
  const failures: string[] = [];
  for (const name of wish.names) {
    const said = await copied(store, wish, name).catch(inWords);
    if (said === undefined) {
      for (const each of failures) store.warn(`${wish.ref}: ${each}; the next source had it`);
      return;
    }
    failures.push(`${name}: ${said}`);
  }
  throw commandFailed(`${wish.ref}: no source gave it`, {
    said: failures.join('\n'),
    fix: 'see the name and tag; a registry without TLS must be named insecure in /etc/containers/registries.conf, one that wants a password needs skopeo login',
  });
}

/** One source that answers nonsense is no reason to leave the others unasked. @throws what is no failure of a source */
function inWords(error: unknown): string {
  if (error instanceof KonvergeError) return error.message;
  throw error;
}

/** What went wrong; undefined = it is there. The tag comes last: where it stands, all that it leads to does. */
async function copied(store: Store, { ref, archs }: ImageWish, source: string): Promise<string | undefined> {
  const scratch = mkdtempSync(join(store.unfinished, 'image-'));
  const raw = await shell(sh`skopeo inspect --raw ${`docker://${source}`}`);
  if (raw.code !== 0) return parseSkopeoError(raw.stderr);
  const { images } = parseImageManifest(raw.stdout, archs);
  if (images?.length === 0) return `it has nothing for ${archs.join(' and ')}`;
  const repository = source.replace(/(?::[\w.-]+)?(?:@sha256:[0-9a-f]{64})?$/, '');
  for (const [i, from] of (images?.map((hex) => `${repository}@sha256:${hex}`) ?? [source]).entries()) {
    const folder = join(scratch, String(i));
    const copy = await shell(sh`skopeo copy --quiet --preserve-digests ${`docker://${from}`} ${`dir:${folder}`}`);
    if (copy.code !== 0) return parseSkopeoError(copy.stderr);
    for (const name of readdirSync(folder).filter((each) => /^[0-9a-f]{64}$/.test(each))) {
      store.put(`images/blobs/${name}`, join(folder, name), name);
    }
    putManifest(store, readFileSync(join(folder, 'manifest.json')), undefined);
  }
  putManifest(store, Buffer.from(raw.stdout), imagePlace(ref));
  return undefined;
}

/** Under its digest, and then under its tag. */
function putManifest(store: Store, bytes: Buffer, tagged: string | undefined): void {
  const { kind } = parseImageManifest(bytes.toString(), []);
  const sum = createHash('sha256').update(bytes).digest('hex');
  for (const place of [`images/manifests/${sum}`, tagged]) {
    if (place === undefined) continue;
    const from = join(store.unfinished, `${sum}-${process.pid}`);
    writeFileSync(from, bytes);
    store.put(`${place}.${kind}`, from, sum);
  }
}

/** Everything that the tag leads to is there, unchanged: then nobody is asked where the tag leads today. */
async function isComplete(store: Store, { ref, archs }: ImageWish): Promise<boolean> {
  const found = new Map<string, string>();
  const isWhole = async (hex: string): Promise<boolean> => {
    const path = fileAt(store, `images/manifests/${hex}`) ?? fileAt(store, `images/blobs/${hex}`);
    if (path === undefined || (await hashFile(join(store.folder, path))) !== hex) return false;
    found.set(path, hex);
    if (path.startsWith('images/blobs/')) return true;
    const { images = [], blobs } = parseImageManifest(readFileSync(join(store.folder, path), 'utf8'), archs);
    for (const below of [...images, ...blobs]) if (!(await isWhole(below))) return false;
    return true;
  };
  const place = imagePlace(ref);
  const tag = place === undefined ? undefined : fileAt(store, place);
  if (place !== undefined && tag === undefined) return false;
  const hex = tag === undefined ? ref.slice(-64) : await hashFile(join(store.folder, tag));
  if (!(await isWhole(hex))) return false;
  if (tag !== undefined) found.set(tag, hex);
  for (const [path, sum] of found) store.keep(path, sum);
  return true;
}

const ends = ['', ...Object.values(manifestKinds).map((kind) => `.${kind}`)];

/** The file of this name, whatever kind of manifest it is. */
const fileAt = ({ folder }: Store, path: string): string | undefined =>
  ends
    .map((end) => `${path}${end}`)
    .find((each) => existsSync(join(folder, each)) && statSync(join(folder, each)).isFile());
