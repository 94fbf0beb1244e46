import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { root } from '../architecture/imports.ts';
import type { Ended } from '../docs/pages.ts';

export const manifest = z
  .object({ version: z.string(), files: z.array(z.string()) })
  .parse(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')));

/** The environment of a user's shell: without what `npm test` adds, such as this repository's node_modules/.bin. */
export const userEnv: NodeJS.ProcessEnv = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !/^(npm_(?!config_)|npm_config_local_prefix|FORCE_COLOR|KONVERGE_TYPE_CHECK)/.test(name),
    ),
  ),
  PATH: (process.env['PATH'] ?? '')
    .split(':')
    .filter((folder) => !folder.endsWith('node_modules/.bin'))
    .join(':'),
  NO_COLOR: '1',
  // A missing program is a failure, not something for npx to download.
  npm_config_yes: 'false',
  npm_config_audit: 'false',
  npm_config_fund: 'false',
  npm_config_prefer_offline: 'true',
  npm_config_update_notifier: 'false',
};

/** Runs a command line with empty input. */
export function shell(cwd: string, command: string, env: NodeJS.ProcessEnv = {}): Promise<Ended> {
  return new Promise((done) => {
    const options = { cwd, env: { ...userEnv, ...env }, timeout: 600_000 };
    const child = execFile('bash', ['--norc', '-o', 'pipefail', '-c', command], options, (_, stdout, stderr) =>
      done({ code: child.exitCode ?? 255, stdout, stderr }),
    );
    child.stdin?.end();
  });
}

/** The command's stdout. @throws Error when it fails */
export async function succeed(cwd: string, command: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  const { code, stdout, stderr } = await shell(cwd, command, env);
  if (code !== 0) throw new Error(`${command}: exit ${code}\n${stderr}${stdout}`);
  return stdout;
}

/** Copies the sources. Packing runs the build, which must not replace the dist/ that other tests are using. */
export function cloneInto(folder: string): void {
  const published = manifest.files.filter((name) => !/^!|^dist$/.test(name));
  for (const name of [...published, 'scripts/build', 'package.json', 'tsconfig.json', 'README.md', 'LICENSE']) {
    cpSync(join(root, name), join(folder, name), { recursive: true });
  }
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
}

/** Returns the path of the packed checkout. Unless `npm test` has packed it already, it is built below `folder`. */
export async function packInto(folder: string): Promise<string> {
  const packed = process.env['KONVERGE_TEST_PACKAGE'];
  if (packed !== undefined) return packed;
  cloneInto(join(folder, 'clone'));
  await succeed(join(folder, 'clone'), 'npm pack --ignore-scripts=false --pack-destination ..');
  return join(folder, `konverge-${manifest.version}.tgz`);
}

export function writeFiles(folder: string, files: Iterable<readonly [string, string]>): void {
  for (const [path, text] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}

/** A copy of the project's own files that shares its node_modules. */
export function copyProject(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: (path) => path !== join(from, 'node_modules') });
  symlinkSync(join(from, 'node_modules'), join(to, 'node_modules'));
}
