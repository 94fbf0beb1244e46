// Bundles the sources and most libraries into ES modules in dist/bundle.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Metafile, type Plugin, transformSync } from 'esbuild';
import { shellFile } from '../../lib/script/shell-file.ts';
import { dist, root, target } from './layout.ts';
import { type BundledPackage, listPackages } from './packages.ts';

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

const sourceMeta = join(import.meta.dirname, 'source-meta.ts');

/** Makes `import.meta` refer to the source file, because templates are read next to it. */
const sourceLocations: Plugin = {
  name: 'source-locations',
  setup(bundler) {
    bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8');
      if (path === sourceMeta || !source.includes('import.meta')) return undefined;
      const { code } = transformSync(inlineShellFiles(path, source), {
        loader: 'ts',
        sourcefile: basename(path),
        sourcemap: 'inline',
        define: { 'import.meta': 'sourceMeta' },
        banner: `import { locateSource } from ${JSON.stringify(sourceMeta)}; const sourceMeta = locateSource(${JSON.stringify(relative(root, path))});`,
      });
      return { contents: code };
    });
  },
};

/**
 * esbuild writes a chunk for each set of entry points that share code, and each `import()` is an entry point. If those
 * of the sources all import the main one, its code stays in a few chunks, which load faster than a hundred.
 */
const fewChunks: Plugin = {
  name: 'few-chunks',
  setup(bundler) {
    bundler.onResolve({ filter: /^\..*\.ts$/ }, ({ kind, path, resolveDir }) =>
      kind === 'dynamic-import' ? { path: relative(root, join(resolveDir, path)), namespace: 'lazy' } : undefined,
    );
    bundler.onLoad({ filter: /./, namespace: 'lazy' }, ({ path }) => ({
      contents: `import './entries/konverge.ts'; export * from './${path}';`,
      resolveDir: root,
    }));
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
  '@scure/base',
  'age-encryption',
  'cpu-features',
  'listr2',
  'reflect-metadata',
  'shell-escape',
  'tsx',
  'typescript',
];

/** What the bundled CommonJS libraries expect in their scope. */
const commonJsScope = `const __dirname = import.meta.dirname;
const require = (id) => process.getBuiltinModule('node:module').createRequire(import.meta.url)(id);`;

/** Entry points share chunks, so a program has a single copy of each module. */
export async function bundle(entryPoints: readonly string[]): Promise<Metafile> {
  const { metafile } = await build({
    entryPoints: [...entryPoints],
    absWorkingDir: root,
    outdir: join(dist, 'bundle'),
    entryNames: '[name]-[hash]',
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target,
    external,
    banner: { js: commonJsScope },
    // The package's main file hides its `require` calls from bundlers.
    alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' },
    metafile: true,
    // Less text to read at each start. Names stay, for stack traces.
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 500,
    // lib/core/stack.ts reads a map on demand.
    sourcemap: 'external',
    sourcesContent: false,
    plugins: [sourceLocations, fewChunks, nativeAddons],
  });
  writeFileSync(join(dist, 'LICENSES'), listPackages(root, Object.keys(metafile.inputs)).map(readLicense).join('\n'));
  return metafile;
}

/** Returns the licence text, which redistribution requires. @throws Error if the package has no licence file */
function readLicense({ name, version, folder }: BundledPackage): string {
  const file = readdirSync(folder).find((entry) => /^licen[cs]e/i.test(entry));
  if (file === undefined) throw new Error(`${name} has no licence file`);
  return `${name} ${version}\n\n${readFileSync(join(folder, file), 'utf8')}`;
}
