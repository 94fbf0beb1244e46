import { existsSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { formatImportReport } from '../ansible/kubespray/report.ts';
import { translateInventory } from '../ansible/kubespray/translate-inventory.ts';
import { writeInventory } from '../ansible/kubespray/write-inventory.ts';
import { readAnsibleInventory } from '../ansible/read-inventory.ts';
import { badInput, KonvergeError } from '../core/errors.ts';
import { loadInventory } from '../inventory/index.ts';
import { commonFlags, type FlagSpecs, parseArguments, singleArgument } from './arguments.ts';
import { findInventory, importInventory } from './find-inventory.ts';
import { formatHelp } from './help.ts';
import { type Command, print } from './program.ts';

export const importFlags = {
  into: {
    type: 'string',
    once: true,
    placeholder: 'NEWDIR',
    example: '--into inventory/prod',
    about:
      "write hosts.ts and group_vars/ to NEWDIR; group_vars/ is a copy of this project's, with the converted settings applied",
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
    const base = findInventory(undefined, program);
    const project = await importInventory(base);
    const inventory = readAnsibleInventory(findInventoryFile(dir), { required: Object.keys(project.groups), optional });
    const translations = translateInventory(inventory, project.vars.schema);
    print(formatImportReport(inventory, translations));
    if (values.into === undefined) return print('\nNothing is written without --into NEWDIR.');
    const folder = resolve(values.into);
    const varsFolder = resolve(dirname(base), project.vars.folder);
    const groups = [...Object.keys(project.groups), ...optional];
    writeInventory({ folder, varsFolder, groups }, inventory, translations);
    return validateOutput(join(folder, 'hosts.ts'));
  };

const inventoryFileNames = [
  'inventory.ini',
  'hosts.yaml',
  'hosts.yml',
  'hosts.ini',
  'inventory.yaml',
  'inventory.yml',
  'inventory',
];

/** Returns the inventory file for a file or directory argument. @throws BadInput */
function findInventoryFile(argument: string): string {
  const path = resolve(argument);
  if (!existsSync(path))
    throw badInput(`${argument} does not exist`, { fix: 'pass the directory that contains inventory.ini' });
  if (!statSync(path).isDirectory()) return path;
  const name = inventoryFileNames.find((candidate) => existsSync(join(path, candidate)));
  if (name !== undefined) return join(path, name);
  throw badInput(`${argument} contains none of ${inventoryFileNames.join(', ')}`, {
    fix: 'pass the inventory file itself',
  });
}

/** Loads the generated inventory to validate it. @throws BadInput listing its problems */
async function validateOutput(file: string): Promise<number> {
  const displayPath = relative(process.cwd(), file);
  const next = `npx konverge site --inventory ${displayPath}`;
  try {
    const { notes } = await loadInventory(await importInventory(file), { file });
    return print(
      ['', `Wrote ${displayPath} and group_vars/ next to it.`, ...notes, `Next: ${next} --check`].join('\n'),
    );
  } catch (error) {
    if (!(error instanceof KonvergeError)) throw error;
    throw badInput(`${displayPath} was written, but is not valid yet.\n${error.message}`, {
      fix: [error.details.fix, `correct the generated files, then run ${next} --list-hosts`].filter(Boolean).join('; '),
    });
  }
}
