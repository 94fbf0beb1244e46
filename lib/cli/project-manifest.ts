import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { z } from 'zod';
import { badInput } from '../core/errors.ts';
import { readTextFile } from '../core/input-file.ts';
import { requireText } from '../core/text.ts';
import { findUpwards } from './program.ts';

const specs = z.record(z.string(), z.string());
const manifestSchema = z.looseObject({
  name: z.string().optional(),
  type: z.string().optional(),
  dependencies: specs.optional(),
  devDependencies: specs.optional(),
  konverge: z.unknown().optional(),
});
type Manifest = z.output<typeof manifestSchema>;

/** The packages that `npx tsc` and `npx tsx` need in a project. pnpm does not expose those of konverge. */
const compilerPackages = ['@types/node', 'tsx', 'typescript'] as const;

/** The package.json that a project needs, and how it differs from the existing one. */
export interface ProjectManifest {
  readonly text: string;
  /** The fields and packages that the existing file lacks. */
  readonly added: readonly string[];
  /** Whether the code in the folder consists of ES modules already. */
  readonly wasModule: boolean;
  /** The packages that must be installed to run and compile playbooks. */
  readonly packages: readonly string[];
}

/**
 * Adds the missing entries to a project's package.json, and keeps its values, key order and indentation.
 * `root` is the directory of the running konverge package. A new project gets a unique id. @throws BadInput
 */
export function buildProjectManifest(folder: string, root: string): ProjectManifest {
  const path = join(folder, 'package.json');
  const name = basename(folder)
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]+/g, '-');
  const text = existsSync(path) ? readText(path) : JSON.stringify({ name, private: true });
  const existing = parseManifest(text, path);
  // A clone of konverge is a project too, and must not depend on itself.
  const isClone = existing.name === 'konverge';
  const packages = isClone ? [] : ['konverge', ...compilerPackages];
  const missing = packages.filter((dependency) => findDependency(existing, dependency) === undefined);
  const enclosing = listPackageFolders(folder).map(readManifest);
  // An existing member of a workspace keeps the versions that it gets from there.
  const sources = [...(existsSync(path) ? enclosing : []), readManifest(root)];
  const tools = missing
    .filter((dependency) => dependency !== 'konverge')
    .map(
      (dependency) => [dependency, sources.flatMap((source) => findDependency(source, dependency) ?? [])[0]] as const,
    );
  const isNew = !isClone && existing.konverge === undefined && !existsSync(join(folder, 'hosts.ts'));
  const manifest = {
    ...existing,
    type: 'module',
    ...(isNew && { konverge: { id: `${name}-${randomBytes(4).toString('hex')}` } }),
    ...(missing.includes('konverge') && {
      dependencies: { ...existing.dependencies, konverge: resolveDependencySpec(root, folder) },
    }),
    ...(tools.length > 0 && { devDependencies: { ...existing.devDependencies, ...Object.fromEntries(tools) } }),
  };
  return {
    text: `${JSON.stringify(manifest, undefined, /^[ \t]+(?=")/m.exec(text)?.[0] ?? 2)}\n`,
    added: [...(existing.type === 'module' ? [] : ['"type": "module"']), ...(isNew ? ['konverge.id'] : []), ...missing],
    wasModule: enclosing[0]?.type === 'module',
    packages,
  };
}

/**
 * Returns the dependency spec with which a project in `folder` installs the package at `root`. This is the spec that the
 * installing project used (a tarball, git URL or version), or else a link to `root`. It never falls back to a registry,
 * where the name could belong to another package.
 */
export function resolveDependencySpec(root: string, folder: string): string {
  const [top = root] = root.split('/node_modules/');
  // A workspace keeps the packages of all its members in one node_modules.
  const members = listPackageFolders(process.cwd()).filter((member) => member.startsWith(`${top}/`));
  const readSpec = (candidate: string): string | undefined =>
    existsSync(join(candidate, 'package.json')) ? findDependency(readManifest(candidate), 'konverge') : undefined;
  const installer = [...members, top].find((candidate) => readSpec(candidate) !== undefined) ?? top;
  const spec = readSpec(installer) ?? `file:${root}`;
  const path = /^(?:file:|link:|(?=\.{0,2}\/))(?!~)(.+)$/.exec(spec)?.[1];
  return path === undefined ? spec : `file:${relative(folder, resolve(installer, path))}`;
}

/** Returns each folder with a package.json at or above `start`, the nearest first. */
function listPackageFolders(start: string): readonly string[] {
  const folder = findUpwards(start, 'package.json');
  if (folder === undefined) return [];
  return folder === dirname(folder) ? [folder] : [folder, ...listPackageFolders(dirname(folder))];
}

const findDependency = (manifest: Manifest, name: string): string | undefined =>
  manifest.dependencies?.[name] ?? manifest.devDependencies?.[name];

const readText = (path: string): string => requireText(path, readTextFile(path));

function readManifest(folder: string): Manifest {
  const path = join(folder, 'package.json');
  return parseManifest(readText(path), path);
}

/** @throws BadInput */
function parseManifest(text: string, path: string): Manifest {
  try {
    const json = z.record(z.string(), z.unknown()).parse(JSON.parse(text));
    // zod puts the schema's keys first; spreading the original before them keeps the file's order.
    return { ...json, ...manifestSchema.parse(json) };
  } catch (error) {
    const reason = error instanceof z.ZodError ? z.prettifyError(error) : String(error);
    throw badInput(`${path} is not a valid package.json: ${reason}`, {
      cause: error,
      fix: 'correct it and run init again',
    });
  }
}
