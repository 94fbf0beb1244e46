import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Plugin, transformSync } from 'esbuild';
import { isUpToDate, loadBundle } from '../../entries/loader.ts';
import { shellFile } from '../../lib/script/shell-file.ts';
import { type BundledPackage, listPackages } from './packages.ts';

// Builds dist/, from which the package's entry points load, if it is older than the sources. See docs/internals.md.

const root = resolve(import.meta.dirname, '../..');
const dist = join(root, 'dist');
const target = 'node26';
const roles = readdirSync(join(root, 'roles'), { withFileTypes: true }).filter((entry) => entry.isDirectory());
const playbooks = readdirSync(join(root, 'playbooks')).filter((name) => name.endsWith('.ts'));
/** The source file of each entry point, by its name. */
const entryFiles = new Map([
  ...['konverge', 'ansible', 'kubernetes', 'testing', 'cluster', 'roles', 'postgres', 'mysql', 'certificates'].map(
    (name) => [name, `entries/${name}.ts`] as const,
  ),
  ...roles.map(({ name }) => [`roles/${name}`, `roles/${name}/index.ts`] as const),
]);

const shellFileCall = /(?<=^(?:export )?const .* = )shellFile\(new URL\('([^']+)', import\.meta\.url\)\)/gm;

/** Replaces each call of `shellFile` with its script, so that no run reads and scans the file. No line moves. */
function inlineShellFiles(path: string, source: string): string {
  const inlined = source.replaceAll(shellFileCall, (_, name: string) => {
    const { text } = shellFile(new URL(name, pathToFileURL(path)))();
    return `() => verbatimScript(${JSON.stringify(text)})`;
  });
  if (inlined === source) return source;
  return `${inlined}import { verbatimScript } from ${JSON.stringify(join(root, 'lib/script/sh.ts'))};\n`;
}

/** Makes `import.meta` refer to the source file, because templates are read next to it. `loadBundle` supplies `locateSource`. */
const sourceLocations: Plugin = {
  name: 'source-locations',
  setup(bundler) {
    bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8');
      if (!source.includes('import.meta')) return undefined;
      const { code } = transformSync(inlineShellFiles(path, source), {
        loader: 'ts',
        sourcefile: basename(path),
        sourcemap: 'inline',
        define: { 'import.meta': 'sourceMeta' },
        banner: `const sourceMeta = locateSource(${JSON.stringify(relative(root, path))});`,
      });
      return { contents: code };
    });
  },
};

/** Keeps native add-ons out of the bundle; they are loaded from their packages. */
const nativeAddons: Plugin = {
  name: 'native-addons',
  setup(bundler) {
    bundler.onResolve({ filter: /\.node$/ }, ({ path, resolveDir }) => {
      const [, inPackage = ''] = join(resolveDir, path).split('/node_modules/');
      return { path: inPackage, external: true };
    });
  },
};

/** Packages that are large and rarely used, or cannot be bundled. Bundling the others saves resolving many small files. */
const external = [
  '@peculiar/x509',
  'age-encryption',
  'cpu-features',
  'listr2',
  'reflect-metadata',
  'shell-escape',
  'tsx',
  'typescript',
];

/**
 * Bundles all entry points into one file, so that a program has a single copy of each module. Each entry point
 * is a function that calls `require`, for which esbuild defers the evaluation of its modules.
 */
