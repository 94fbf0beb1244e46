import { existsSync, lstatSync } from 'node:fs';
import { join, relative } from 'node:path';
import { readInputFile } from '../core/input-file.ts';
import { didYouMean } from '../core/suggest.ts';
import type { PathFormatter } from '../inventory/locations.ts';
import type { LocatedNote, LocatedProblem } from '../inventory/problems.ts';
import { isSensitive, treeAt, type VarTree } from '../inventory/tree.ts';
import { parseVarsFile } from '../inventory/vars-file.ts';
import type { FolderOptions } from '../inventory/vars-folder.ts';
import {
  describeMisnamed,
  getKind,
  isUnrelated,
  listNames,
  listVarsFiles,
  type SkippedPath,
  varsFileStem,
} from '../inventory/vars-names.ts';
import { type Membership, priorityKey } from './membership.ts';
import type { ParsedInventory, Vars } from './parsed-inventory.ts';

/** In both methods, `skipFolder` is a folder that konverge reads and checks by its own rules. */
export interface VarsResolver {
  /** Returns a host's effective vars. Files are read on first use, and their problems are added to the inventory's. */
  forHost(host: string, skipFolder?: string): Vars;
  /** Returns the layers that `forHost` combines, in rising precedence. */
  listLayers(host: string, skipFolder?: string): readonly Layer[];
  /** Returns notes on files that match no group or host. A misspelled name would otherwise be ignored silently. */
  findUnmatchedFiles(skipFolder?: string): readonly LocatedNote[];
  /** Why the vars of a file that `forHost` needed are missing, entirely or in part. */
  readonly unreadable: readonly LocatedProblem[];
}

export type Layer = Iterable<readonly [string, VarTree]>;

export interface VarsContext extends FolderOptions {
  readonly inventory: ParsedInventory;
  /** The setting `hash_behaviour = merge`. */
  readonly mergesMaps?: boolean;
  /** The vars plugin of SOPS is enabled, so its files count. Their keys are plain text. */
  readonly hasSops?: boolean;
}

/** A later layer replaces a var. If Ansible would merge two maps, it has to supply the result. */
export function combineLayers(layers: readonly Layer[], mergesMaps = false): Vars {
  const vars: Vars = new Map();
  for (const layer of layers)
    for (const [name, tree] of layer) {
      const earlier = vars.get(name);
      const isMerged =
        mergesMaps && tree.kind === 'map' && tree !== earlier && (earlier?.kind === 'map' || isMergedMap(earlier));
      vars.set(name, isMerged ? { kind: 'leaf', origin: tree.origin, value: undefined, ...mergedMap } : tree);
    }
  return vars;
}

const mergedMap = {
  problem: { message: 'is merged with another map by hash_behaviour', fix: 'merge the maps with the filter combine' },
  needsAnsible: true,
} as const;

const isMergedMap = (tree: VarTree | undefined): boolean => tree?.kind === 'leaf' && tree.problem === mergedMap.problem;

/**
 * Resolves vars by Ansible's precedence ("Understanding variable precedence", 4 to 10).
 * From lowest to highest: group vars in the inventory, group_vars/all, other group_vars, host vars in the inventory,
 * host_vars. `folders` have a group_vars and host_vars each, and a later one takes precedence.
 */
export function createVarsResolver(
  folders: readonly string[],
  membership: Membership,
  context: VarsContext,
): VarsResolver {
  const { inventory, formatPath } = context;
  const unreadable: LocatedProblem[] = [];
  const read = cachedReader({ ...context, unreadable });
  const listFolders = (name: string, skipFolder?: string): readonly string[] =>
    folders.map((folder) => join(folder, name)).filter((folder) => folder !== skipFolder);
  const listLayers: VarsResolver['listLayers'] = (host, skipFolder) => {
    const groups = membership.groupsOf(host);
    const groupFolders = listFolders('group_vars', skipFolder);
    return [
      ...groups.map((group) => [...(inventory.groups.get(group)?.vars ?? [])].filter(([name]) => name !== priorityKey)),
      ...groupFolders.flatMap((folder) => read(folder, 'all')),
      ...groupFolders.flatMap((folder) => groups.slice(1).flatMap((group) => read(folder, group))),
      inventory.hosts.get(host)?.vars ?? [],
      ...listFolders('host_vars').flatMap((folder) => read(folder, host)),
    ];
  };
  return {
    unreadable,
    listLayers,
    forHost: (host, skipFolder) => combineLayers(listLayers(host, skipFolder), context.mergesMaps),
    findUnmatchedFiles: (skipFolder) => [
      ...listFolders('group_vars', skipFolder).flatMap((folder) =>
        findUnmatched(folder, 'group', ['all', 'ungrouped', ...inventory.groups.keys()], formatPath),
      ),
      ...listFolders('host_vars').flatMap((folder) =>
        findUnmatched(folder, 'host', [...inventory.hosts.keys()], formatPath),
      ),
    ],
  };
}

type ReadContext = VarsContext & { readonly unreadable: LocatedProblem[] };

