import { extname } from 'node:path';
import { findConfusingCharacter } from '../core/characters.ts';
import { badInput } from '../core/errors.ts';
import { readInputFile } from '../core/input-file.ts';
import { decodeText, requireText } from '../core/text.ts';
import type { PlaintextLookup } from '../inventory/decryption.ts';
import type { MapTree, VarTree } from '../inventory/tree.ts';
import { vaultMessage } from '../inventory/vars-file.ts';
import { getKind } from '../inventory/vars-names.ts';
import { type ParseOptions, parseVarsYaml } from '../inventory/yaml-tree.ts';
import { isAgeFile } from '../secrets/age.ts';
import type { Environment } from '../secrets/identity.ts';
import { parseIniInventory } from './ini.ts';
import { addHosts, addProblem, emptyInventory, getOrAddGroup, type ParsedInventory } from './parsed-inventory.ts';

/** Reads an INI or YAML inventory. `file` is the name for messages. @throws BadInput if it is neither */
export function parseInventoryFile(path: string, file: string, decrypt: PlaintextLookup): ParsedInventory {
  const text = readText(path, file);
  const extension = extname(path).toLowerCase();
  const fix = convertToYamlFix(file);
  if (extension === '.toml') throw badInput(`${file}: TOML inventories are not supported`, { fix });
  if (text.startsWith('$ANSIBLE_VAULT')) throw badInput(`${file} ${vaultMessage}`, { fix: 'decrypt it first' });
  const hasYamlName = ['.yaml', '.yml', '.json'].includes(extension);
  if (!hasYamlName && text.startsWith('#!')) throw badInput(`${file}: inventory scripts are not supported`, { fix });
  const lines = listContentLines(text);
  if (lines[0] === undefined)
    throw badInput(`${file} is empty, or has only comments`, { fix: 'add groups and hosts, or pass another file' });
  // Ansible tries one parser after the other, so the content decides. No line is both a section and a key.
  const isYaml = hasYamlName ? !lines.some(isSection) : startsYaml(lines[0]);
  return isYaml ? parseYamlInventory(text, file, process.env, { decrypt }) : parseIniInventory(text, file, process.env);
}

/** Returns the lines that are neither empty, comments nor document markers. */
export const listContentLines = (text: string): readonly string[] =>
  text.split('\n').filter((line) => !/^\s*(?:[#;]|$)|^(?:---|\.\.\.)\s*$/.test(line));

const isSection = (line: string): boolean => /^\[[\w.-]+(?::\w+)?\]\s*(?:#.*)?$/.test(line);
const startsYaml = (line: string): boolean => /^\s*(?:%YAML|--- |\{|['"]?[\w.-]+['"]?\s*:(?:\s|$))/.test(line);

function readText(path: string, file: string): string {
  if (getKind(path) === 'directory')
    throw badInput(`${file} is a directory`, { fix: 'pass the inventory file inside it' });
  const bytes = readInputFile(path);
  if (Buffer.isBuffer(bytes) && isAgeFile(bytes))
    throw badInput(`${file} is encrypted`, { fix: 'decrypt it, and move its secrets to group_vars or host_vars' });
  return requireText(file, Buffer.isBuffer(bytes) ? decodeText(bytes) : bytes);
}

/** Parses the format of Ansible's `yaml` inventory plugin: groups with `hosts`, `vars` and `children`. */
export function parseYamlInventory(
  text: string,
  file: string,
  env: Environment,
  options: Pick<ParseOptions, 'decrypt'> = {},
): ParsedInventory {
  const inventory = emptyInventory();
  const { tree, problems } = parseVarsYaml(text, file, env, { ...options, dialect: 'ansible', notes: inventory.notes });
  for (const problem of problems) inventory.problems.push(problem);
  const plugin = tree?.entries.get('plugin');
  if (plugin?.kind === 'leaf') {
    const message = 'is the configuration of an inventory plugin, not an inventory';
    addProblem(inventory, plugin.origin, message, convertToYamlFix(file));
    return inventory;
  }
  for (const [name, group] of tree?.entries ?? []) parseGroup(name, group, inventory);
  return inventory;
}

const convertToYamlFix = (file: string): string =>
  `convert it to a static inventory: ansible-inventory -i ${file} --list --yaml --output hosts.yaml`;

function parseGroup(name: string, tree: VarTree, inventory: ParsedInventory): void {
  if (isConfusing(name, tree, inventory)) return;
  const group = getOrAddGroup(inventory, name, tree.origin);
  for (const [key, section] of readEntries(tree, `group ${name}`, inventory)) {
    if (isConfusing(key, section, inventory)) continue;
    if (key === 'hosts') {
      for (const [pattern, host] of readEntries(section, `hosts of ${name}`, inventory))
        if (!isConfusing(pattern, host, inventory))
          addHosts(inventory, group, pattern, new Map(readEntries(host, `vars of ${pattern}`, inventory)), host.origin);
    } else if (key === 'vars') {
      for (const [varName, value] of readEntries(section, `vars of ${name}`, inventory)) group.vars.set(varName, value);
    } else if (key === 'children') {
      for (const [childName, child] of readEntries(section, `children of ${name}`, inventory)) {
        group.children.set(childName, child.origin);
        parseGroup(childName, child, inventory);
      }
    } else {
      const message = `group ${name}: '${key}' is ignored, as in Ansible; valid keys are hosts, vars and children`;
      inventory.notes.push({ origin: section.origin, path: [], message });
    }
  }
}

/** Among vars such a character is only noted. In the structure it would drop a group or a host. */
function isConfusing(name: string, { origin }: VarTree, inventory: ParsedInventory): boolean {
  const found = findConfusingCharacter(name, 'plain');
  if (found !== undefined) addProblem(inventory, origin, `'${name}' ${found.message}`, found.fix);
  return found !== undefined;
}

/** Returns a map's entries. Null counts as an empty map, and a string as a map with that one key. */
function readEntries(tree: VarTree, subject: string, inventory: ParsedInventory): MapTree['entries'] {
  if (tree.kind === 'map') return tree.entries;
  if (tree.kind === 'leaf' && tree.value === null) return new Map();
  if (tree.kind === 'leaf' && typeof tree.value === 'string')
    return new Map([[tree.value, { kind: 'leaf', origin: tree.origin, value: null }]]);
  addProblem(inventory, tree.origin, `${subject} must be a map`, 'write one name per line, each followed by a colon');
  return new Map();
}
