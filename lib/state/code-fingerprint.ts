import { createHash } from 'node:crypto';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { listEntriesBelow, tryReadFile } from '../core/paths.ts';
import { hashFile, sourceDigests } from '../local/sources.ts';

const packageRoot = fileURLToPath(new URL('../..', import.meta.url));
const isInstalled = packageRoot.includes('/node_modules/');

export interface CodeFingerprint {
  readonly code: string;
  /** Whether a module or a template may read the vars of any host, in addition to those that its role is given. */
  readonly readsHostVars: boolean;
}

/**
 * Hashes the code of a run: `program`, everything that it imports by path, transitively, and all files in the role
 * directories (templates). Other packages are not read. konverge itself is included, because two commits can have the
 * same version: its sources in a clone, or when installed, the list of its bundle's files, whose names contain their hashes.
 */
export function fingerprintCode(program: string, roleDirectories: Iterable<string>): CodeFingerprint {
  const digests = new Map<string, string>();
  addModule(program, digests);
  if (isInstalled) addFile(join(packageRoot, 'dist/bundle.json'), digests);
  const roleFiles = [...new Set(roleDirectories)].flatMap(listFiles);
  for (const file of roleFiles) if (!file.includes('/node_modules/') && !digests.has(file)) addFile(file, digests);
  const readsHostVars = [...digests.keys(), ...roleFiles].some(mentionsHostVars);
  for (const [path, digest] of sourceDigests()) digests.set(`source ${path}`, digest);
  const hash = createHash('sha256');
  for (const [path, digest] of [...digests].toSorted(([a], [b]) => (a < b ? -1 : 1)))
    hash.update(`${path}\0${digest}\n`);
  return { code: hash.digest('hex'), readsHostVars };
}

/** The text is searched, because the offline validation does not reach the code after a role's first `read`. */
const mentionsHostVars = (file: string): boolean =>
  !file.startsWith(packageRoot) &&
  /\.(?:[cm]?[jt]s|j2)$|\/templates\//.test(file) &&
  /\bhost[vV]ars\b/.test(tryReadFile(file)?.toString() ?? '');

/** Adds a module and its imports. Returns false if the file does not exist. */
function addModule(path: string, digests: Map<string, string>): boolean {
  if (digests.has(path)) return true;
  const text = tryReadFile(path);
  if (text === undefined) return false;
  digests.set(path, sha256(text));
  for (const specifier of findImports(text.toString('utf8'))) addImport(specifier, dirname(path), digests);
  return true;
}

/** TypeScript loaders also resolve `./x.js` and `./x` to `./x.ts`. */
function addImport(specifier: string, directory: string, digests: Map<string, string>): void {
  const path = resolveSpecifier(specifier, directory);
  if (path === undefined) return;
  const candidates = [path, path.replace(/\.([cm]?)js$/, '.$1ts'), `${path}.ts`, join(path, 'index.ts')];
  candidates.some((candidate) => addModule(candidate, digests));
}

function resolveSpecifier(specifier: string, directory: string): string | undefined {
  if (specifier.startsWith('file:')) return fileURLToPath(specifier);
  if (!specifier.startsWith('konverge')) return resolve(directory, specifier);
  if (isInstalled) return undefined;
  const entry = specifier.replace(/^konverge\//, '');
  return join(packageRoot, entry.includes('/') ? entry : `entries/${entry}.ts`);
}

/**
 * Finds the import specifiers that are paths or name konverge, and the paths of `shellFile`. A match inside a comment is
 * harmless.
 */
function findImports(source: string): readonly string[] {
  const quoted = source.matchAll(
    /\b(?:from|import|shellFile\(\s*new URL)\s*\(?\s*(['"])((?:(?:\.{0,2}|konverge)\/|file:)[^'"\n]+|konverge)\1/g,
  );
  return [...quoted].map(([, , specifier = '']) => specifier);
}

function addFile(file: string, digests: Map<string, string>): void {
  try {
    digests.set(file, hashFile(file));
  } catch {
    // A file that cannot be read cannot be part of the run.
  }
}

function listFiles(directory: string): readonly string[] {
  try {
    const entries = listEntriesBelow(directory);
    return entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  } catch {
    return [];
  }
}

const sha256 = (content: Buffer): string => createHash('sha256').update(content).digest('hex');
