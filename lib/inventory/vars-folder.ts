import { basename, join } from 'node:path';
import { readInputFile } from '../core/input-file.ts';
import { closest, didYouMean, editDistance } from '../core/suggest.ts';
import type { PathFormatter } from './locations.ts';
import { abbreviateNames, type LocatedNote, type LocatedProblem } from './problems.ts';
import { type MapTree, mergeMaps } from './tree.ts';
import { parseWithoutIdentity } from './undecrypted.ts';
import { parseVarsFile, type VarsFileContext } from './vars-file.ts';
import {
  describeMisnamed,
  getKind,
  isUnrelated,
  listNames,
  listVarsFiles,
  type SkippedPath,
  varsFileStem,
} from './vars-names.ts';

/** The content of group_vars or host_vars. */
export interface VarsFolder {
  /** Vars by group or host. One without a file is absent. */
  readonly vars: ReadonlyMap<string, MapTree>;
  /** The groups or hosts with a file that could not be parsed. */
  readonly incomplete: ReadonlySet<string>;
  readonly problems: readonly LocatedProblem[];
  readonly notes: readonly LocatedNote[];
}

export interface FolderLayout {
  readonly path: string;
  readonly kind: 'group' | 'host';
  /** The names of the groups or hosts. */
  readonly owners: readonly string[];
  /** An Ansible inventory uses the folder too, so only NAME.yaml and NAME.yml are taken to be konverge's. */
  readonly isShared?: boolean;
  /** The folder is the project's own directory, where other files are expected. */
  readonly isProject?: boolean;
}

export interface FolderOptions extends Pick<VarsFileContext, 'env' | 'decrypt' | 'decryptVault'> {
  readonly formatPath: PathFormatter;
  /** What is encrypted for others is a note instead of a problem. */
  readonly isIdentityOptional?: boolean;
}

/** Returns the name of a group's vars file without the extension: `controlPlane` → `control-plane`. */
export function groupFileName(group: string): string {
  return group.replaceAll(/([a-z0-9])([A-Z])/g, '$1-$2').toLowerCase();
}

/** Reads and decrypts the file and the directory of each group or host. Whatever else may hold vars is reported. */
export function readVarsFolder(
  layout: FolderLayout,
  { formatPath, isIdentityOptional = false, ...options }: FolderOptions,
): VarsFolder {
  const skipped: SkippedPath[] = [];
  const problems: LocatedProblem[] = [];
  const notes: LocatedNote[] = [];
  const vars = new Map<string, MapTree>();
  const incomplete = new Set<string>();
  const contents: Buffer[] = [];

  const folder = layout.isProject === true ? layout.path : join(layout.path, '..');
  for (const { owner, path } of findSources(layout, formatPath, skipped)) {
    const before = skipped.length;
    for (const file of listVarsFiles(path, skipped)) {
      const bytes = readInputFile(file);
      if (Buffer.isBuffer(bytes)) contents.push(bytes);
      const context = { file: formatPath(file), folder, ...options };
      const { tree, ...parsed } = isIdentityOptional
        ? parseWithoutIdentity(file, bytes, context, notes)
        : parseVarsFile(bytes, context);

      const previous = vars.get(owner);
      problems.push(...parsed.problems);
      if (tree === undefined) incomplete.add(owner);
      else vars.set(owner, previous === undefined ? tree : mergeMaps(previous, tree));
    }
    if (skipped.slice(before).some(({ isError }) => isError)) incomplete.add(owner);
  }

  // A `!file` tag may read it.
  const isNamed = (path: string): boolean =>
    contents.some((bytes) => bytes.includes('!file') && bytes.includes(join(basename(layout.path), basename(path))));
  for (const { path, message, fix, isError, isFault } of skipped) {
    const located = { origin: { file: formatPath(path) }, path: [], message, fix };
    if (isError) problems.push(located);
    else notes.push(isFault === true && !isNamed(path) ? { ...located, faultId: 'unread-vars-file' } : located);
  }
  return { vars, incomplete, problems, notes };
}

interface Source {
  readonly owner: string;
  readonly path: string;
}

