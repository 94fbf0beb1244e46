import { existsSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { GroupRequirements } from '../../lib/ansible/groups.ts';
import { listContentLines, parseInventoryFile } from '../../lib/ansible/inventory-file.ts';
import { type AnsibleInventory, readAnsibleInventory, refuseDecryption } from '../../lib/ansible/read-inventory.ts';
import { badInput, KonvergeError } from '../../lib/core/errors.ts';
import { readTextFile } from '../../lib/core/input-file.ts';
import { pathFormatter } from '../../lib/inventory/locations.ts';
import { formatProblems, inventoryError, type LocatedNote, maxProblems } from '../../lib/inventory/problems.ts';
import { knownNames } from './translate.ts';

const fileNames = [
  'inventory.ini',
  'hosts.yaml',
  'hosts.yml',
  'hosts.ini',
  'inventory.yaml',
  'inventory.yml',
  'inventory',
  'hosts',
];

/**
 * Reads the inventory in a file or directory. Directories often keep the sample's inventory.ini, which has no hosts,
 * beside the real file. @throws BadInput if no file has hosts, several have different ones, or a file cannot be read
 */
export function readKubesprayInventory(argument: string, groups: GroupRequirements): AnsibleInventory {
  const results = listFiles(argument).map((file) => tryRead(file, groups));
  const errors = results.filter((result) => result instanceof KonvergeError);
  const inventories = results.flatMap((result) => (result instanceof KonvergeError ? [] : [result]));
  const withHosts = inventories.filter(({ hosts }) => Object.keys(hosts).length > 0);
  const [first] = withHosts;
  if (first === undefined) {
    const fix = 'pass the file that lists the hosts in kube_control_plane and kube_node';
    throw errors.at(-1) ?? badInput(`${inventories.map(({ file }) => file).join(' and ')}: no hosts found`, { fix });
  }
  if (new Set(withHosts.map(({ hosts }) => JSON.stringify(hosts))).size > 1) {
    throw badInput(`${withHosts.map(({ file }) => file).join(' and ')} list different hosts`, {
      fix: 'pass the inventory file that you use with Kubespray',
    });
  }
  refuseMissingSettings(first);
  const skipped = errors.map(({ message }) => ({
    origin: { file: argument },
    path: [],
    message: `another inventory file was skipped: ${message}`,
  }));
  return { ...first, notes: [...first.notes, ...skipped] };
}

/** Defaults would silently take the place of the settings that could not be read. */
function refuseMissingSettings({ vars, notes }: AnsibleInventory): void {
  const problems = formatProblems([...vars.unreadable, ...notes.filter(isMisreadSetting)], 0);
  if (problems.length === 0) return;
  throw badInput(
    ['the inventory cannot be read completely, so nothing was written:', ...problems.slice(0, maxProblems)].join('\n'),
    {
      fix: 'correct these files; if one holds only secrets, import a copy of the inventory without it',
    },
  );
}

/** Such a character in another tool's var remains a remark of the report. */
const isMisreadSetting = ({ isConfusing, path }: LocatedNote): boolean =>
  isConfusing === true && (knownNames.has(String(path[0])) || /[^!-~]/.test(String(path[0])));

/** A file without Kubespray's groups may be a leftover. One with a syntax error may be the real inventory. */
function tryRead(file: string, groups: GroupRequirements): AnsibleInventory | KonvergeError {
  const { problems } = isBlank(file)
    ? { problems: [] }
    : parseInventoryFile(file, pathFormatter(process.cwd())(file), refuseDecryption);
  if (problems.length > 0) throw inventoryError(problems, 0);
  try {
    return readAnsibleInventory(file, groups);
  } catch (error) {
    if (error instanceof KonvergeError) return error;
    throw error;
  }
}

function isBlank(file: string): boolean {
  const { text } = readTextFile(file);
  return text === undefined ? statSync(file).isDirectory() : listContentLines(text).length === 0;
}

function listFiles(argument: string): readonly string[] {
  const path = resolve(argument);
  if (!existsSync(path))
    throw badInput(`${argument} does not exist`, { fix: 'pass the directory that contains inventory.ini' });
  if (!statSync(path).isDirectory()) return [path];
  const files = fileNames.map((name) => join(path, name)).filter((file) => existsSync(file));
  if (files.length > 0) return files;
  throw badInput(`${argument} contains none of ${fileNames.join(', ')}`, { fix: 'pass the inventory file itself' });
}
