import { existsSync, readFileSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { z } from 'zod';
import { badInput } from '../core/errors.ts';

const specs = z.record(z.string(), z.string());
const manifestSchema = z.looseObject({
  name: z.string().optional(),
  type: z.string().optional(),
  dependencies: specs.optional(),
  devDependencies: specs.optional(),
});
type Manifest = z.output<typeof manifestSchema>;

/** What `npx tsc` needs in a project. */
const compilerPackages = ['@types/node', 'typescript'] as const;

/** The package.json that a project needs, and how it differs from the existing one. */
export interface ProjectManifest {
  readonly text: string;
  /** fields and packages that the existing file lacks */
  readonly added: readonly string[];
  readonly isCommonJs: boolean;
  /** the packages that must be installed before playbooks run and compile */
  readonly packages: readonly string[];
}

/** Only adds: values, key order and indentation of an existing file stay. `root`: the running package. @throws BadInput */
export function buildProjectManifest(folder: string, root: string): ProjectManifest {
  const path = join(folder, 'package.json');
  const name = basename(folder)
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]+/g, '-');
  const text = existsSync(path) ? readFileSync(path, 'utf8') : JSON.stringify({ name, private: true });
  const found = parseManifest(text, path);
  // A clone of konverge is a project too, and must not depend on itself.
  const packages = found.name === 'konverge' ? [] : ['konverge', ...compilerPackages];
  const missing = packages.filter((each) => specOf(found, each) === undefined);
  const own = readManifest(root);
  const tools = missing.filter((each) => each !== 'konverge').map((each) => [each, specOf(own, each)] as const);
  const manifest = {
    ...found,
    type: found.type ?? 'module',
    ...(missing.includes('konverge') && {
      dependencies: { ...found.dependencies, konverge: resolveDependencySpec(root, folder) },
    }),
    ...(tools.length > 0 && { devDependencies: { ...found.devDependencies, ...Object.fromEntries(tools) } }),
  };
  return {
    text: `${JSON.stringify(manifest, undefined, /^[ \t]+(?=")/m.exec(text)?.[0] ?? 2)}\n`,
    added: [...(found.type === undefined ? ['"type": "module"'] : []), ...missing],
    isCommonJs: manifest.type !== 'module',
    packages,
  };
}

/**
 * The dependency that installs the package at `root` again, for a project in `folder`: what the project that installed it
 * asked for (a pack, a git URL, a version), or else a link to `root`. Never a guess at a registry, where the name is not ours.
 */
export function resolveDependencySpec(root: string, folder: string): string {
  const [installer = root] = root.split('/node_modules/');
  const isKnown = installer !== root && existsSync(join(installer, 'package.json'));
  const spec = (isKnown ? specOf(readManifest(installer), 'konverge') : undefined) ?? `file:${root}`;
  const path = /^(?:file:|link:|(?=\.{0,2}\/))(?!~)(.+)$/.exec(spec)?.[1];
  return path === undefined ? spec : `file:${relative(folder, resolve(installer, path))}`;
}

const specOf = (manifest: Manifest, name: string): string | undefined =>
  manifest.dependencies?.[name] ?? manifest.devDependencies?.[name];

function readManifest(folder: string): Manifest {
  const path = join(folder, 'package.json');
  return parseManifest(readFileSync(path, 'utf8'), path);
}

/** @throws BadInput */
function parseManifest(text: string, path: string): Manifest {
  try {
    const json = z.record(z.string(), z.unknown()).parse(JSON.parse(text.replace(/^\uFEFF/, '')));
    // zod puts the keys that it knows first; spreading the original first keeps the file's order.
    return { ...json, ...manifestSchema.parse(json) };
  } catch (error) {
    const why = error instanceof z.ZodError ? z.prettifyError(error) : String(error);
    throw badInput(`${path} is not a valid package.json: ${why}`, {
      cause: error,
      fix: 'correct it and run init again',
    });
  }
}
