import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { z } from 'zod';
import { type FlagSpecs, onlyWord, parseArguments } from './arguments.ts';
import { type Command, print, runAsProgram } from './program.ts';

const initHelp = `Usage: npx konverge init DIR

Begins an inventory of your own in DIR: hosts.ts, group_vars/all.yaml, playbooks/site.ts and what belongs to
them. What is there already stays as it is. Nothing is contacted.

  -v, --verbose          stacks of failures
  -h, --help
`;

export const initFlags = {
  verbose: { type: 'boolean', short: 'v' },
  help: { type: 'boolean', short: 'h' },
} as const satisfies FlagSpecs;

/** The files as they will be, in the folder `starter` at the top of the package. */
const starter = resolve(import.meta.dirname, '../../starter');
const own = resolve(starter, '../package.json');

/** Begins a repository of the operator's own. Sets the exit code. */
export const initRepository = (meta: ImportMeta): Promise<void> => runAsProgram(meta, initCommand);

/** What the program does with its arguments. */
export const initCommand: Command = async (args) => {
  const { values, positionals } = parseArguments(args, initFlags);
  if (values.help === true) return print(initHelp);
  const mend = 'type for example npx konverge init my-cluster, or . for the folder you are in';
  const folder = resolve(onlyWord(positionals, 'in which folder?', mend));
  const files = new Map([
    ...starterFiles(),
    ['.gitignore', 'node_modules\n.konverge/\n/kubeconfig\n/kubeconfig.part\n'] as const,
  ]);
  const told = [...files].map(([path, text]) => write(join(folder, path), text));
  return print([...told, packageFile(folder), '', ...nextSteps(folder)].join('\n'));
};

function starterFiles(): ReadonlyMap<string, string> {
  const files = readdirSync(starter, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map((entry) => join(entry.parentPath, entry.name)).toSorted();
  return new Map(paths.map((path) => [relative(starter, path), readFileSync(path, 'utf8')]));
}

/** Says what became of it: a file that exists is never touched. */
function write(path: string, text: string): string {
  const shown = relative(process.cwd(), path);
  if (existsSync(path)) return `  kept     ${shown}`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text, { flag: 'wx' });
  return `  written  ${shown}`;
}

const konverge = z.object({
  version: z.string(),
  devDependencies: z.object({ '@types/node': z.string(), typescript: z.string() }),
});
const manifest = z.looseObject({ type: z.string().optional() });

/**
 * Playbooks are ES modules, which package.json has to say. `npm install` has often made one that says nothing of it: there
 * the line is added, and nothing else changes.
 */
function packageFile(folder: string): string {
  const path = join(folder, 'package.json');
  if (!existsSync(path)) {
    return write(path, `${JSON.stringify(freshManifest(basename(folder)), undefined, 2)}\n`);
  }
  const found = manifest.parse(JSON.parse(readFileSync(path, 'utf8')));
  const shown = relative(process.cwd(), path);
  if (found.type === 'module') return `  kept     ${shown}`;
  if (found.type !== undefined) return `  kept     ${shown}; playbooks need: npm pkg set type=module`;
  writeFileSync(path, `${JSON.stringify({ ...found, type: 'module' }, undefined, 2)}\n`);
  return `  kept     ${shown}, with "type": "module" added`;
}

/** Our types are our sources, so they are checked with the versions that we are written for. */
function freshManifest(folder: string): object {
  const { version, devDependencies } = konverge.parse(JSON.parse(readFileSync(own, 'utf8')));
  return {
    name: folder.toLowerCase().replaceAll(/[^a-z0-9-]+/g, '-'),
    private: true,
    type: 'module',
    dependencies: { konverge: `^${version}` },
    devDependencies,
  };
}

function nextSteps(folder: string): readonly string[] {
  const isHere = folder === process.cwd();
  const isInstalled = existsSync(join(folder, 'node_modules/konverge'));
  const steps = [...(isHere ? [] : [`cd ${relative(process.cwd(), folder)}`]), ...(isInstalled ? [] : ['npm install'])];
  return [
    'Next: write the addresses of your machines into hosts.ts and group_vars/all.yaml, then',
    ...steps.map((step) => `  ${step}`),
    '  npx tsx playbooks/site.ts --validate',
  ];
}
