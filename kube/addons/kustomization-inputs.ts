// Finds what a kustomization in the project refers to.

import { existsSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import { badInput } from '../../lib/index.ts';
import { getAtPath, isPlainMap, publicUrl } from '../../lib/internal.ts';
import { parseManifestDocuments, readManifestFile } from './manifest-file.ts';

export interface KustomizationFile {
  readonly path: string;
  readonly folder: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** kustomize also takes `git@host:repo`, `ssh://` and `github.com/owner/repo`. */
export const isRemoteKustomization = (location: string): boolean =>
  /^(?:git::|[a-z]+:\/\/|[\w.-]+@[\w.-]+:|github\.com[/:])/.test(location);

export const isInside = (folder: string, path: string): boolean => `${path}${sep}`.startsWith(join(folder, sep));

const fileNames = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];

/** The fields whose entries yield objects, so that a file with those objects can take their place. */
export const objectFields: readonly string[] = ['resources', 'bases'];

/** The other fields that may name a kustomization. kustomize refuses single files outside a kustomization's folder. */
const pluginFields = ['components', 'generators', 'transformers', 'validators'];

const fileFields = ['crds', 'configurations', 'patches', 'patchesStrategicMerge', 'patchesJson6902', 'replacements'];

const listEntries = ({ fields }: KustomizationFile, names: readonly string[]): readonly string[] =>
  names
    .flatMap((name): unknown[] => [fields[name]].flat())
    .map((entry) => getAtPath(entry, ['path']) ?? entry)
    .filter((entry) => typeof entry === 'string');

function readKustomization(folder: string): KustomizationFile | undefined {
  const path = fileNames.map((name) => join(folder, name)).find((candidate) => existsSync(candidate));
  if (path === undefined) return undefined;
  const [document] = parseManifestDocuments(path, readManifestFile(path));
  return { path, folder, fields: isPlainMap(document) ? document : {} };
}

/**
 * Reads the kustomization in a folder, and the local ones that it refers to at any depth.
 * @throws BadInput if the folder has none
 */
export function readKustomizations(folder: string): readonly KustomizationFile[] {
  const found: KustomizationFile[] = [];
  const folders = new Set([folder]);
  for (const base of folders) {
    const file = readKustomization(base);
    if (file === undefined) continue;
    found.push(file);
    for (const entry of listEntries(file, [...objectFields, ...pluginFields])) folders.add(resolve(base, entry));
  }
  if (found.length > 0) return found;
  throw badInput(`${folder} contains no kustomization.yaml`, {
    fix: 'name the folder of a kustomization, relative to the inventory file',
  });
}

/** Returns the folders that contain all of these kustomizations, without those inside another. */
export const listInputs = (files: readonly KustomizationFile[]): readonly string[] =>
  files
    .map(({ folder }) => folder)
    .filter((path) => !files.some(({ folder }) => folder !== path && isInside(folder, path)));

/** Returns the URLs among a kustomization's resources. @throws BadInput for a URL in another field, which cannot be pinned */
export function listRemoteEntries(file: KustomizationFile): readonly string[] {
  const other = listEntries(file, [...pluginFields, ...fileFields]).find(isRemoteKustomization);
  if (other === undefined) return listEntries(file, objectFields).filter(isRemoteKustomization);
  throw badInput(`${file.path}: ${publicUrl(other)} cannot be pinned, because it is not in resources`, {
    fix: 'copy it into the project, and refer to the copy',
  });
}
