// Checks the types of the code that a run loads. See docs/reference/strict.md.

import { dirname, join, relative, resolve } from 'node:path';
import { formatCount } from '../../core/count.ts';
import { errorMessage } from '../../core/errors.ts';
import type { Mistake } from '../../core/mistakes.ts';
import { tryReadFile } from '../../core/paths.ts';
import { findUpwards, packageRoot } from '../program.ts';
import { type CheckInputs, openTypeCache } from './cache.ts';
import type { CompilerError } from './output.ts';

export interface TypeCheck {
  readonly mistakes: readonly Mistake[];
  /** Says why the types were not checked. */
  readonly note?: string;
}

const maxErrors = 20;

/** `Cannot find module`. The file that would change this result is not among the compiler's inputs. */
const unresolvedImport = 'TS2307';

const typeError = { id: 'type-error', level: 1 } as const;

const notChecked = (reason: string, fix: string): TypeCheck => ({
  mistakes: [],
  note: `types were not checked: ${reason}; ${fix}`,
});

/** Checks these modules and all that they import, with the nearest tsconfig.json at or above `start`. It never rejects. */
export async function checkTypes(start: string, modules: readonly string[]): Promise<TypeCheck> {
  const configFolder = findUpwards(start, 'tsconfig.json');
  if (configFolder === undefined)
    return notChecked(
      'the project has no tsconfig.json',
      'add the one in node_modules/konverge/docs/extending/roles.md',
    );
  const config = join(configFolder, 'tsconfig.json');
  const entries = modules.filter((file) => /\.[cm]?ts$/.test(file));
  if (entries.length === 0) return { mistakes: [] };
  try {
    return describeErrors(await findErrors(config, entries), config);
  } catch (error) {
    return notChecked(errorMessage(error).split('\n')[0] ?? '', 'check that npx tsc runs, or repeat npm install');
  }
}

async function findErrors(config: string, entries: readonly string[]): Promise<readonly CompilerError[]> {
  const cache = openTypeCache(dirname(config), [packageRoot, config, ...entries]);
  const cached = cache.read();
  if (cached !== undefined) return cached;
  const startedAt = Date.now();
  const { compile } = await import('./compiler.ts');
  const { files, errors: all } = await compile(config, entries);
  const errors = all.filter(({ file }) => file === undefined || !isDependency(file, dirname(config)));
  if (errors.every(({ code, file }) => code !== unresolvedImport && file !== undefined))
    cache.write({ ...listInputs(config, entries, files), startedAt }, errors);
  return errors;
}

/** Adds to the source files what decides how the compiler finds and reads them. Its own version is in its package.json. */
function listInputs(
  config: string,
  entries: readonly string[],
  sources: readonly string[],
): Omit<CheckInputs, 'startedAt'> {
  const sourceFolders = new Set(sources.map((file) => dirname(file)));
  const packages = new Set([...sourceFolders].flatMap((folder) => findUpwards(folder, 'package.json') ?? []));
  const manifests = [...packages].map((folder) => join(folder, 'package.json'));
  const installed = findUpwards(dirname(config), 'node_modules') ?? dirname(config);
  const packageFolders = ['node_modules', 'node_modules/@types'].map((name) => join(installed, name));
  return {
    files: [...sources, ...manifests, ...listConfigs(config)],
    folders: [...new Set([config, ...entries].map((file) => dirname(file))), ...packageFolders],
  };
}

/** Lists a tsconfig.json with the local files that it extends, which the compiler does not name. A match in a comment is harmless. */
function listConfigs(config: string, found = new Set<string>()): ReadonlySet<string> {
  if (found.has(config)) return found;
  found.add(config);
  const values = (tryReadFile(config)?.toString() ?? '').match(/"extends"\s*:\s*(?:\[[^\]]*\]|"[^"]*")/g) ?? [];
  for (const [, base] of values.join('').matchAll(/"([./][^"]*?)(?:\.json)?"/g))
    listConfigs(resolve(dirname(config), `${base}.json`), found);
  return found;
}

function describeErrors(errors: readonly CompilerError[], config: string): TypeCheck {
  // After such an error, as for a missing package of the option `types`, the compiler does not check the files.
  const general = errors.find(({ file }) => file === undefined);
  if (general !== undefined)
    return notChecked(
      `${general.message.split('\n')[0]} (${general.code})`,
      `run npm install, or correct ${relative('.', config)}`,
    );
  const rest = errors.length - maxErrors;
  const more = { ...typeError, message: formatCount(rest, 'more type error'), fix: 'run npx tsc to list them' };
  return { mistakes: [...errors.slice(0, maxErrors).map(toMistake), ...(rest > 0 ? [more] : [])] };
}

/** The sources of a linked konverge, or of a package of roles, may not suit the project's compiler options. */
function isDependency(file: string, project: string): boolean {
  const isBelow = (folder: string): boolean => file.startsWith(`${folder}/`);
  if (isBelow(project)) return relative(project, file).includes('node_modules/');
  return isBelow(packageRoot) || file.includes('/node_modules/');
}

function toMistake({ file = '', position, code, message }: CompilerError): Mistake {
  const [first, ...explanation] = message.split('\n');
  return {
    ...typeError,
    at: [relative('.', file), position].filter(Boolean).join(':'),
    message: [`${first} (${code})`, ...explanation].join('\n'),
  };
}
