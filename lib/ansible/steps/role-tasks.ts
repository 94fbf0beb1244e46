// Splits the task files of a role into the text of each task, with its tags. It interprets nothing else.

import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { type Document, isMap, isSeq, parseDocument } from 'yaml';
import { readTextFile } from '../../core/input-file.ts';
import { isPlainMap } from '../../core/objects.ts';
import { listEntriesBelow } from '../../core/paths.ts';
import { requireText } from '../../core/text.ts';

type Tags = readonly string[];

export interface TaskText {
  /** The path in the role. */
  readonly file: string;
  /** With its comments. The text of a block ends at its first task. */
  readonly text: string;
  /** The tags of each `include_tasks` that leads to the task, and then its own. Ansible must select each list. */
  readonly tagLists: readonly Tags[];
  /** Its module and keywords. */
  readonly keys: readonly string[];
}

export interface RoleTasks {
  /** In Ansible's order, with the files that are included by a literal name. */
  readonly main: readonly TaskText[];
  /** The tasks of the remaining files. */
  readonly others: readonly TaskText[];
}

/** What a task gets from the blocks and files around it. */
interface Scope {
  readonly includes: readonly Tags[];
  readonly tags: Tags;
  readonly files: readonly string[];
}

const emptyScope: Scope = { includes: [], tags: [], files: [] };

export function readRoleTasks(role: string): RoleTasks {
  const files = listYamlFiles(role, 'tasks');
  const start = files.find((file) => /^tasks\/main(?:\.\w+)?$/.test(file));
  const main = start === undefined ? [] : readTaskFile(role, start, emptyScope);
  const others: TaskText[] = [];
  for (const path of files)
    if (![...main, ...others].some(({ file }) => file === path)) others.push(...readTaskFile(role, path, emptyScope));
  return { main, others };
}

/** Returns the tags that the tasks have, each once. */
export const listTaskTags = ({ main, others }: RoleTasks): Tags => [
  ...new Set([...main, ...others].flatMap(({ tagLists }) => tagLists.flat())),
];

/** Lists the files below a folder of the role that Ansible can read as YAML, as paths in the role. Hidden ones are not the author's. */
export function listYamlFiles(role: string, folder: string): readonly string[] {
  if (!existsSync(join(role, folder))) return [];
  return listEntriesBelow(join(role, folder))
    .filter((entry) => !entry.isDirectory() && /^main$|^[^.].*\.(?:ya?ml|json)$/.test(entry.name))
    .map((entry) => relative(role, join(entry.parentPath, entry.name)))
    .toSorted();
}

/** @throws BadInput if the file is not text */
export const readRoleFile = (role: string, file: string): string =>
  requireText(join(role, file), readTextFile(join(role, file)));

function readTaskFile(role: string, file: string, outer: Scope): readonly TaskText[] {
  const text = readRoleFile(role, file);
  const document = parseDocument(text, { uniqueKeys: false, merge: true, logLevel: 'error' });
  const tasks = listTasks(document, document.contents, outer.tags);
  // An encrypted file has no list.
  if (tasks.length === 0) return [{ file, text, tagLists: [...outer.includes, outer.tags], keys: [] }];
  const starts = tasks.map(({ offset }, i) => (i === 0 ? 0 : findStart(text, offset)));
  return tasks.flatMap((task, i) => [
    {
      file,
      text: text.slice(starts[i], starts[i + 1]),
      tagLists: [...outer.includes, task.tags],
      keys: listKeys(task),
    },
    ...readIncluded(role, file, task, { ...outer, files: [...outer.files, file] }),
  ]);
}

interface Task {
  readonly offset: number;
  readonly values: Readonly<Record<string, unknown>>;
  readonly inherited: Tags;
  /** The inherited tags and its own. */
  readonly tags: Tags;
}

function listTasks(document: Document, list: unknown, inherited: Tags): readonly Task[] {
  return (isSeq(list) ? list.items : []).flatMap((node) => {
    if (!isMap(node)) return [];
    const values: unknown = node.toJS(document, { maxAliasCount: -1 });
    if (!isPlainMap(values)) return [];
    const tags = addTags(inherited, values['tags']);
    const nested = ['block', 'rescue', 'always'].flatMap((key) => listTasks(document, node.get(key), tags));
    return [{ offset: node.range?.[0] ?? 0, values, inherited, tags }, ...nested].toSorted(
      (a, b) => a.offset - b.offset,
    );
  });
}

function listKeys({ values }: Task): readonly string[] {
  const { action } = values;
  const module = isPlainMap(action) ? action['module'] : action;
  return [...Object.keys(values), ...(typeof module === 'string' ? module.split(/\s/, 1) : [])];
}

function addTags(tags: Tags, value: unknown): Tags {
  const added = typeof value === 'string' ? value.split(',') : [value ?? []].flat(Infinity).map(String);
  return [...new Set([...tags, ...added.map((tag) => tag.trim())])];
}

/** A task starts at its dash, or at the comments directly above it. */
const findStart = (text: string, offset: number): number =>
  offset - (/(?<=\n)(?: *#.*\n)* *-\s+(?:&\S+\s+)?$/.exec(text.slice(0, offset))?.[0].length ?? 0);

function readIncluded(
  role: string,
  from: string,
  { values, inherited, tags }: Task,
  scope: Scope,
): readonly TaskText[] {
  const [action = '', args] =
    Object.entries(values).find(([key]) => /^(?:ansible\.(?:builtin|legacy)\.)?(?:import|include)_tasks$/.test(key)) ??
    [];
  const options = { ...(isPlainMap(values['args']) && values['args']), ...(isPlainMap(args) ? args : { file: args }) };
  const { file: name, apply }: Readonly<Record<string, unknown>> = options;
  if (typeof name !== 'string') return [];
  const candidates = [dirname(from), 'tasks', '.'].map((folder) => join(folder, name.replace(/^file=/, '')));
  const file = candidates.find((path) => existsSync(join(role, path)));
  if (file === undefined || scope.files.includes(file)) return [];
  if (action.endsWith('import_tasks')) return readTaskFile(role, file, { ...scope, tags });
  const applied = addTags(inherited, isPlainMap(apply) ? apply['tags'] : undefined);
  return readTaskFile(role, file, { ...scope, includes: [...scope.includes, tags], tags: applied });
}
