// Reads the plays of a playbook as data. Their tasks and roles are not read.

import { dirname, resolve } from 'node:path';
import { readTextFile } from '../core/input-file.ts';
import type { MapTree, Origin, VarTree } from '../inventory/tree.ts';
import { getKind } from '../inventory/vars-names.ts';
import { parseTree } from '../inventory/yaml-tree.ts';
import type { Layer, VarsContext } from './vars-files.ts';

export interface Play {
  readonly origin: Origin;
  /** Its `playbook_dir`, which has the group_vars and host_vars that it reads. */
  readonly folder: string;
  readonly keywords: MapTree['entries'];
  /** The keyword `vars` of the play, and then that of each `import_playbook` around it. */
  readonly vars: readonly Layer[];
}

export const listItems = (tree: VarTree | undefined): readonly VarTree[] => {
  if (tree === undefined || (tree.kind === 'leaf' && tree.value === null)) return [];
  return tree.kind === 'list' ? tree.items : [tree];
};

export const textOf = (tree: VarTree | undefined): string | undefined =>
  tree?.kind === 'leaf' && typeof tree.value === 'string' ? tree.value : undefined;

const importKeywords = ['import_playbook', 'ansible.builtin.import_playbook', 'ansible.legacy.import_playbook'];

/** Returns the plays in order, with those of imported playbooks. What cannot be read gets a note. */
export function readPlays(path: string, context: VarsContext, parents: readonly string[] = []): readonly Play[] {
  const folder = dirname(path);
  return readEntries(path, context).flatMap(({ origin, entries: keywords }): readonly Play[] => {
    const vars = listItems(keywords.get('vars')).flatMap((tree) => (tree.kind === 'map' ? [tree.entries] : []));
    const name = importKeywords.map((keyword) => textOf(keywords.get(keyword))).find(Boolean);
    if (name === undefined) return [{ origin, folder, keywords, vars }];
    const imported = resolve(folder, name.replace(/^\{\{\s*playbook_dir\s*\}\}/, '.'));
    if (getKind(imported) === 'file' && !parents.includes(imported))
      return readPlays(imported, context, [...parents, path]).map((play) => ({
        ...play,
        vars: [...play.vars, ...vars],
      }));
    const message = `konverge cannot find the playbook ${name}, so its roles do not get the vars of those plays`;
    context.inventory.notes.push({ origin, path: [], message });
    return [];
  });
}

function readEntries(path: string, { inventory, formatPath }: VarsContext): readonly MapTree[] {
  const origin = { file: formatPath(path) };
  const content = readTextFile(path);
  if (content.text === undefined) {
    inventory.problems.push({ origin, path: [], message: content.problem, fix: content.fix });
    return [];
  }
  // Problems in tasks are for Ansible to report.
  const { tree, problems } = parseTree(content.text, origin, {}, { dialect: 'ansible', notes: [] });
  if (tree?.kind === 'list') return tree.items.filter((item) => item.kind === 'map');
  const notPlaybook = { origin, path: [], message: 'is not a list of plays', fix: 'pass a playbook' };
  inventory.problems.push(...(tree === undefined ? problems : [notPlaybook]));
  return [];
}
