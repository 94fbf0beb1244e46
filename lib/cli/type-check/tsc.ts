// Starts the TypeScript compiler that konverge depends on.

import { execFile } from 'node:child_process';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { packageRoot } from '../program.ts';

const timeoutSeconds = 600;

/** The compiler is a Go program that keeps most of what it allocates, so it collects garbage only in a large project. */
const garbageCollection = { GOGC: 'off', GOMEMLIMIT: '1GiB' };

export const locatePackage = (name: string): string =>
  dirname(createRequire(join(packageRoot, 'package.json')).resolve(`${name}/package.json`));

/** Returns what the compiler printed, also if it found errors. @throws Error if it did not run to its end */
export function runCompiler(args: readonly string[], cwd: string): Promise<string> {
  const program = join(locatePackage('typescript'), 'bin/tsc');
  // NODE_OPTIONS may load tsx, which the compiler's start script does not need.
  const options = {
    cwd,
    env: { ...garbageCollection, ...process.env, NODE_OPTIONS: '' },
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
