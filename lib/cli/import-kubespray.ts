import { existsSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { reportText } from '../ansible/kubespray/report.ts';
import { translations } from '../ansible/kubespray/translate-inventory.ts';
import { writeInventory } from '../ansible/kubespray/write-inventory.ts';
import { survey } from '../ansible/read-inventory.ts';
import { badInput, KonvergeError } from '../core/errors.ts';
import { loadInventory } from '../inventory/index.ts';
import { type FlagSpecs, parseArguments, singleArgument } from './arguments.ts';
import { findInventory, importInventory } from './find-inventory.ts';
import { type Command, print, runAsProgram } from './program.ts';

/** One screen: what an operator needs to type. */
export const importHelp = `Usage: npx konverge import-kubespray DIR [--into NEWDIR]

Says what an inventory of Kubespray is in our words, and what of it has no counterpart.
DIR is the folder with its inventory.ini or hosts.yaml, or that file. Nothing is contacted.

      --into NEWDIR      write it down: hosts.ts and group_vars/, a copy of your own
                         group_vars with the settings of Kubespray in it
  -v, --verbose          stacks of failures
  -h, --help

Exit codes
  0 all ok   1 unexpected   3 bad input, or an inventory that konverge refuses
`;

export const importFlags = {
  into: { type: 'string', once: true, example: '--into inventory/prod' },
  verbose: { type: 'boolean', short: 'v' },
  help: { type: 'boolean', short: 'h' },
} as const satisfies FlagSpecs;

/** An inventory of Kubespray in our words. `optional`: groups that it need not have. Sets the exit code. */
export const importKubespray = (
  meta: ImportMeta,
  { optional = [] }: { readonly optional?: readonly string[] } = {},
): Promise<void> => runAsProgram(meta, importCommand(optional));

/** What the program does with its arguments. */
export const importCommand =
  (optional: readonly string[] = []): Command =>
  async (args, program) => {
    const { values, positionals } = parseArguments(args, importFlags);
    if (values.help === true) return print(importHelp);
    const fix = 'type for example npx konverge import-kubespray inventory/mycluster --into inventory/prod';
    const dir = singleArgument(positionals, 'which inventory?', fix);
    const base = findInventory(undefined, program);
    const own = await importInventory(base);
    const found = survey(inventoryIn(dir), { wanted: Object.keys(own.groups), optional });
    const words = translations(found, own.vars.schema);
    print(reportText(found, words));
    if (values.into === undefined) return print('\nNothing is written without --into NEWDIR.');
    const folder = resolve(values.into);
    const varsFolder = resolve(dirname(base), own.vars.folder);
    writeInventory({ folder, varsFolder, groups: [...Object.keys(own.groups), ...optional] }, found, words);
    return tryOut(join(folder, 'hosts.ts'));
  };

const names = ['inventory.ini', 'hosts.yaml', 'hosts.yml', 'hosts.ini', 'inventory.yaml', 'inventory.yml', 'inventory'];

/** The inventory file that is meant. @throws BadInput */
function inventoryIn(given: string): string {
  const path = resolve(given);
  if (!existsSync(path)) throw badInput(`there is no ${given}`, { fix: 'name the folder with inventory.ini in it' });
  if (!statSync(path).isDirectory()) return path;
  const name = names.find((each) => existsSync(join(path, each)));
  if (name !== undefined) return join(path, name);
  throw badInput(`${given} holds none of ${names.join(', ')}`, { fix: 'name the inventory file itself' });
}

/** Whether konverge takes what was written. @throws BadInput with all that it refuses */
async function tryOut(file: string): Promise<number> {
  const shown = relative(process.cwd(), file);
  const next = `npx konverge site --inventory ${shown}`;
  try {
    const { notes } = await loadInventory(await importInventory(file), { file });
    return print(['', `Written: ${shown} and group_vars/ beside it.`, ...notes, `Next: ${next} --check`].join('\n'));
  } catch (thrown) {
    if (!(thrown instanceof KonvergeError)) throw thrown;
    throw badInput(`${shown} is written, and refused as it stands.\n${thrown.message}`, {
      fix: [thrown.details.fix, `correct it there, then: ${next} --list-hosts`].filter(Boolean).join('; '),
    });
  }
}
