import { extname } from 'node:path';
import { findConfusingCharacter } from '../core/characters.ts';
import { badInput } from '../core/errors.ts';
import { readInputFile } from '../core/input-file.ts';
import { decodeText, requireText, type TextProblem } from '../core/text.ts';
import { isVaultText, type PlaintextLookup, refuseVault } from '../inventory/decryption.ts';
import { inventoryError } from '../inventory/problems.ts';
import { type MapTree, mapLeaves, type VarTree } from '../inventory/tree.ts';
import { getKind } from '../inventory/vars-names.ts';
import { isJson, type ParseOptions, parseVarsYaml } from '../inventory/yaml-tree.ts';
import { isAgeFile } from '../secrets/age.ts';
import type { Environment } from '../secrets/identity.ts';
import type { AnsibleContext } from './context.ts';
import { parseIniInventory } from './ini.ts';
import { addJsonInventory } from './json-inventory.ts';
import { addHosts, addProblem, emptyInventory, getOrAddGroup, type ParsedInventory } from './parsed-inventory.ts';
import { isScript } from './run-script.ts';

interface FileOptions extends AnsibleContext {
  /** The content of earlier files, to which this one is added. */
  readonly inventory?: ParsedInventory;
  readonly mayBeEmpty?: boolean;
}

/** Reads an INI, YAML or JSON inventory, or runs a script. `file` is the name for messages. @throws BadInput if it is none of them */
export function parseInventoryFile(
  path: string,
  file: string,
  decrypt: PlaintextLookup,
  options: FileOptions = {},
): ParsedInventory {
  const { inventory = emptyInventory(), runScript, decryptVault = refuseVault } = options;
  const bytes = readBytes(path, file);
  if (runScript !== undefined && Buffer.isBuffer(bytes) && isScript(path, bytes))
    return parseScriptOutput((...args) => runScript(path, ...args), file, inventory);
  const stored = toText(file, bytes);
  const encrypted = isVaultText(stored) ? 'vault' : undefined;
  const text = encrypted === undefined ? stored : toText(file, decryptVault(stored));
  const format = detectFormat(text, extname(path).toLowerCase(), file);
  if (format === 'toml') {
    const message = 'TOML inventories are not supported here';
    inventory.foreignSources.push({ origin: { file }, path: [], message, fix: convertFix(file) });
    return inventory;
  }
  if (format === 'yaml') return parseYamlInventory(text, file, process.env, { decrypt, encrypted }, inventory);
  if (format === 'ini')
    return (encrypted === undefined ? parseIniInventory : parseDecryptedIni)(text, file, process.env, inventory);
  if (options.mayBeEmpty === true) return inventory;
  throw badInput(`${file} is empty, or has only comments`, { fix: 'add groups and hosts, or pass another file' });
}

function detectFormat(text: string, extension: string, file: string): 'ini' | 'yaml' | 'toml' | 'empty' {
  const fix = convertFix(file);
  if (extension === '.toml') return 'toml';
  const hasYamlName = ['.yaml', '.yml', '.json'].includes(extension);
  if (!hasYamlName && text.startsWith('#!'))
    throw badInput(`${file} is a script that is not executable, or that this command does not run`, {
      fix: `run chmod +x on it, or ${fix}`,
    });
  const lines = listContentLines(text);
  if (lines[0] === undefined) return 'empty';
  // Ansible tries one parser after the other, so the content decides. No line is both a section and a key.
  return (hasYamlName ? !lines.some(isSection) : startsYaml(lines[0])) ? 'yaml' : 'ini';
}

/** Marks the vars of the file as encrypted, and withholds the messages, which quote its lines. */
function parseDecryptedIni(text: string, file: string, env: Environment, inventory: ParsedInventory): ParsedInventory {
  const { groups, hosts, problems } = parseIniInventory(text, file, env, inventory);
  for (const [index, problem] of problems.entries())
    if (problem.origin.file === file)
      problems[index] = { ...problem, message: 'this line of the decrypted file is not valid' };
  for (const { vars } of [...groups.values(), ...hosts.values()])
    for (const [name, tree] of vars)
      if (tree.origin.file === file)
        vars.set(
          name,
          mapLeaves(tree, (leaf) => ({ ...leaf, encrypted: 'file', vault: true })),
        );
  return inventory;
}

function parseScriptOutput(
  run: (...args: readonly string[]) => Buffer | TextProblem,
  file: string,
  inventory: ParsedInventory,
): ParsedInventory {
  const ask = (...args: readonly string[]): MapTree => {
    const command = [file, ...args].join(' ');
    const text = toText(command, run(...args));
    if (!isJson(text) && (args[0] === '--list' || text.trim() !== ''))
      throw badInput(`${command} did not print JSON`, {
        fix: 'print only the inventory to stdout, and messages to stderr',
      });
    const { tree, problems } = parseVarsYaml(text, command, {}, { dialect: 'none', notes: inventory.notes });
    if (tree === undefined) throw inventoryError(problems, 0);
    return tree;
  };
  addJsonInventory(ask('--list'), inventory, (host) => ask('--host', host));
  return inventory;
}

/** Returns the lines that are neither empty, comments nor document markers. */
export const listContentLines = (text: string): readonly string[] =>
  text.split('\n').filter((line) => !/^\s*(?:[#;]|$)|^(?:---|\.\.\.)\s*$/.test(line));

const isSection = (line: string): boolean => /^\[[\w.-]+(?::\w+)?\]\s*(?:#.*)?$/.test(line);
const startsYaml = (line: string): boolean => /^\s*(?:%YAML|--- |\{|['"]?[\w.-]+['"]?\s*:(?:\s|$))/.test(line);

function readBytes(path: string, file: string): Buffer | TextProblem {
  if (getKind(path) === 'directory')
    throw badInput(`${file} is a directory`, { fix: 'pass the inventory file inside it' });
  const bytes = readInputFile(path);
  if (Buffer.isBuffer(bytes) && isAgeFile(bytes))
    throw badInput(`${file} is encrypted`, { fix: 'decrypt it, and move its secrets to group_vars or host_vars' });
  return bytes;
}

const toText = (file: string, bytes: Buffer | TextProblem): string =>
  requireText(file, Buffer.isBuffer(bytes) ? decodeText(bytes) : bytes);

/** Parses the format of Ansible's `yaml` inventory plugin, or the saved output of `ansible-inventory --list`. */
export function parseYamlInventory(
  text: string,
  file: string,
  env: Environment,
  options: Pick<ParseOptions, 'decrypt' | 'encrypted'> = {},
  inventory: ParsedInventory = emptyInventory(),
): ParsedInventory {
  const { tree, problems } = parseVarsYaml(text, file, env, { ...options, dialect: 'ansible', notes: inventory.notes });
  const plugin = tree?.entries.get('plugin');
  if (plugin?.kind === 'leaf') {
    const message = 'is the configuration of an inventory plugin, not an inventory';
    inventory.foreignSources.push({ origin: plugin.origin, path: [], message, fix: convertFix(file) });
    return inventory;
  }
  for (const problem of problems) inventory.problems.push(problem);
  if (tree?.entries.has('_meta') === true) addJsonInventory(tree, inventory);
  else for (const [name, group] of tree?.entries ?? []) parseGroup(name, group, inventory);
  return inventory;
}

const convertFix = (file: string): string =>
  `use the output of ansible-inventory -i ${file} --list, from a file or a script`;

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
