#!/usr/bin/env node
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { register } from 'tsx/esm/api';

// `npx konverge NAME …` runs the project's playbooks/NAME.ts, or else the built-in playbook of that name. This file runs from
// dist/ and registers konverge's own tsx, because inventories are TypeScript.

const inPackage = (path: string): string => fileURLToPath(new URL(`../${path}`, import.meta.url));

/** The nearest folder with a hosts.ts, so that a subfolder of a project gets the project's playbooks too. */
function projectFolder(folder: string): string {
  if (existsSync(join(folder, 'hosts.ts'))) return folder;
  return folder === dirname(folder) ? process.cwd() : projectFolder(dirname(folder));
}

/** name → file */
function playbooksIn(folder: string, extension: string): ReadonlyMap<string, string> {
  const files = existsSync(folder) ? readdirSync(folder).toSorted() : [];
  return new Map(
    files.flatMap((file) => {
      const [, name, found] = /^(\w[\w-]*)\.(\w+)$/.exec(file) ?? [];
      return name !== undefined && found === extension ? [[name, join(folder, file)] as const] : [];
    }),
  );
}

const builtIn = playbooksIn(inPackage('dist/playbooks'), 'js');
const own = new Map([
  ...playbooksIn(join(projectFolder(process.cwd()), 'playbooks'), 'ts'),
  ...playbooksIn(join(process.cwd(), 'playbooks'), 'ts'),
]);

const fieldOf = (value: unknown, key: string): unknown =>
  typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined;

/** The first line of the `description` of the module or of a playbook that it exports; `lookAtHosts` calls it `about`. */
async function summaryOf(file: string): Promise<string> {
  const module: object = await import(pathToFileURL(file).href);
  const texts = [module, ...Object.values(module)].map(
    (each) => fieldOf(each, 'description') ?? fieldOf(each, 'about'),
  );
  return texts.find((text) => typeof text === 'string')?.split('\n')[0] ?? '';
}

/** The project's own playbooks are listed, not imported: asking for help must not run the user's code. */
async function usage(): Promise<string> {
  const width = Math.max(...[...builtIn.keys()].map((name) => name.length));
  const lines = [...builtIn].map(async ([name, file]) => `  ${name.padEnd(width)}  ${await summaryOf(file)}`);
  return [
    'Usage: npx konverge NAME [options]',
    '       npx konverge NAME --help',
    '       npx konverge --version',
    '',
    'Built-in playbooks',
    ...(await Promise.all(lines)),
    ...(own.size === 0
      ? []
      : ['', 'Playbooks of this project (they take precedence)', `  ${[...own.keys()].join(', ')}`]),
    '',
    `Documentation: ${inPackage('docs')}\n`,
  ].join('\n');
}

const [name = '--help', ...args] = process.argv.slice(2);
const file = own.get(name) ?? builtIn.get(name);

register();
if (file !== undefined) {
  process.argv = [process.execPath, file, ...args];
  // A playbook that starts another one (`status --drift`) passes these on.
  process.execArgv.push('--import', import.meta.resolve('tsx'));
  await import(pathToFileURL(file).href);
} else if (name === '--version' || name === '-V') {
  const manifest: unknown = JSON.parse(readFileSync(inPackage('package.json'), 'utf8'));
  process.stdout.write(`konverge ${String(fieldOf(manifest, 'version'))}\n`);
} else if (['--help', '-h', 'help'].includes(name)) {
  process.stdout.write(await usage());
} else {
  const problem = name.startsWith('-')
    ? `expected a playbook's name before '${name}'`
    : `there is no playbook '${name}'`;
  process.stderr.write(`${problem}\n\n${await usage()}`);
  process.exitCode = 3;
}
