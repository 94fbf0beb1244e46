import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

/** The repository root. */
export const root = resolve(import.meta.dirname, '../..');

/** The directories that the import rules apply to. */
export const sourceDirs = [
  'entries',
  'applications',
  'lib',
  'kube',
  'roles',
  'cluster',
  'commands',
  'playbooks',
] as const;

/** What runs leave in a checkout. These directories are private, so the user of the unit tests may be unable to read them. */
export const runOutputDirs: readonly string[] = ['.konverge', 'backups'];

const filesIn = (folder: string): readonly string[] =>
  readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    if (entry.isDirectory()) return runOutputDirs.includes(entry.name) ? [] : filesIn(join(folder, entry.name));
    return entry.isFile() ? [join(folder, entry.name)] : [];
  });

/** Lists the files with this extension below these directories, relative to the root. */
export function sources(folders: readonly string[], extension = '.ts'): readonly string[] {
  return folders
    .flatMap(filesIn)
    .filter((file) => file.endsWith(extension))
    .toSorted();
}

export const read = (file: string): string => readFileSync(join(root, file), 'utf8');

/** Returns the specifiers of all imports and re-exports, including type-only, bare and dynamic ones. */
export function specifiers(source: string): readonly string[] {
  const code = source.replaceAll(/\/\*[\s\S]*?\*\//g, '').replaceAll(/^\s*\/\/.*$/gm, '');
  const statement = /^\s*(?:import|export)\b[^'";]*?\bfrom\s*['"]([^'"\n]+)['"]|^\s*import\s*['"]([^'"\n]+)['"]/gm;
  const dynamic = /\bimport\(\s*['"]([^'"\n]+)['"]\s*\)/g;
  const matches = [...code.matchAll(statement), ...code.matchAll(dynamic)];
  return matches.flatMap(([, from, bare]) => [from ?? bare ?? []].flat());
}

/** Resolves a relative or `konverge` specifier to a repository path. Other packages keep their names. */
function resolveSpecifier(file: string, specifier: string): string {
  const [self, entry = 'konverge'] = /^konverge(?:\/(.+))?$/.exec(specifier) ?? [];
  if (self !== undefined) return entry.includes('/') ? `${entry}/index.ts` : `entries/${entry}.ts`;
  return specifier.startsWith('.') ? join(dirname(file), specifier) : specifier;
}

export const importsOf = (file: string): readonly string[] =>
  specifiers(read(file)).map((specifier) => resolveSpecifier(file, specifier));

/** Like `importsOf`, without `import type`. */
export const valueImportsOf = (file: string): readonly string[] =>
  specifiers(read(file).replaceAll(/^import type [^;]+;/gm, '')).map((specifier) => resolveSpecifier(file, specifier));
