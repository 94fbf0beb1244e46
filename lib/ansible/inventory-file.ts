import { extname } from 'node:path';
import { badInput } from '../core/errors.ts';
import { readInputFile } from '../core/input-file.ts';
import { decodeText, requireText } from '../core/text.ts';
import type { PlaintextLookup } from '../inventory/decryption.ts';
import { vaultMessage } from '../inventory/vars-file.ts';
import { getKind } from '../inventory/vars-names.ts';
import { isAgeFile } from '../secrets/index.ts';
import { parseIniInventory } from './ini.ts';
import type { ParsedInventory } from './parsed-inventory.ts';
import { convertToYamlFix, parseYamlInventory } from './yaml.ts';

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
