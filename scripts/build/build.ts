// Builds dist/, from which the package's entry points load, if it is older than the sources. See README.md.

import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, parse } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Metafile, transformSync } from 'esbuild';
import { isUpToDate } from '../../entries/freshness.ts';
import { getAtPath } from '../../lib/core/objects.ts';
import { bundle } from './bundle.ts';
import { dist, root, target } from './layout.ts';

const roles = readdirSync(join(root, 'roles'), { withFileTypes: true }).filter((entry) => entry.isDirectory());
const playbooks = readdirSync(join(root, 'playbooks'))
  .filter((file) => file.endsWith('.ts'))
  .map((file) => parse(file).name);
const mainEntries = [
  'ansible',
  'certificates',
  'cluster',
  'konverge',
  'kubernetes',
  'mysql',
  'postgres',
  'roles',
  'testing',
];
/** The source file of each entry point, by its name. */
const entryFiles = new Map([
  ...mainEntries.map((name) => [name, `entries/${name}.ts`] as const),
  ...roles.map(({ name }) => [`roles/${name}`, `roles/${name}/index.ts`] as const),
]);
/** An entry point of its own, because esbuild does not keep the order of imports across chunks. */
const setupFile = 'lib/core/setup.ts';

interface Output {
  readonly file: string;
  readonly exports: readonly string[];
}

function findOutput({ outputs }: Metafile, source: string): Output {
  const found = Object.entries(outputs).find(([, { entryPoint }]) => entryPoint === source);
  if (found === undefined) throw new Error(`the bundle has no entry point for ${source}`);
  return { file: basename(found[0]), exports: found[1].exports };
}

/** Returns the module that an entry point resolves to. It imports the bundle only after start.js has run. */
function formatStub(metafile: Metafile, name: string, source: string): string {
  const load = (file: string): string => `await importEntry('${findOutput(metafile, file).file}', '${file}')`;
  return `import { importEntry } from '${name.includes('/') ? '..' : '.'}/start.js';
${load(setupFile)};
export const { ${findOutput(metafile, source).exports.join(', ')} } = ${load(source)};
`;
}

async function buildPackage(): Promise<void> {
  rmSync(dist, { recursive: true, force: true });
  const metafile = await bundle([setupFile, ...entryFiles.values()]);
  for (const [name, source] of entryFiles) write(`${name}.js`, formatStub(metafile, name, source));
  for (const name of ['compile-cache', 'freshness', 'start', 'program']) compile(`entries/${name}.ts`, `${name}.js`);
  chmodSync(join(dist, 'program.js'), 0o755);

  // Written last, because its time marks a complete build. The names of the files contain hashes of their code.
  const exports = Object.fromEntries(
    mainEntries.map((name) => [
      name === 'konverge' ? name : `konverge/${name}`,
      findOutput(metafile, `entries/${name}.ts`).exports,
    ]),
  );
  write('bundle.json', JSON.stringify({ files: Object.keys(metafile.outputs).toSorted(), exports }));
}

/** Compiles `konverge/playbooks/NAME`. This is fast and runs every time, so an edited playbook needs no new bundle. */
async function buildPlaybooks(): Promise<void> {
  const changed = playbooks.filter((name) => compile(`playbooks/${name}.ts`, `playbooks/${name}.js`));
  if (changed.length === 0 && existsSync(join(dist, 'summaries.json'))) return;
  const summaries: Record<string, string> = {};
  for (const name of playbooks) summaries[name] = await loadSummary(join(dist, `playbooks/${name}.js`));
  write('summaries.json', JSON.stringify(summaries));
}

/** Returns the first line of the `description` (for a `ReadCommand`, `about`) of the module or one of its exports. */
async function loadSummary(file: string): Promise<string> {
  const module: object = await import(pathToFileURL(file).href);
  const texts = [{ ...module }, ...Object.values(module)].map(
    (value) => getAtPath(value, ['description']) ?? getAtPath(value, ['about']),
  );
  return texts.find((text) => typeof text === 'string')?.split('\n')[0] ?? '';
}

/** Returns whether the output has changed. */
function compile(source: string, output: string): boolean {
  const { code } = transformSync(readFileSync(join(root, source), 'utf8'), { loader: 'ts', target });
  // Point imports within a folder at the compiled files.
  return write(output, code.replaceAll(/(?<=\b(?:from |import |import\()"\.\/[\w-]+)\.ts(?=")/g, '.js'));
}

/** Writes a file of dist/ only if it differs, because a process that starts during the write would read an empty file. */
function write(path: string, text: string): boolean {
  const file = join(dist, path);
  if (existsSync(file) && readFileSync(file, 'utf8') === text) return false;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  return true;
}

/**
 * npm builds a git dependency in its cache, and packs it without running `prepack`. Any other clone must not keep declaration
 * files, which would hide its edits from the compiler.
 */
function declareTypesOfGitDependency(): void {
  if (!root.includes('/_cacache/') || existsSync(join(dist, 'types'))) return;
  execFileSync('npm', ['run', 'build:types', '--', '--noCheck', '--noEmitOnError', 'false'], {
    cwd: root,
    stdio: 'inherit',
  });
}

if (!isUpToDate() || !existsSync(join(dist, 'bundle.json'))) await buildPackage();
await buildPlaybooks();
declareTypesOfGitDependency();
