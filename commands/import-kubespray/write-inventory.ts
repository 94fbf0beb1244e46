import { copyFileSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Document, isMap, isScalar, visit } from 'yaml';
import type { AnsibleInventory } from '../../lib/ansible/read-inventory.ts';
import { badInput } from '../../lib/core/errors.ts';
import { readGoScalar } from '../../lib/inventory/go-yaml.ts';
import type { VarPath } from '../../lib/inventory/tree.ts';
import { groupFileName } from '../../lib/inventory/vars-folder.ts';
import { placeVars } from '../init/place-vars.ts';
import { formatSource, renderHostsFile } from './hosts-file.ts';
import { listAffectedHosts } from './scope.ts';
import type { TranslatedVar, Translation } from './translate.ts';

interface WriteOptions {
  /** The output directory. It must be empty or missing. */
  readonly folder: string;
  /** The JSON Schema with which editors complete and check the vars. */
  readonly schemaFile: string;
  /** The groups that may have a vars file. */
  readonly groups: readonly string[];
}

/** Writes hosts.ts and group_vars/ for a translated inventory. @throws BadInput if the directory is not empty */
export function writeInventory(
  { folder, schemaFile, groups }: WriteOptions,
  inventory: AnsibleInventory,
  translations: ReadonlyMap<string, Translation>,
): void {
  if (existsSync(folder) && readdirSync(folder).length > 0) {
    throw badInput(`${folder} is not empty`, { fix: 'pass a new or empty directory: --into NEWDIR' });
  }
  const hostVars = new Map([...translations].map(([host, { translated }]) => [host, translated]));
  const groupsWithFile = Object.fromEntries(Object.entries(inventory.groups).filter(([name]) => groups.includes(name)));
  const listAddresses = (host: string): readonly string[] =>
    [inventory.hosts[host]?.address, inventory.hosts[host]?.ipv6Address].flatMap((address) => address ?? []);
  const placed = placeVars(hostVars, groupsWithFile, (path) => listAffectedHosts(inventory, path), listAddresses);
  mkdirSync(join(folder, 'group_vars'), { recursive: true });
  for (const [group, vars] of placed.groups)
    writeFileSync(join(folder, 'group_vars', `${groupFileName(group)}.yaml`), renderVarsFile(vars));
  copyFileSync(schemaFile, join(folder, 'group_vars/schema.json'));
  writeFileSync(join(folder, 'hosts.ts'), renderHostsFile(inventory, placed.hosts));
}

/** Renders the vars, each with a comment that names its source. */
function renderVarsFile(vars: readonly TranslatedVar[]): string {
  const document = new Document({});
  document.commentBefore = ' yaml-language-server: $schema=./schema.json';
  for (const variable of vars) setValue(document, variable.path, variable.value, ` ${formatSource(variable)}`);
  // Unquoted, a string such as `no` would be refused in the values of a chart.
  visit(document, {
    Scalar(_, node) {
      if (typeof node.value === 'string' && readGoScalar(node.value) !== undefined) node.type = 'QUOTE_DOUBLE';
    },
  });
  return document.toString({ lineWidth: 0, flowCollectionPadding: false });
}

function setValue(document: Document, path: VarPath, value: unknown, comment: string): void {
  const node = document.createNode(value);
  if (isScalar(node)) {
    node.comment = comment;
    // Versions are quoted, because 1.30 would otherwise be a number.
    if (typeof value === 'string' && /^[\d.]+$/.test(value)) node.type = 'QUOTE_DOUBLE';
  }
  for (let depth = 1; depth < path.length; depth += 1) {
    const prefix = path.slice(0, depth);
    if (!isMap(document.getIn(prefix, true))) document.setIn(prefix, document.createNode({}));
  }
  const parent = path.length === 1 ? document.contents : document.getIn(path.slice(0, -1), true);
  const key = document.createNode(path.at(-1));
  if (!isScalar(node)) key.commentBefore = comment;
  if (isMap(parent)) parent.set(key, node);
}
