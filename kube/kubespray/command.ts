import { readFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';
import { commonFlags, type FlagSpecs, parseArguments, singleArgument } from '../../lib/cli/arguments.ts';
import { findInventory, importInventory } from '../../lib/cli/find-inventory.ts';
import { formatHelp } from '../../lib/cli/help.ts';
import { formatLockCommand } from '../../lib/cli/inventory.ts';
import { type Command, packageRoot, print } from '../../lib/cli/program.ts';
import { badInput, KonvergeError } from '../../lib/core/errors.ts';
import { loadInventory } from '../../lib/inventory/index.ts';
import { quote } from '../../lib/script/sh.ts';
import { readKubesprayInventory } from './find-file.ts';
import { formatImportReport } from './report.ts';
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
    const project = await importInventory(findInventory(undefined, program));
    const inventory = readKubesprayInventory(dir, { required: Object.keys(project.groups), optional });
    const translations = translateInventory(inventory, project.vars.schema, readFallbacks());
    print(formatImportReport(inventory, translations));
    if (values.into === undefined) return print('\nNothing is written without --into NEWDIR.');
    const folder = resolve(values.into);
    const schemaFile = join(packageRoot, 'group_vars/schema.json');
    const groups = [...Object.keys(project.groups), ...optional];
    writeInventory({ folder, schemaFile, groups }, inventory, translations);
    return validateOutput(join(folder, 'hosts.ts'));
  };

/** Reads the values that a new project starts with. */
function readFallbacks(): Fallbacks {
  const { versions } = z
    .object({ versions: z.object({ kubernetes: z.string() }) })
    .parse(parse(readFileSync(join(packageRoot, 'starter/group_vars/all.yaml'), 'utf8')));
  return { kubernetes: versions.kubernetes };
}

/** Loads the generated inventory to validate it. @throws BadInput listing its problems */
async function validateOutput(file: string): Promise<number> {
  const displayPath = relative(process.cwd(), file);
  const next = `npx konverge site --inventory ${quote(displayPath)}`;
  const lock = formatLockCommand({ inventory: displayPath });
  try {
    const { notes } = await loadInventory(await importInventory(file), { file, offline: true });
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
