// Loads the objects of an add-on that are not part of a Helm release.

import { hash } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { badInput, type Context, directory, type Probe, pkg, sh } from '../../lib/index.ts';
import {
  findYamlCharacter,
  localFile,
  memoize,
  mirroredDownload,
  revealAll,
  rootDirectory,
  rootFile,
} from '../../lib/internal.ts';
import { fileContentProbe } from '../api/record.ts';
import { describeObject, type KubeObject, parseKubeObjects } from '../manifests/kube-object.ts';
import { type StoredManifest, storeKustomization } from './kustomization.ts';
import { decodeManifest, parseManifest } from './manifest-file.ts';
import type { Addon, AddonSource, RemoteFile } from './types.ts';

/** Holds downloads and rendered manifests, which may contain Secrets. It is only a cache. */
export const cacheDirectory = (name: string): string => `/var/lib/konverge/addons/${name}`;

const isManifestName = (entry: string): boolean => /\.(?:ya?ml|json)$/i.test(entry);

/** Returns the sorted entries of a folder, or undefined if `path` is not one. */
const listFolder = (path: string): readonly string[] | undefined =>
  statSync(path, { throwIfNoEntry: false })?.isDirectory() === true ? readdirSync(path).toSorted() : undefined;

interface ProjectFile {
  readonly path: string;
  readonly text: string;
}

/** Reads the manifests of the project: the file at `path`, or the YAML and JSON files of that folder in name order. */
function readProjectFiles(name: string, path: string): readonly ProjectFile[] {
  const paths = listFolder(path)?.flatMap((entry) => (isManifestName(entry) ? [join(path, entry)] : [])) ?? [path];
  return paths.map((file) => ({ path: file, text: decodeManifest(file, localFile(`add-on ${name}`, file).read()) }));
}

/** Names the entries of the add-on's folders that are not read, except hidden files and Markdown. */
function noteSkippedFiles(context: Context, { source }: Addon): void {
  for (const file of source?.type === 'manifest' ? source.files : []) {
    if (!('path' in file)) continue;
    const skipped = listFolder(file.path)?.filter((entry) => !isManifestName(entry) && !/^\.|\.md$/i.test(entry)) ?? [];
    if (skipped.length > 0)
      context.note(`${file.path}: skipped ${skipped.join(', ')}; only its .yaml, .yml and .json files are applied`);
  }
}

const findCached = memoize((text: string) => ({ found: findYamlCharacter(text) }));

/** kubectl accepts these characters, and the file may be another project's, so they do not stop the run. */
function noteConfusingCharacters(context: Context, addon: Addon): void {
  for (const { path, text } of listProjectFiles(addon)) {
    const { found } = findCached(text);
    if (found !== undefined) context.note(`${path}: line ${found.line} ${found.message}; ${found.fix}`);
  }
}

const listProjectFiles = ({ name, source }: Addon): readonly ProjectFile[] =>
  source?.type === 'manifest'
    ? source.files.flatMap((file) => ('path' in file ? readProjectFiles(name, file.path) : []))
    : [];

/** Returns the texts of the add-on's manifests in the project. */
export const listProjectManifests = (addon: Addon): readonly string[] =>
  listProjectFiles(addon).map(({ text }) => text);

function storeDownload(file: RemoteFile, path: string): StoredManifest {
  const resource = mirroredDownload(path, { ...rootFile, ...file, mode: 0o600 });
  const needs = { ...resource.needs, workloads: [{ manifest: { sha256: file.sha256 } }] };
  return { resources: [{ ...resource, needs }], path, sha256: file.sha256 };
}

/** Objects that are at hand, or a manifest that the host must fetch first. */
type Part = { readonly objects: readonly KubeObject[] } | StoredManifest;

function listParts(name: string, source: AddonSource | undefined): readonly Part[] {
  if (source === undefined || source.type === 'chart') return [];
  if (source.type === 'kustomization') return [storeKustomization(source.from, cacheDirectory(name))];
  return source.files.map((file, i) =>
    'path' in file
      ? { objects: readProjectFiles(name, file.path).flatMap(({ path, text }) => parseManifest(path, text)) }
      : storeDownload(file, `${cacheDirectory(name)}/manifest-${i + 1}.yaml`),
  );
}

const hasGitProbe: Probe<boolean> = { script: sh`command -v git || :`, parse: (out) => out.length > 0, assumed: true };

async function readPart(context: Context, part: Part): Promise<readonly KubeObject[] | undefined> {
  if ('objects' in part) return part.objects;
  const content = await context.read({ ...fileContentProbe(part.path), assumed: Buffer.alloc(0) });
  const isCurrent =
    part.sha256 === undefined ? content.length > 0 || !context.check : hash('sha256', content) === part.sha256;
  return isCurrent ? parseManifest(part.path, decodeManifest(part.path, content)) : undefined;
}

/**
 * Fetches the add-on's manifests and returns its objects. Under `--check`, it returns undefined if a manifest is not on
 * the host yet.
 * @throws BadInput for an invalid or empty manifest
 */
export async function loadObjects(context: Context, addon: Addon): Promise<readonly KubeObject[] | undefined> {
  noteSkippedFiles(context, addon);
  noteConfusingCharacters(context, addon);
  const parts = listParts(addon.name, addon.source);
  const inline = parseKubeObjects(addon.objects.map(revealAll));
  const stored = parts.flatMap((part) => ('objects' in part ? [] : part.resources));
  const needsGit = parts.some((part) => 'needsGit' in part && part.needsGit);
  if (needsGit && !(await context.read(hasGitProbe))) await context.ensure(pkg('git'));
  if (stored.length > 0)
    await context.ensure(directory(cacheDirectory(addon.name), { ...rootDirectory, mode: 0o700 }), stored);
  const contents = await Promise.all(parts.map((part) => readPart(context, part)));
  if (contents.includes(undefined)) return undefined;
  const upstream = contents.flatMap((objects) => objects ?? []);
  // An empty source is far more often a mistake than a request to delete everything.
  if (parts.length > 0 && upstream.length === 0) {
    throw badInput(`the ${addon.source?.type} of add-on ${addon.name} contains no objects`, {
      fix: 'check its files; to remove the add-on, set `state: absent`',
    });
  }
  return [...parseKubeObjects(addon.patch(upstream)), ...inline].map((object) => inNamespace(object, addon.namespace));
}

/** Returns the titles of the inline objects that hold secret values. */
export const listSensitive = ({ objects, namespace }: Addon): readonly string[] =>
  objects
    .filter((object) => JSON.stringify(object) !== JSON.stringify(revealAll(object)))
    .flatMap((object) => parseKubeObjects([revealAll(object)]))
    .map((object) => describeObject(inNamespace(object, namespace)));

/** The API server ignores the namespace of any other cluster-scoped object. */
const clusterScoped =
  /^(?:Namespace|Node|PersistentVolume|CustomResourceDefinition|APIService|CSIDriver|ClusterRole(?:Binding)?|ClusterIssuer|(?:Storage|Priority|Runtime|Ingress|Gateway)Class|(?:Mutating|Validating)(?:WebhookConfiguration|AdmissionPolicy(?:Binding)?))$/;

function inNamespace(object: KubeObject, fallback: string | undefined): KubeObject {
  const { namespace: own, ...metadata } = object.metadata;
  const namespace = clusterScoped.test(object.kind) ? undefined : own || fallback;
  return { ...object, metadata: { ...metadata, name: object.metadata.name, ...(namespace && { namespace }) } };
}
