import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { quote } from '../script/sh.ts';
import { type FlagSpecs, parseArguments, singleArgument } from './arguments.ts';
import { type Command, packageRoot, print, runAsProgram } from './program.ts';
import { buildProjectManifest, type ProjectManifest } from './project-manifest.ts';

const initHelp = `Usage: npx konverge init DIR

Creates a project in DIR: hosts.ts, group_vars/all.yaml, playbooks/site.ts and
supporting files. Existing files are kept; an existing package.json gets the
entries that it lacks. Nothing is contacted.

  -v, --verbose          stack traces
  -h, --help
`;

export const initFlags = {
  verbose: { type: 'boolean', short: 'v' },
  help: { type: 'boolean', short: 'h' },
} as const satisfies FlagSpecs;

/** The files as they will be, in the folder `starter` at the top of the package. */
const starter = join(packageRoot, 'starter');

/** Begins a repository of the operator's own. Sets the exit code. */
export const initRepository = (meta: ImportMeta): Promise<void> => runAsProgram(meta, initCommand);

/** What the program does with its arguments. */
export const initCommand: Command = async (args) => {
  const { values, positionals } = parseArguments(args, initFlags);
  if (values.help === true) return print(initHelp);
  const fix = 'type for example npx konverge init my-cluster, or . for the folder you are in';
  const folder = resolve(singleArgument(positionals, 'in which folder?', fix));
  const manifest = buildProjectManifest(folder, packageRoot);
  const files = new Map([
    ...starterFiles(),
    ['.gitignore', 'node_modules\n.konverge/\n/kubeconfig\n/kubeconfig.part\n'] as const,
  ]);
  const told = [...files].map(([path, text]) => write(join(folder, path), text));
  return print([...told, writeManifest(folder, manifest), '', ...nextSteps(folder, manifest)].join('\n'));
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

function writeManifest(folder: string, { text, added, isCommonJs }: ProjectManifest): string {
  const path = join(folder, 'package.json');
  if (!existsSync(path)) return write(path, text);
  const shown = relative(process.cwd(), path);
  const hint = isCommonJs ? '; playbooks need: npm pkg set type=module' : '';
  if (added.length === 0) return `  kept     ${shown}${hint}`;
  writeFileSync(path, text);
  return `  updated  ${shown}: added ${added.join(', ')}${hint}`;
}

function nextSteps(folder: string, { packages }: ProjectManifest): readonly string[] {
  const isInstalled = packages.every((name) => existsSync(join(folder, 'node_modules', name)));
  const usesPnpm = existsSync(join(folder, 'pnpm-lock.yaml'));
  return [
    'Next: write the addresses of your machines into hosts.ts and group_vars/all.yaml, then',
    ...(folder === process.cwd() ? [] : [`  cd ${quote(relative(process.cwd(), folder))}`]),
    ...(isInstalled ? [] : [`  ${usesPnpm ? 'pnpm' : 'npm'} install`]),
    '  npx konverge site --validate',
  ];
}
