import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Document, isMap, isScalar, parseDocument } from 'yaml';
import { badInput } from '../../core/errors.ts';
import type { VarPath } from '../../inventory/tree.ts';
import { groupFileName } from '../../inventory/vars-folder.ts';
import type { AnsibleInventory } from '../read-inventory.ts';
import { formatFileLine, renderHostsFile } from './hosts-file.ts';
import { placeVars } from './placement.ts';
import type { TranslatedVar, Translation } from './translate.ts';
import { inferVars } from './translate-inventory.ts';

interface WriteOptions {
  /** The output directory. It must be empty or missing. */
  readonly folder: string;
  /** The project's group_vars, which are the templates for the new files. */
  readonly varsFolder: string;
  /** The groups that may have a vars file. */
  readonly groups: readonly string[];
}

/** Writes hosts.ts and group_vars/ for a translated inventory. @throws BadInput if the directory is not empty */
export function writeInventory(
  { folder, varsFolder, groups }: WriteOptions,
  inventory: AnsibleInventory,
  translations: ReadonlyMap<string, Translation>,
): void {
  if (existsSync(folder) && readdirSync(folder).length > 0) {
    throw badInput(`${folder} is not empty`, { fix: 'pass a new or empty directory: --into NEWDIR' });
  }
  const hostVars = new Map([...translations].map(([host, { translated }]) => [host, translated]));
  const groupsWithFile = Object.entries(inventory.groups).filter(([name]) => groups.includes(name));
  const placed = placeVars(hostVars, Object.fromEntries(groupsWithFile));
  mkdirSync(join(folder, 'group_vars'), { recursive: true });
  for (const group of ['all', ...Object.keys(inventory.groups)]) {
    const name = `${groupFileName(group)}.yaml`;
    const template = join(varsFolder, name);
    const translated = placed.groups.get(group) ?? [];
    const vars = group === 'all' ? [...translated, ...inferVars(inventory, translated)] : translated;
    if (!existsSync(template) && vars.length === 0) continue;
    const text = existsSync(template) ? readFileSync(template, 'utf8') : `# Vars for the group ${group}.\n`;
    writeFileSync(join(folder, 'group_vars', name), renderVarsFile(text, vars));
  }
  // Editors use this schema for completion and validation.
  const schemaFile = join(varsFolder, 'schema.json');
  if (existsSync(schemaFile)) copyFileSync(schemaFile, join(folder, 'group_vars/schema.json'));
  writeFileSync(join(folder, 'hosts.ts'), renderHostsFile(inventory, placed.hosts));
}

/**
 * Sets vars in a template, each with a comment that names its source. The rest of the template is kept, except for
 * `cluster`, which identifies a different cluster.
 */
function renderVarsFile(template: string, vars: readonly TranslatedVar[]): string {
  const document: Document = parseDocument(template);
  // A template that has only comments has no root map yet.
  if (!isMap(document.contents)) document.contents = document.createNode({});
  if (document.has('cluster')) document.set('cluster', document.createNode({ endpoint: {} }));
  for (const { path, value, name, origin } of vars)
    setValue(document, path, value, origin.file === '' ? ` ${name}` : ` ${name}, ${formatFileLine(origin)}`);
  return document.toString({ lineWidth: 0, flowCollectionPadding: false });
}

function setValue(document: Document, path: VarPath, value: unknown, comment: string): void {
  const existing = document.getIn(path, true);
  const node = document.createNode(value);
  if (isMap(existing) && existing.items.length > 0 && isMap(node)) {
    for (const { key, value: child } of node.items) setValue(document, [...path, String(key)], child, comment);
    return;
  }
  if (isScalar(node)) {
    node.comment = comment;
    // Versions are quoted as in the templates, because 1.30 would otherwise be a number.
    if (typeof value === 'string' && /^[\d.]+$/.test(value)) node.type = 'QUOTE_DOUBLE';
  }
  // Replace any ancestor that is not a map, such as a key without a value.
  for (let depth = 1; depth < path.length; depth += 1) {
    const prefix = path.slice(0, depth);
    if (document.hasIn(prefix) && !isMap(document.getIn(prefix, true))) document.setIn(prefix, document.createNode({}));
  }
  document.setIn(path, node);
  const parent = path.length === 1 ? document.contents : document.getIn(path.slice(0, -1), true);
  if (isMap(parent)) parent.flow = false;
  const pair = isMap(parent) ? parent.items.find(({ key }) => String(key) === path.at(-1)) : undefined;
  if (!isScalar(node) && isScalar(pair?.key)) pair.key.commentBefore = comment;
}
