// Runs the TypeScript compiler that konverge depends on.

import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { z } from 'zod';
import { tryReadFile } from '../../core/paths.ts';
import { findUpwards, packageRoot } from '../program.ts';
import { type CompilerOutput, parseCompilerOutput } from './output.ts';

const timeoutSeconds = 120;

const locatePackage = (name: string): string =>
  dirname(createRequire(join(packageRoot, 'package.json')).resolve(`${name}/package.json`));

/** Returns what the compiler printed, also if it found errors. @throws Error if it did not run to its end */
function runCompiler(args: readonly string[], cwd: string): Promise<string> {
  const program = join(locatePackage('typescript'), 'bin/tsc');
  // NODE_OPTIONS may load tsx, which the compiler's start script does not need.
  const options = {
    cwd,
    env: { ...process.env, NODE_OPTIONS: '' },
    timeout: timeoutSeconds * 1000,
    maxBuffer: 2 ** 28,
  };
  return new Promise((succeed, fail) => {
    execFile(process.execPath, [program, '--pretty', 'false', ...args], options, (error, stdout, stderr) => {
      if (error === null || /\berror TS\d+:/.test(stdout)) succeed(stdout);
      else if (error.killed === true) fail(new Error(`the compiler took more than ${timeoutSeconds} s`));
      else
        fail(
          new Error(
            /^\w*(?:Error|panic): .*/m.exec(stderr)?.[0] ??
              `the compiler failed (${error.signal ?? `exit ${error.code}`})`,
          ),
        );
    });
  });
}

const shownConfig = z.object({ files: z.array(z.string()).default([]) });

/** Lists the project's files that declare types for other files without being imported, such as register.ts. */
async function findAmbientFiles(config: string): Promise<readonly string[]> {
  const folder = dirname(config);
  const shown = await runCompiler(['--project', config, '--showConfig'], folder);
  // The check reports the errors of the configuration.
  if (!shown.startsWith('{')) return [];
  const isAmbient = (file: string): boolean =>
    /\.d\.[cm]?ts$/.test(file) || /^declare (?:module|global)\b/m.test(tryReadFile(file)?.toString() ?? '');
  const { files } = shownConfig.parse(JSON.parse(shown));
  return files.map((file) => resolve(folder, file)).filter(isAmbient);
}

/** What tsx allows, and what keeps the compiler from writing files or checking other packages. */
const fixedOptions = {
  allowImportingTsExtensions: true,
  composite: false,
  emitDeclarationOnly: false,
  incremental: false,
  noEmit: true,
  rootDir: '/',
  skipLibCheck: true,
  tsBuildInfoFile: null,
};

/** Returns the node_modules in which the compiler finds the packages of its option `types`. */
function findTypePackages(folder: string): string {
  const project = findUpwards(folder, 'node_modules/@types/node');
  return project === undefined ? resolve(locatePackage('@types/node'), '../..') : join(project, 'node_modules');
}

/**
 * Checks `entries` and all that they import, with the options of `config`. They need not be among its files, and an error in
 * a file that the run does not load, such as a test, is left out. @throws Error if the compiler cannot be used
 */
export async function compile(config: string, entries: readonly string[]): Promise<CompilerOutput> {
  const files = [...new Set([...entries, ...(await findAmbientFiles(config))])].filter((file) => existsSync(file));
  // The project may be read-only.
  const folder = mkdtempSync(join(tmpdir(), 'konverge-types-'));
  try {
    const ownConfig = join(folder, 'tsconfig.json');
    writeFileSync(ownConfig, JSON.stringify({ extends: config, compilerOptions: fixedOptions, files, include: [] }));
    symlinkSync(findTypePackages(dirname(config)), join(folder, 'node_modules'));
    const { files: read, errors } = parseCompilerOutput(
      await runCompiler(['--project', ownConfig, '--listFiles'], '/'),
    );
    return {
      files: read,
      // The compiler reports a conflict between inherited options in the file that inherits them.
      errors: errors.map((error) =>
        error.file === ownConfig ? { code: error.code, message: error.message, file: config } : error,
      ),
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
