// Derives the options of the check from those of the project, which are often meant for another compiler or runtime.

import { join, resolve } from 'node:path';
import type { Tsconfig } from './tsconfig.ts';

/** These decide types or resolution, as do those that start with `strict` or `jsx`. Rules of style and output are left out. */
const inheritedOptions: ReadonlySet<string> = new Set([
  'allowArbitraryExtensions',
  'allowJs',
  'allowUmdGlobalAccess',
  'checkJs',
  'exactOptionalPropertyTypes',
  'experimentalDecorators',
  'maxNodeModuleJsDepth',
  'moduleDetection',
  'moduleSuffixes',
  'noImplicitAny',
  'noImplicitThis',
  'noUncheckedIndexedAccess',
  'preserveSymlinks',
  'resolvePackageJsonExports',
  'resolvePackageJsonImports',
  'useDefineForClassFields',
  'useUnknownInCatchVariables',
]);

/** What tsx allows, and what keeps the compiler from writing files or checking other packages. */
const fixedOptions = {
  allowImportingTsExtensions: true,
  forceConsistentCasingInFileNames: false,
  noEmit: true,
  noUncheckedSideEffectImports: false,
  resolveJsonModule: true,
  rootDir: '/',
  skipLibCheck: true,
  target: 'esnext',
  // compiler.ts loads them in another way.
  types: [],
};

/** The language of the oldest Node on which konverge runs. */
const nodeLibs = ['es2026', 'esnext.disposable', 'esnext.temporal'];

/** Returns options with absolute paths, for a configuration in any folder. */
export function buildOptions(config: Tsconfig): Readonly<Record<string, unknown>> {
  const { folder, options } = config;
  const isInherited = (name: string): boolean => inheritedOptions.has(name) || /^(?:strict|jsx)/.test(name);
  return {
    ...Object.fromEntries(Object.entries(options).filter(([name]) => isInherited(name))),
    ...fixedOptions,
    // Whatever the project compiles its other code to, a playbook runs as an ES module on Node.
    module: options.module?.startsWith('node') === true ? options.module : 'preserve',
    customConditions: [...(options.customConditions ?? []), 'node'],
    lib: options.lib && [...options.lib, ...nodeLibs],
    paths: buildPaths(config),
    rootDirs: options.rootDirs?.map((path) => resolve(folder, path)),
    typeRoots: options.typeRoots?.map((path) => resolve(folder, path)),
  };
}

/** TypeScript 7 has no `baseUrl`. The pattern `*` has the same effect. */
function buildPaths({ folder, pathsFolder, options: { baseUrl, paths = {} } }: Tsconfig): Record<string, string[]> {
  const base = baseUrl === undefined ? pathsFolder : resolve(folder, baseUrl);
  const absolute = Object.fromEntries(
    Object.entries(paths).map(([pattern, targets]) => [pattern, targets.map((target) => resolve(base, target))]),
  );
  return baseUrl === undefined ? absolute : { ...absolute, '*': [...(absolute['*'] ?? []), join(base, '*')] };
}
