import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { quote } from '../script/sh.ts';
import { commonFlags, parseArguments, singleArgument } from './arguments.ts';
import { formatHelp } from './help.ts';
import { type Command, packageRoot, print } from './program.ts';
import { buildProjectManifest, type ProjectManifest } from './project-manifest.ts';

const initHelp = formatHelp({
  usage: 'npx konverge init DIR',
  description: `Create a project in DIR: hosts.ts, group_vars/all.yaml, playbooks/site.ts and
supporting files. Existing files are kept, and missing entries are added to an
existing package.json. No host is contacted.`,
  options: { Options: commonFlags },
});

const starter = join(packageRoot, 'starter');

export const initCommand: Command = async (args) => {
  const { values, positionals } = parseArguments(args, commonFlags);
  if (values.help === true) return print(initHelp);
  const fix = 'run, for example, npx konverge init my-cluster; use . for the current directory';
  const folder = resolve(singleArgument(positionals, 'missing project directory', fix));
  const manifest = buildProjectManifest(folder, packageRoot);
  const files = new Map([
    ...readStarterFiles(),
    ['.gitignore', 'node_modules\n.konverge/\n/backups/\n/kubeconfig\n/kubeconfig.part\n'] as const,
  ]);
  const report = [...files].map(([path, text]) => writeIfMissing(join(folder, path), text));
  return print([...report, writeManifest(folder, manifest), '', ...formatNextSteps(folder, manifest)].join('\n'));
};

function readStarterFiles(): ReadonlyMap<string, string> {
  const files = readdirSync(starter, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map((entry) => join(entry.parentPath, entry.name)).toSorted();
  return new Map(paths.map((path) => [relative(starter, path), readFileSync(path, 'utf8')]));
}

/** Writes the file unless it exists, and returns a line for the report. */
function writeIfMissing(path: string, text: string): string {
  const displayPath = relative(process.cwd(), path);
  if (existsSync(path)) return `  kept     ${displayPath}`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text, { flag: 'wx' });
  return `  written  ${displayPath}`;
}

function writeManifest(folder: string, { text, added, isCommonJs }: ProjectManifest): string {
  const path = join(folder, 'package.json');
  if (!existsSync(path)) return writeIfMissing(path, text);
  const displayPath = relative(process.cwd(), path);
  const hint = isCommonJs ? '; playbooks need: npm pkg set type=module' : '';
  if (added.length === 0) return `  kept     ${displayPath}${hint}`;
  writeFileSync(path, text);
  return `  updated  ${displayPath}: added ${added.join(', ')}${hint}`;
}

function formatNextSteps(folder: string, { packages }: ProjectManifest): readonly string[] {
  const isInstalled = packages.every((name) => existsSync(join(folder, 'node_modules', name)));
  const usesPnpm = existsSync(join(folder, 'pnpm-lock.yaml'));
  return [
    'Next, set the addresses of your hosts in hosts.ts and group_vars/all.yaml, then run:',
    ...(folder === process.cwd() ? [] : [`  cd ${quote(relative(process.cwd(), folder))}`]),
    ...(isInstalled ? [] : [`  ${usesPnpm ? 'pnpm' : 'npm'} install`]),
    '  npx konverge site --validate',
  ];
}
