import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';
import type { GroupRequirements } from '../../lib/ansible/groups.ts';
import { listContentLines, parseInventoryFile } from '../../lib/ansible/inventory-file.ts';
import { type AnsibleInventory, readAnsibleInventory, refuseDecryption } from '../../lib/ansible/read-inventory.ts';
import { commonFlags, type FlagSpecs, parseArguments, singleArgument } from '../../lib/cli/arguments.ts';
import { findInventory, importInventory } from '../../lib/cli/find-inventory.ts';
import { formatHelp } from '../../lib/cli/help.ts';
import { formatLockCommand } from '../../lib/cli/inventory.ts';
import { type Command, packageRoot, print } from '../../lib/cli/program.ts';
import { badInput, KonvergeError } from '../../lib/core/errors.ts';
import { readTextFile } from '../../lib/core/input-file.ts';
import { loadInventory } from '../../lib/inventory/index.ts';
import { pathFormatter } from '../../lib/inventory/locations.ts';
import { formatProblems, inventoryError, type LocatedNote, maxProblems } from '../../lib/inventory/problems.ts';
import { quote } from '../../lib/script/sh.ts';
import * as conventions from './conventions.ts';
import { formatImportReport } from './report.ts';
import { knownNames } from './translate.ts';
import { type Fallbacks, translateInventory } from './translate-inventory.ts';
import { writeInventory } from './write-inventory.ts';

export const importFlags = {
  into: {
    type: 'string',
    once: true,
    placeholder: 'NEWDIR',
    example: '--into inventory/prod',
    about: 'write hosts.ts and group_vars/ with the converted settings to NEWDIR',
  },
  ...commonFlags,
} as const satisfies FlagSpecs;

const importHelp = formatHelp({
  usage: 'npx konverge import-kubespray DIR [--into NEWDIR]',
  description: `Convert a Kubespray inventory, and list the settings that cannot be converted.
DIR is the directory with inventory.ini or hosts.yaml, or that file.
No host is contacted.`,
  options: { Options: importFlags },
  exitCodes: '  0 success   1 unexpected error   3 invalid input or generated inventory',
});

/** Creates the `import-kubespray` command. `optional` lists groups that the inventory may omit. */
export const importCommand =
  (optional: readonly string[] = []): Command =>
  async (args, program) => {
    const { values, positionals } = parseArguments(args, importFlags);
    if (values.help === true) return print(importHelp);
    const fix = 'run, for example, npx konverge import-kubespray inventory/mycluster --into inventory/prod';
    const dir = singleArgument(positionals, 'missing argument DIR', fix);
    const project = await importInventory(findInventory(undefined, program), program);
    const inventory = readKubesprayInventory(dir, { required: Object.keys(project.groups), optional });
    const translations = translateInventory(inventory, project.vars.schema, readFallbacks());
    print(formatImportReport(inventory, translations));
    if (values.into === undefined) return print('\nNothing is written without --into NEWDIR.');
    const folder = resolve(values.into);
    const schemaFile = join(packageRoot, 'group_vars/schema.json');
    const groups = [...Object.keys(project.groups), ...optional];
    writeInventory({ folder, schemaFile, groups }, inventory, translations);
    return validateOutput(join(folder, 'hosts.ts'), program);
  };

/** Reads the values that a new project starts with. */
function readFallbacks(): Fallbacks {
  const { versions } = z
    .object({ versions: z.object({ kubernetes: z.string() }) })
    .parse(parse(readFileSync(join(packageRoot, 'starter/cluster/group_vars/all.yaml'), 'utf8')));
  return { kubernetes: versions.kubernetes };
}

/** Loads the generated inventory to validate it. @throws BadInput listing its problems */
async function validateOutput(file: string, program: string): Promise<number> {
  const displayPath = relative(process.cwd(), file);
  const next = `npx konverge site --inventory ${quote(displayPath)}`;
  const lock = formatLockCommand({ inventory: displayPath });
  try {
    const { notes } = await loadInventory(await importInventory(file, program), { file, offline: true });
    return print(
      [
        '',
        `Wrote ${displayPath} and group_vars/ next to it.`,
        ...notes,
        'The hosts must be bare: konverge refuses the nodes of a cluster that Kubespray built.',
        'Next:',
        `  ${lock}`,
        `  ${next} --check`,
      ].join('\n'),
    );
  } catch (error) {
    if (!(error instanceof KonvergeError)) throw error;
    throw badInput(`${displayPath} was written, but is not valid yet.\n${error.message}`, {
      fix: [error.details.fix, `correct the generated files, then run ${lock} and ${next} --validate`]
        .filter(Boolean)
        .join('; '),
    });
  }
}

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

/** Such a file usually holds only secrets, which the import does not need. The report names it. */
const isVaultFile = ({ message }: LocatedNote): boolean => message.includes('ansible-vault');

/** Defaults would silently take the place of the settings that could not be read. */
function refuseMissingSettings({ vars, notes }: AnsibleInventory): void {
  const unreadable = vars.unreadable.filter((problem) => !isVaultFile(problem));
  const problems = formatProblems([...unreadable, ...notes.filter(isMisreadSetting)], 0);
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
  const { problems, foreignSources } = isBlank(file)
    ? { problems: [], foreignSources: [] }
    : parseInventoryFile(file, pathFormatter(process.cwd())(file), refuseDecryption);
  if (problems.length + foreignSources.length > 0) throw inventoryError([...problems, ...foreignSources], 0);
  try {
    return readAnsibleInventory(file, groups, conventions);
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