function cachedReader(context: ReadContext): (folder: string, name: string) => readonly Layer[] {
  const cache = new Map<string, readonly Layer[]>();
  return (folder, name) => cache.getOrInsertComputed(`${folder}/${name}`, () => readVars(folder, name, context));
}

/** The extensions of vars files, in Ansible's search order (`find_vars_files` in its loader). */
const extensions: readonly string[] = ['', '.yml', '.yaml', '.json'];

/** Encrypted files are konverge's addition. They are read after the file or directory that Ansible reads. */
const encryptedExtensions: readonly string[] = ['.yml.age', '.yaml.age', '.json.age'];

const sopsExtensions: readonly string[] = ['.sops.yaml', '.sops.yml', '.sops.json'];

/** Reads the first existing path for a group or host. If it is a directory, reads every vars file in it. */
function readVars(folder: string, name: string, context: ReadContext): readonly Layer[] {
  const { inventory, unreadable, hasSops, formatPath } = context;
  const findPaths = (suffixes: readonly string[]): readonly string[] =>
    suffixes.map((suffix) => join(folder, `${name}${suffix}`)).filter(isPresent);
  const [first, ...shadowed] = findPaths(extensions);
  for (const path of shadowed) {
    const message = `is ignored, as in Ansible, because ${formatPath(first ?? '')} exists`;
    const fix =
      first !== undefined && getKind(first) === 'directory'
        ? `move it into ${relative(folder, first)}/`
        : 'keep only one of them';
    inventory.notes.push({ origin: { file: formatPath(path) }, path: [], message, fix });
  }
  const skipped: SkippedPath[] = [];
  const paths = [
    ...(first === undefined ? [] : [first]),
    ...findPaths(hasSops === true ? sopsExtensions : []),
    ...findPaths(encryptedExtensions),
  ];
  const layers = paths
    .flatMap((path) => listVarsFiles(path, skipped))
    .map((path) => readVarsFile(path, join(folder, '..'), context));
  // Ansible skips these too, so they do not stop a run.
  inventory.notes.push(...skipped.map((entry) => toNote(entry, formatPath)));
  unreadable.push(...skipped.filter(({ isError }) => isError).map((entry) => toNote(entry, formatPath)));
  return layers;
}

/** Reads one file. The path of `!file` starts in `folder`. */
export function readVarsFile(path: string, folder: string, context: ReadContext): Layer {
  const { inventory, unreadable, env, decrypt, decryptVault, formatPath } = context;
  const options = { file: formatPath(path), env, decrypt, decryptVault, folder, notes: inventory.notes };
  const { tree, problems } = parseVarsFile(readInputFile(path), { ...options, dialect: 'ansible' });
  inventory.problems.push(...problems);
  unreadable.push(...problems.filter((problem) => !isAboutSecret(problem, tree)));
  return tree?.entries ?? [];
}

/** An unset `!env` or an undecrypted `!age` affects only its own var, which is still listed. */
function isAboutSecret({ path }: LocatedProblem, tree: VarTree | undefined): boolean {
  const node = tree && treeAt(tree, path);
  return node?.kind === 'leaf' && isSensitive(node);
}

/** Also true for a symbolic link without a target, which must be reported. */
function isPresent(path: string): boolean {
  try {
    return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch {
    // findUnmatched reports a folder that cannot be listed.
    return false;
  }
}

export const toNote = ({ path, message, fix }: SkippedPath, formatPath: PathFormatter): LocatedProblem => ({
  origin: { file: formatPath(path) },
  path: [],
  message,
  fix,
});

function findUnmatched(
  folder: string,
  kind: 'group' | 'host',
  names: readonly string[],
  formatPath: PathFormatter,
): readonly LocatedNote[] {
  if (!existsSync(folder)) return [];
  const known = new Set(
    names.flatMap((name) => [...extensions, ...encryptedExtensions].map((suffix) => name + suffix)),
  );
  const skipped: SkippedPath[] = [];
  const siblings = listNames(folder, skipped);
  const files: string[] = [];
  for (const file of siblings.filter((name) => !known.has(name) && !isUnrelated(name, siblings))) {
    const path = join(folder, file);
    const stem = varsFileStem(file);
    if (stem !== undefined && known.has(stem)) {
      const message = 'is ignored, as in Ansible, because its extension is not in lower case';
      skipped.push({
        path,
        message,
        fix: `rename it to ${stem}${file.slice(stem.length).toLowerCase()}`,
        isError: false,
      });
    } else if (stem !== undefined || /^[^.~#]+$/.test(file) || getKind(path) === 'directory') files.push(file);
    else skipped.push(...[describeMisnamed(path, file, names)].filter((entry) => entry !== undefined));
  }
  const notes = skipped.map((entry) => toNote(entry, formatPath));
  if (files[0] === undefined) return notes;
  const fix = files.length === 1 ? didYouMean(varsFileStem(files[0]) ?? files[0], names) : undefined;
  const message = `ignored files that match no ${kind}: ${files.join(', ')}`;
  return [{ origin: { file: formatPath(folder) }, path: [], message, ...(fix === undefined ? {} : { fix }) }, ...notes];
}