/** Returns files before directories, which therefore take precedence. */
function findSources(layout: FolderLayout, formatPath: PathFormatter, skipped: SkippedPath[]): readonly Source[] {
  const { kind, owners, isShared = false } = layout;
  const ownerByStem = new Map(owners.map((owner) => [kind === 'group' ? groupFileName(owner) : owner, owner]));
  const files = new Map<string, Source>();
  const directories: Source[] = [];

  const names = listNames(layout.path, skipped);
  for (const name of names) {
    const path = join(layout.path, name);
    const owner = ownerByStem.get(name) ?? ownerByStem.get(varsFileStem(name) ?? '');
    const duplicate = files.get(owner ?? '');
    if (owner === undefined) {
      const unmatched = isUnrelated(name, names) ? undefined : describeUnmatched(name, layout, [...ownerByStem.keys()]);
      if (unmatched !== undefined)
        skipped.push({ ...unmatched, isFault: isMeantToBeRead(name, names, layout, [...ownerByStem.keys()]) });
    } else if (isShared && !isYamlFile(name)) {
      const message = 'belongs to the Ansible inventory, so only its connection vars are read';
      skipped.push({ path, message, fix: `set konverge's vars in ${groupFileName(owner)}.yaml`, isError: false });
    } else if (getKind(path) === 'directory') directories.push({ owner, path });
    else if (duplicate === undefined) files.set(owner, { owner, path });
    else {
      const message = `is for the same ${kind} as ${formatPath(duplicate.path)}`;
      skipped.push({ path, message, fix: 'keep only one of them', isError: true });
    }
  }
  return [...files.values(), ...directories];
}

const isYamlFile = (name: string): boolean => /\.ya?ml(?:\.age)?$/i.test(name);

/** A YAML file for an unknown group is an error. One for an unknown host may belong to another inventory in the folder. */
function describeUnmatched(name: string, layout: FolderLayout, stems: readonly string[]): SkippedPath | undefined {
  const { kind } = layout;
  const path = join(layout.path, name);
  const isDirectory = getKind(path) === 'directory';
  if (isDirectory && !listNames(path, []).some((child) => isYamlFile(child) || /^(?:vars|main)$/.test(child)))
    return undefined;
  const stem = varsFileStem(name) ?? (isDirectory || /^[^.~#]+$/.test(name) ? name : undefined);
  if (stem === undefined) return describeMisnamed(path, name, stems);
  if (layout.isProject === true && !isYamlFile(name)) return undefined;
  const files = stems.map((known) => `${known}.yaml`);
  const choices = kind === 'group' ? files.join(', ') : abbreviateNames(files);
  return {
    path,
    message: `matches no ${kind}, so its vars ${kind === 'group' ? 'would apply to no host' : 'are ignored'}`,
    fix: [didYouMean(stem, stems), `rename it to one of ${choices}`].filter(Boolean).join(' '),
    isError: kind === 'group' ? isYamlFile(name) && !isDirectory : stems.includes(stem.toLowerCase()),
  };
}

/** Whether an entry that is not read has a misspelled name, rather than another purpose or another inventory. */
function isMeantToBeRead(
  name: string,
  siblings: readonly string[],
  layout: FolderLayout,
  stems: readonly string[],
): boolean {
  if (layout.isShared === true || layout.isProject === true || /\.(?:disabled|off|bak|old|orig)$/i.test(name))
    return false;

  const [, base = '', extension = ''] = /^(.+)\.([a-z]+)$/i.exec(name) ?? [];
  if (stems.includes(base)) return /^te?xt$/i.test(extension) || editDistance(extension.toLowerCase(), 'yaml') <= 1;

  const stem = varsFileStem(name) ?? name;
  if (layout.kind === 'group')
    return getKind(join(layout.path, name)) === 'directory' || closest(stem, stems) !== undefined;

  const hasEntry = (host: string): boolean => siblings.some((other) => (varsFileStem(other) ?? other) === host);
  return stems.some((host) => withoutSeparators(host) === withoutSeparators(stem) && !hasEntry(host));
}

/** One between two digits stays, because 10.0.1.11 is not 10.0.11.1. */
const withoutSeparators = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll(/[-_.]/g, '.')
    .replaceAll(/(?<!\d)\.|\.(?!\d)/g, '');
