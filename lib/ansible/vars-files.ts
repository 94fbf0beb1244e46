import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { extname, join, relative } from 'node:path';
import { didYouMean } from '../core/suggest.ts';
import type { PathFormatter } from '../inventory/locations.ts';
import type { LocatedNote } from '../inventory/problems.ts';
import { parseVarsYaml } from '../inventory/yaml-tree.ts';
import type { Environment } from '../secrets/index.ts';
import { vaultMessage } from './jinja.ts';
import type { Membership } from './membership.ts';
import { addProblem, type ParsedInventory, type Vars } from './parsed-inventory.ts';

/** In both methods, `skipFolder` is a folder that konverge reads and checks by its own rules. */
export interface VarsResolver {
  /** Returns a host's effective vars. Files are read on first use, and their problems are added to the inventory's. */
  forHost(host: string, skipFolder?: string): Vars;
  /** Returns notes on files that match no group or host. A misspelled name would otherwise be ignored silently. */
  findUnmatchedFiles(skipFolder?: string): readonly LocatedNote[];
}

interface VarsContext {
  readonly inventory: ParsedInventory;
  readonly env: Environment;
  readonly formatPath: PathFormatter;
}

/**
 * Resolves vars by Ansible's precedence ("Understanding variable precedence", 4 to 10, without a playbook's vars).
 * From lowest to highest: group vars in the inventory, group_vars/all, other group_vars, host vars in the inventory,
 * host_vars. `folder` is the directory of the inventory file.
 */
export function createVarsResolver(folder: string, membership: Membership, context: VarsContext): VarsResolver {
  const { inventory, formatPath } = context;
  const groupFolder = join(folder, 'group_vars');
  const hostFolder = join(folder, 'host_vars');
  const readGroupVars = cachedReader(groupFolder, context);
  const readHostVars = cachedReader(hostFolder, context);
  return {
    findUnmatchedFiles: (skipFolder) => [
      ...(skipFolder === groupFolder
        ? []
        : findUnmatched(groupFolder, 'group', ['all', ...inventory.groups.keys()], formatPath)),
      ...findUnmatched(hostFolder, 'host', [...inventory.hosts.keys()], formatPath),
    ],
    forHost(host, skipFolder) {
      const groups = membership.groupsOf(host);
      const layers = [
        ...groups.map((group) => inventory.groups.get(group)?.vars),
        ...(skipFolder === groupFolder ? [] : groups.map((group) => readGroupVars(group))),
        inventory.hosts.get(host)?.vars,
        readHostVars(host),
      ];
      return new Map(layers.flatMap((layer) => [...(layer ?? [])]));
    },
  };
}

function cachedReader(folder: string, context: VarsContext): (name: string) => Vars {
  const cache = new Map<string, Vars>();
  return (name) => {
    const vars = cache.get(name) ?? readVars(folder, name, context);
    cache.set(name, vars);
    return vars;
  };
}

/** The extensions of vars files, in Ansible's search order (`find_vars_files` in its loader). */
const extensions: readonly string[] = ['', '.yml', '.yaml', '.json'];

/** Reads the first existing path for a group or host. If it is a directory, reads every vars file in it. */
function readVars(folder: string, name: string, context: VarsContext): Vars {
  const { inventory, formatPath } = context;
  const [first, ...shadowed] = extensions.map((extension) => join(folder, `${name}${extension}`)).filter(existsSync);
  if (first === undefined) return new Map();
  for (const path of shadowed) {
    const message = `is ignored, as in Ansible, because ${formatPath(first)} exists`;
    const fix = statSync(first).isDirectory() ? `move it into ${relative(folder, first)}/` : 'keep only one of them';
    inventory.notes.push({ origin: { file: formatPath(path) }, path: [], message, fix });
  }
  return new Map(listFiles(first).flatMap((file) => [...readVarsFile(file, context)]));
}

/** Skips hidden files, editor backups and files with other extensions. */
function listFiles(path: string): readonly string[] {
  if (!statSync(path).isDirectory()) return [path];
  const names = readdirSync(path).filter((name) => !name.startsWith('.') && !name.endsWith('~'));
  return names.toSorted().flatMap((name) => {
    const child = join(path, name);
    const isDirectory = statSync(child, { throwIfNoEntry: false })?.isDirectory() === true;
    return (isDirectory ? [''] : extensions).includes(extname(name)) && existsSync(child) ? listFiles(child) : [];
  });
}

function readVarsFile(path: string, { inventory, env, formatPath }: VarsContext): Vars {
  const text = readFileSync(path, 'utf8');
  const file = formatPath(path);
  if (text.startsWith('$ANSIBLE_VAULT')) {
    const fix = 'run ansible-vault decrypt on it, or move it away and set the vars you need as name: !env NAME';
    addProblem(inventory, { file, line: 1 }, vaultMessage, fix);
    return new Map();
  }
  const { tree, problems } = parseVarsYaml(text, file, env, { dialect: 'ansible', notes: inventory.notes });
  inventory.problems.push(...problems);
  return new Map(tree?.entries);
}

function findUnmatched(
  folder: string,
  kind: 'group' | 'host',
  names: readonly string[],
  formatPath: PathFormatter,
): readonly LocatedNote[] {
  if (!existsSync(folder)) return [];
  const files = readdirSync(folder)
    .filter((file) => /^[^.][^.]*(?:\.ya?ml|\.json|)$(?<!~)/.test(file) && !names.includes(stripExtension(file)))
    .toSorted();
  if (files[0] === undefined) return [];
  const fix = files.length === 1 ? didYouMean(stripExtension(files[0]), names) : undefined;
  const message = `ignored files that match no ${kind}: ${files.join(', ')}`;
  return [{ origin: { file: formatPath(folder) }, path: [], message, ...(fix === undefined ? {} : { fix }) }];
}

const stripExtension = (file: string): string => file.replace(/\.(?:ya?ml|json)$/, '');
