// Finds the type errors in the modules that a run loads.

import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { tryReadFile } from '../../core/paths.ts';
import { findUpwards, packageRoot } from '../program.ts';
import { type CheckInputs, isAmbient } from './cache.ts';
import { listInputs, listModuleFolders } from './inputs.ts';
import { buildOptions } from './options.ts';
import { type CompilerError, type CompilerOutput, parseCompilerOutput } from './output.ts';
import { locatePackage, runCompiler } from './tsc.ts';
import { builtInConfig, readTsconfig, type Tsconfig } from './tsconfig.ts';

export interface Compilation {
  readonly errors: readonly CompilerError[];
  /** The entries of the option `types` that were not found. They may be the cause of the errors. */
  readonly missingTypes: readonly string[];
  readonly inputs: CheckInputs;
  /** The project's own modules that the compiler has read. */
  readonly modules: readonly string[];
}

/**
 * Checks `entries` and all that they import, under the tsconfig.json at `path`. They need not be among its files.
 * Without `path`, code may be loosely typed.
 * @throws Error if the check did not run to its end
 */
export async function compile(
  folder: string,
  path: string | undefined,
  entries: readonly [string, ...string[]],
): Promise<Compilation> {
  const config = path === undefined ? builtInConfig(folder) : await readTsconfig(path, entries[0]);
  const registers = entries.map((entry) => join(dirname(entry), 'register.ts')).filter(isAmbient);
  const roots = [...entries, ...registers].filter((file) => existsSync(file));
  const ambient = config.files.filter(isAmbient);
  let result = await check(config, roots, ambient);
  // Code that passes with the newer defaults is not checked again, because the former ones can cause errors too.
  if (result.errors.length > 0 && (path === undefined || dependsOnFormerDefaults(config))) {
    const loose = await check({ ...config, options: { ...formerDefaults, ...config.options } }, roots, ambient);
    result = path === undefined ? { ...loose, errors: commonErrors(loose.errors, result.errors) } : loose;
  }
  return {
    errors: result.errors,
    missingTypes: result.missingTypes,
    inputs: listInputs(config, result.files),
    modules: result.files.filter((file) => /(?<!\.d)\.[cm]?ts$/.test(file) && !isDependency(file, config.folder)),
  };
}

/** Without `strict`, zod's types make every field optional. So only code that is wrong under both settings is an error. */
const commonErrors = (errors: readonly CompilerError[], others: readonly CompilerError[]): readonly CompilerError[] =>
  errors.filter(({ file, position }) => others.some((other) => other.file === file && other.position === position));

/** The defaults up to TypeScript 5. */
const formerDefaults = { strict: false, types: ['*'] };

function dependsOnFormerDefaults({ folder, options }: Tsconfig): boolean {
  if (Object.keys(formerDefaults).every((name) => name in options)) return false;
  const manifest = 'node_modules/typescript/package.json';
  const text = tryReadFile(join(findUpwards(folder, manifest) ?? folder, manifest))?.toString() ?? '';
  return /"version":\s*"[1-5]\./.test(text);
}

/** Reports the errors of `roots` and their imports. The `ambient` files only supply declarations. */
async function check(config: Tsconfig, roots: readonly string[], ambient: readonly string[]): Promise<Pass> {
  const pass = await runPass(config, [...roots, ...ambient], '--listFiles');
  let errors = pass.errors.filter(({ file }) => file !== undefined && !isDependency(file, config.folder));
  if (errors.length > 0 && ambient.some((file) => !roots.includes(file))) {
    const { files: loaded } = await runPass(config, roots, '--listFilesOnly');
    errors = errors.filter(({ file = '' }) => loaded.includes(file));
  }
  if (pass.isComplete || errors.length > 0) return { ...pass, errors };
  // A syntax error in any file stops the compiler before it checks types.
  const intact = ambient.filter((file) => pass.errors.every((error) => error.file !== file));
  if (intact.length < ambient.length) return { ...(await check(config, roots, intact)), files: pass.files };
  const [{ file, message } = { file: undefined, message: 'the compiler stopped early' }] = pass.errors;
  throw new Error(file === undefined ? message : `${relative('.', file)}: ${message}`);
}

/** The sources of a linked konverge, or of a package of roles, may not suit the project's compiler options. */
function isDependency(file: string, project: string): boolean {
  const isBelow = (folder: string): boolean => file.startsWith(`${folder}/`);
  if (isBelow(project)) return relative(project, file).includes('node_modules/');
  return isBelow(packageRoot) || file.includes('/node_modules/');
}

interface Pass extends CompilerOutput {
  /** Whether the compiler has got as far as checking types. */
  readonly isComplete: boolean;
  readonly missingTypes: readonly string[];
}

/** A directive may expect an error of an option that the check ignores, such as `noUnusedLocals`. */
const unusedDirective = 'TS2578';

/** Runs the compiler once, with a configuration in a temporary folder, because the project may be read-only. */
async function runPass(config: Tsconfig, files: readonly string[], flag: string): Promise<Pass> {
  const temporary = mkdtempSync(resolve(tmpdir(), 'konverge-types-'));
  try {
    const folder = linkModuleFolders(temporary, config.folder);
    const [ownConfig, prelude] = [join(folder, 'tsconfig.json'), join(folder, 'prelude.ts')];
    const types = listTypes(config);
    // A missing package stops the compiler if it is in the option `types`, but not if it is in a reference.
    const references = types.map((name) => `/// <reference types="${name}" />\n`);
    // Only a compiler that checks types reports the error in the last line.
    writeFileSync(prelude, `${references.join('')}export const isChecked: true = false;\n`);
    writeFileSync(ownConfig, JSON.stringify({ compilerOptions: buildOptions(config), files: [prelude, ...files] }));
    // Each further checker would instantiate konverge's types again.
    const output = parseCompilerOutput(await runCompiler(['--project', ownConfig, '--checkers', '1', flag], '/'));
    const hasError = (line: number): boolean =>
      output.errors.some(({ file, position = '' }) => file === prelude && position.startsWith(`${line}:`));
    return {
      files: output.files.filter((file) => !file.startsWith(temporary)),
      errors: output.errors
        .filter(({ file, code }) => file !== prelude && code !== unusedDirective)
        .map((error) => (error.file === ownConfig ? { code: error.code, message: error.message } : error)),
      isComplete: hasError(types.length + 1),
      missingTypes: types.filter((name, i) => hasError(i + 1) && config.options.types?.includes(name) === true),
    };
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}

/** Returns a new folder in which packages resolve as in `project`. konverge's own types of Node are the last choice. */
function linkModuleFolders(temporary: string, project: string): string {
  let folder = temporary;
  for (const modules of [resolve(locatePackage('@types/node'), '../..'), ...listModuleFolders(project).toReversed()]) {
    folder = join(folder, 'inner');
    mkdirSync(folder);
    symlinkSync(modules, join(folder, 'node_modules'));
  }
  return folder;
}

/** Returns the option `types` with absolute paths, with `*` expanded, and with `node`, which every playbook needs. */
function listTypes({ folder, options: { types = [], typeRoots } }: Tsconfig): readonly string[] {
  const roots = typeRoots ?? listModuleFolders(folder).map((modules) => join(modules, '@types'));
  const listAll = (): readonly string[] =>
    roots.map((root) => resolve(folder, root)).flatMap((root) => (existsSync(root) ? readdirSync(root) : []));
  const names = types.flatMap((name) => (name === '*' ? listAll() : name));
  return [...new Set([...names.map((name) => (name.startsWith('.') ? resolve(folder, name) : name)), 'node'])];
}
