#!/usr/bin/env node
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { findPackageJSON } from 'node:module';
import { dirname, join, parse } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

// `npx konverge NAME …` runs the project's playbooks/NAME.ts, or else the built-in playbook of that name. This file runs from
// dist/ and registers konverge's own tsx, because inventories are TypeScript.

const inPackage = (path: string): string => fileURLToPath(new URL(`../${path}`, import.meta.url));

/** Returns the nearest directory with a hosts.ts, so that a project's playbooks also work from its subdirectories. */
function findProjectRoot(folder: string): string {
  if (existsSync(join(folder, 'hosts.ts'))) return folder;
  return folder === dirname(folder) ? process.cwd() : findProjectRoot(dirname(folder));
}

/** Returns the playbook files in a directory, by name. */
function listPlaybooks(folder: string, extension: string): ReadonlyMap<string, string> {
  const files = existsSync(folder) ? readdirSync(folder).toSorted() : [];
  return new Map(
    files.flatMap((file) => {
      const [, name, fileExtension] = /^(\w[\w-]*)\.(\w+)$/.exec(file) ?? [];
      return name !== undefined && fileExtension === extension ? [[name, join(folder, file)] as const] : [];
    }),
  );
}

const builtIn = listPlaybooks(inPackage('dist/playbooks'), 'js');
const projectPlaybooks = new Map([
  ...listPlaybooks(join(findProjectRoot(process.cwd()), 'playbooks'), 'ts'),
  ...listPlaybooks(join(process.cwd(), 'playbooks'), 'ts'),
]);

const getField = (value: unknown, key: string): unknown =>
  typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined;

const readJson = (path: string): unknown => JSON.parse(readFileSync(inPackage(path), 'utf8'));

/** The built-in playbooks that need no cluster. */
const generalPlaybooks: ReadonlySet<string> = new Set(['exec', 'facts', 'init', 'scaffold-role', 'secrets']);

/** Only searches hosts.ts, because --help must not run the user's code. A wrong result just shortens the help. */
function isProjectWithoutCluster(): boolean {
  const file = join(findProjectRoot(process.cwd()), 'hosts.ts');
  return existsSync(file) && !/clusterVars|controlPlane|konverge\/cluster/.test(readFileSync(file, 'utf8'));
}

/** Imports no playbook. The build writes the summaries of the built-in ones. */
function formatUsage(): string {
  const isPlain = isProjectWithoutCluster();
  const described = new Map([...builtIn].filter(([name]) => !isPlain || generalPlaybooks.has(name)));
  const width = Math.max(...[...described.keys()].map((name) => name.length));
  const summaries = readJson('dist/summaries.json');
  const lines = [...described.keys()].map((name) => `  ${name.padEnd(width)}  ${String(getField(summaries, name))}`);

  const others = [...builtIn.keys()].filter((name) => !described.has(name) && !projectPlaybooks.has(name));
  const otherLines = others.join(', ').match(/\S.{0,75}(?= |$)/g) ?? [];
  const clusterSection = isPlain
    ? ['Built-in playbooks for a Kubernetes cluster', ...otherLines.map((line) => `  ${line}`), '']
    : [];
  const ownSection =
    projectPlaybooks.size === 0
      ? []
      : ['Playbooks of this project (they take precedence)', `  ${[...projectPlaybooks.keys()].join(', ')}`, ''];
  return [
    'Usage: npx konverge NAME [options]',
    '       npx konverge NAME --help',
    '       npx konverge --version',
    '',
    ...ownSection,
    'Built-in playbooks',
    ...lines,
    '',
    ...clusterSection,
    `Documentation: ${inPackage('docs')}\n`,
  ].join('\n');
}

async function registerTsx(): Promise<void> {
  // First, so that tsx's own modules are cached too.
  await import('./compile-cache.ts');
  (await import('tsx/esm/api')).register();
}

/** Accepts a file name too, as in `ansible-playbook playbooks/site.yml`. */
async function describeUnknownPlaybook(name: string): Promise<string> {
  // The package includes its sources, which tsx compiles.
  await registerTsx();
  const { closest } = await import('../lib/core/suggest.ts');
  const suggestion = closest(parse(name).name, [...projectPlaybooks.keys(), ...builtIn.keys()]);
  const rest = suggestion === undefined ? `\n${formatUsage()}` : `fix: did you mean npx konverge ${suggestion}?\n`;
  return `unknown playbook '${name}'\n${rest}`;
}

/** Whether Node takes a playbook for CommonJS, because the nearest package.json does not say otherwise. */
function isCommonJs(playbook: string): boolean {
  const manifest = findPackageJSON(pathToFileURL(playbook));
  return manifest === undefined || !/"type"\s*:\s*"module"/.test(readFileSync(manifest, 'utf8'));
}

const commonJsMessage = `is loaded as CommonJS, but a playbook must be an ES module
fix: set "type": "module" in package.json; if other code there needs CommonJS,
     move the project to a folder of its own, which npx konverge init DIR creates`;

/** Explains why a playbook cannot be loaded, without the stack of Node or esbuild. @throws any other error */
async function reportLoadError(error: unknown, playbook: string): Promise<void> {
  process.exitCode = 1;
  const message = String(getField(error, 'message'));
  // The first form is that of tsx, the second that of Node.
  const [, manifest] = /^(?:Error parsing:|Invalid package config) (.*?package\.json)/.exec(message) ?? [];
  if (manifest !== undefined) {
    process.stderr.write(`${manifest} is not valid JSON\nfix: correct it; npm pkg get name shows the position\n`);
    return;
  }
  if (isCommonJs(playbook)) {
    process.stderr.write(`${playbook} ${commonJsMessage}\n`);
    return;
  }
  const [, places] = /^Transform failed with \d+ errors?:\n([^]*)/.exec(message) ?? [];
  if (places !== undefined) {
    process.stderr.write(`${places.replaceAll(': ERROR: ', ': syntax error: ')}\n`);
    return;
  }

  const { explainImportError } = await import('../lib/cli/import-errors.ts');
  const explained = explainImportError(error);
  if (explained === undefined) throw error;
  process.stderr.write(`${explained.message}\nfix: ${explained.fix}\n`);
}

const [name = '--help', ...args] = process.argv.slice(2);
const file = projectPlaybooks.get(name) ?? builtIn.get(name);

if (file !== undefined) {
  process.argv = [process.execPath, file, ...args];
  // A playbook that starts another one (`status --drift`) passes these on.
  process.execArgv.push('--import', import.meta.resolve('tsx'));
  await registerTsx();
  await import(pathToFileURL(file).href).catch((error: unknown) => reportLoadError(error, file));
} else if (name === '--version' || name === '-V') {
  process.stdout.write(`konverge ${String(getField(readJson('package.json'), 'version'))}\n`);
} else if (['--help', '-h', 'help'].includes(name)) {
  process.stdout.write(formatUsage());
} else {
  process.stderr.write(
    name.startsWith('-')
      ? `expected a playbook name before '${name}'\n\n${formatUsage()}`
      : await describeUnknownPlaybook(name),
  );
  process.exitCode = 3;
}
