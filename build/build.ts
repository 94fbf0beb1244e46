import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { Script } from 'node:vm';
import { build, type Plugin, transformSync } from 'esbuild';
import { isUpToDate, runBuilt } from './load.ts';

// Makes dist/, which `konverge` and `konverge/roles/NAME` are loaded from, when it is older than the sources. See docs/engine.md.

const root = resolve(import.meta.dirname, '..');
const dist = join(root, 'dist');
const roles = readdirSync(join(root, 'roles'), { withFileTypes: true }).filter((entry) => entry.isDirectory());
const playbooks = readdirSync(join(root, 'playbooks')).filter((name) => name.endsWith('.ts'));
const folders = [
  'lib',
  'lib/kubernetes',
  'lib/testing',
  'cluster',
  'roles',
  ...roles.map(({ name }) => `roles/${name}`),
];

/** `import.meta` still speaks of the source: templates are beside it, and a message names its line. */
const inPlace: Plugin = {
  name: 'in place',
  setup(bundler) {
    bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const text = readFileSync(path, 'utf8');
      const url = (of: string): string => `new URL(${JSON.stringify(relative(dist, of))}, here)`;
      const contents = text.replaceAll(/import\.meta\.(url|dirname)/g, (_, what) =>
        what === 'url' ? `${url(path)}.href` : `pathOf(${url(dirname(path))})`,
      );
      // On the first line, so that the others keep their numbers.
      const needs = contents === text ? '' : `import { fileURLToPath as pathOf } from 'node:url'; `;
      return { contents: needs + contents, loader: 'ts' };
    });
  },
};

/** What a package has compiled for this machine stays where it is. */
const compiled: Plugin = {
  name: 'compiled',
  setup(bundler) {
    bundler.onResolve({ filter: /\.node$/ }, ({ path, resolveDir }) => {
      const [, inPackage = ''] = join(resolveDir, path).split('/node_modules/');
      return { path: inPackage, external: true };
    });
  },
};

/** What is large and seldom needed, or has parts that no bundler sees. All other packages come along: a file costs more than its lines. */
const external = ['age-encryption', 'cpu-features', 'listr2', 'shell-escape', 'tsx'];

/** lib, cluster and all roles as one function: see `loadBuilt` in load.ts. */
async function bundle(): Promise<void> {
  const contents = folders.map((folder) => `export * as '${folder}' from './${folder}/index.ts';`).join('\n');
  const { metafile, outputFiles } = await build({
    stdin: { contents, resolveDir: root, loader: 'ts' },
    absWorkingDir: root,
    outfile: join(dist, 'built.cjs'),
    bundle: true,
    format: 'cjs',
    platform: 'node',
    target: 'node20',
    external,
    banner: { js: '(function (require, requireLater, here, bring, __dirname) { const module = { exports: {} };' },
    footer: { js: 'return module.exports; })' },
    metafile: true,
    sourcemap: 'linked',
    sourcesContent: false,
    plugins: [inPlace, compiled],
    write: false,
  });
  for (const { path, text } of outputFiles) writeFileSync(path, withOurLoaders(text));
  writeFileSync(join(dist, 'LICENSES'), licensesOf(Object.keys(metafile.inputs)));
}

/** `import()`, and named imports from Node's own modules, go by what `runBuilt` gives to the function. */
const withOurLoaders = (text: string): string =>
  text.replaceAll(/\bimport\(/g, 'bring(').replaceAll(/(?<=\bimport_\w+ = )require(?=\("node:)/g, 'requireLater');

/** The licences of the packages that these files are from, as each of them asks for. */
function licensesOf(files: readonly string[]): string {
  const packages = new Set(files.flatMap((file) => /^node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(file)?.[1] ?? []));
  return [...packages].toSorted().map(licenseOf).join('\n');
}

/** @throws when a package has none */
function licenseOf(name: string): string {
  const folder = join(root, 'node_modules', name);
  const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
  if (file === undefined) throw new Error(`${name} has no licence to go with it`);
  return `${name}\n\n${readFileSync(join(folder, file), 'utf8')}`;
}

/** A module with the exports of a folder's index.ts, wherever `load` takes them from. */
function door(folder: string, names: readonly string[]): void {
  const path = join(dist, `${folder === 'lib' ? 'konverge' : folder.replace(/^lib\//, '')}.js`);
  const loader = folder.startsWith('roles/') ? '../load.js' : './load.js';
  const list = names.toSorted().join(', ');
  writeFileSync(path, `import { load } from '${loader}';\nexport const { ${list} } = await load('${folder}');\n`);
}

/** The deprecated entry points are separate modules, so that each prints its note only when it is imported. */
async function deprecatedEntries(): Promise<void> {
  await build({
    entryPoints: ['lib/compat/entries/*.ts'],
    absWorkingDir: root,
    outdir: join(dist, 'compat'),
    bundle: true,
    packages: 'external',
    format: 'esm',
    platform: 'node',
    target: 'node20',
  });
}

async function make(): Promise<void> {
  rmSync(dist, { recursive: true, force: true });
  mkdirSync(join(dist, 'roles'), { recursive: true });
  compile('build/load.ts', 'load.js');
  await deprecatedEntries();
  await bundle();
  const file = join(dist, 'built.cjs');
  const built = runBuilt(new Script(readFileSync(file, 'latin1')), file);
  for (const folder of folders) door(folder, Object.keys(built[folder] ?? {}));
}

/**
 * `konverge/playbooks/NAME` and the program `konverge`. They load the rest by its names and take no time to make, so they are
 * made anew each time: an edited playbook is no reason to build the rest again.
 */
function programs(): void {
  mkdirSync(join(dist, 'playbooks'), { recursive: true });
  for (const name of playbooks) compile(join('playbooks', name), join('playbooks', name.replace(/ts$/, 'js')));
  compile('build/program.ts', 'program.js');
  chmodSync(join(dist, 'program.js'), 0o755);
}

function compile(source: string, target: string): void {
  const { code } = transformSync(readFileSync(join(root, source), 'utf8'), { loader: 'ts', target: 'node20' });
  // A playbook that imports its neighbour gets the compiled one.
  writeFileSync(join(dist, target), code.replaceAll(/(?<=\bfrom "\.\/[\w-]+)\.ts(?=")/g, '.js'));
}

if (!isUpToDate()) await make();
programs();