async function bundle(): Promise<void> {
  const entries = [...entryFiles.values()].map((file) => `'${file}': () => (setup(), require('./${file}'))`);
  const contents = `const setup = () => require('./lib/core/setup.ts');
module.exports = { ${entries.join(', ')} };`;
  const { metafile, outputFiles } = await build({
    stdin: { contents, resolveDir: root, loader: 'ts' },
    absWorkingDir: root,
    outfile: join(dist, 'built.cjs'),
    bundle: true,
    format: 'cjs',
    platform: 'node',
    target,
    external,
    // The package's main file hides its `require` calls from bundlers.
    alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' },
    metafile: true,
    // Less text to compile at each start. Names stay, for stack traces.
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 500,
    // lib/core/stack.ts reads the map on demand.
    sourcemap: 'external',
    sourcesContent: false,
    plugins: [sourceLocations, nativeAddons],
    write: false,
  });
  // Code compiled by node:vm can use `import()` only through an experimental option, so `loadBundle` passes in a function.
  for (const { path, text } of outputFiles) writeFileSync(path, text.replaceAll(/\bimport\(/g, 'importModule('));
  writeFileSync(join(dist, 'LICENSES'), listPackages(root, Object.keys(metafile.inputs)).map(readLicense).join('\n'));
}

/** Returns the licence text, which redistribution requires. @throws Error if the package has no licence file */
function readLicense({ name, version, folder }: BundledPackage): string {
  const file = readdirSync(folder).find((entry) => /^licen[cs]e/i.test(entry));
  if (file === undefined) throw new Error(`${name} has no licence file`);
  return `${name} ${version}\n\n${readFileSync(join(folder, file), 'utf8')}`;
}

/** Writes the ES module that re-exports a role through `load`. */
function writeRoleModule(name: string, file: string, exported: readonly string[]): void {
  const list = exported.toSorted().join(', ');
  const code = `import { load } from '../loader.js';\nexport const { ${list} } = await load('${file}');\n`;
  writeFileSync(join(dist, `${name}.js`), code);
}

/**
 * Writes the ES module that re-exports an entry point. These modules are committed, because a module must name its
 * exports: a list in dist/ would lack the new names after an update of a clone.
 */
function writeEntryModule(name: string, file: string, exported: readonly string[]): void {
  const list = exported.toSorted().map((item) => `  ${item},\n`);
  const code = `// Generated by scripts/build/build.ts. Do not edit.
const loaderUrl = new URL('../../dist/loader.js', import.meta.url);
const entryExports = process.getBuiltinModule('node:fs').existsSync(loaderUrl)
  ? await (await import(loaderUrl.href)).load('${file}')
  : await import(new URL('../../${file}', import.meta.url).href);

export const {
${list.join('')}} = entryExports;
`;
  writeFileSync(join(root, 'entries/modules', `${name}.js`), code);
}

async function buildPackage(): Promise<void> {
  rmSync(dist, { recursive: true, force: true });
  mkdirSync(join(dist, 'roles'), { recursive: true });
  compile('entries/loader.ts', 'loader.js');
  await bundle();
  const built = loadBundle();
  for (const [name, file] of entryFiles) {
    const write = name.startsWith('roles/') ? writeRoleModule : writeEntryModule;
    write(name, file, Object.keys(built[file]?.() ?? {}));
  }
}

/**
 * Compiles `konverge/playbooks/NAME` and the `konverge` program. This is fast and runs every time, so that an edited
 * playbook does not require a new bundle.
 */
function compilePrograms(): void {
  mkdirSync(join(dist, 'playbooks'), { recursive: true });
  for (const name of playbooks) compile(join('playbooks', name), join('playbooks', name.replace(/ts$/, 'js')));
  compile('entries/program.ts', 'program.js');
  chmodSync(join(dist, 'program.js'), 0o755);
}

function compile(source: string, output: string): void {
  const { code } = transformSync(readFileSync(join(root, source), 'utf8'), { loader: 'ts', target });
  // Point imports within a folder at the compiled files.
  const text = code.replaceAll(/(?<=\bfrom "\.\/[\w-]+)\.ts(?=")/g, '.js');
  const file = join(dist, output);
  // A process that starts during the write would read an empty file.
  if (!existsSync(file) || readFileSync(file, 'utf8') !== text) writeFileSync(file, text);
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

if (!isUpToDate() || !existsSync(join(dist, 'loader.js'))) await buildPackage();
compilePrograms();
declareTypesOfGitDependency();
