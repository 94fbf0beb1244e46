// Keeps `init` from changing how the code that is already in a repository runs or builds.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { findUpwards } from '../../lib/cli/program.ts';
import { readTsconfig } from '../../lib/cli/type-check/tsconfig.ts';
import { badInput } from '../../lib/core/errors.ts';
import { tryReadFile } from '../../lib/core/paths.ts';
import { quote } from '../../lib/script/sh.ts';

/** The code in these belongs to other packages, or is copied to hosts. */
const otherFolders = /^(?:\..*|node_modules|site-packages|ansible_collections|files|templates)$/;

/** Returns a JavaScript or TypeScript file that the package.json in `folder` governs, and that does not use konverge. */
function findCode(folder: string): string | undefined {
  for (const entry of existsSync(folder) ? readdirSync(folder, { withFileTypes: true }) : []) {
    const path = join(folder, entry.name);
    const isSource = entry.isFile() && /\.[jt]sx?$/.test(entry.name);
    if (isSource && !/\bfrom ['"]konverge['"/]/.test(readFileSync(path, 'utf8'))) return path;
    if (!entry.isDirectory() || otherFolders.test(entry.name) || existsSync(join(path, 'package.json'))) continue;
    const found = findCode(path);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Returns the starter's files that must be left out, because they would apply to the code in `folder` too.
 * @throws BadInput if that code is CommonJS
 */
export function protectExistingCode(folder: string, isModule: boolean): readonly string[] {
  const code = findCode(folder);
  if (code === undefined) return [];
  if (!isModule)
    throw badInput(
      `playbooks need "type": "module" in package.json, which would change how ${relative('.', code)} runs; nothing was written`,
      {
        fix: `give init a directory of its own, such as ${quote(relative('.', join(folder, 'infra')))}; or set that field yourself if no code depends on CommonJS`,
      },
    );
  const inheritsConfig = (findUpwards(folder, 'tsconfig.json') ?? folder) !== folder;
  return ['.gitattributes', ...(inheritsConfig ? ['tsconfig.json'] : [])];
}

/** Says so if the repository's own build would now fail on the new files. `configFolder` had its tsconfig.json before. */
export async function adviseOnBuild(folder: string, configFolder: string | undefined): Promise<readonly string[]> {
  if (configFolder === undefined) return [];
  const [path, inventory] = [join(configFolder, 'tsconfig.json'), join(folder, 'hosts.ts')];
  const config = await readTsconfig(path, inventory).catch(() => undefined);
  if (config?.files.includes(inventory) !== true || config.options['allowImportingTsExtensions'] === true) return [];
  const names = ['hosts.ts', 'register.ts', 'playbooks', 'roles'].map((name) =>
    relative(configFolder, join(folder, name)),
  );
  return [
    `${relative('.', path)} cannot compile playbooks. Add these paths to its "exclude":`,
    `  ${names.join(' ')}`,
    '',
  ];
}

/** Names the lines of `wanted` that an existing .gitignore lacks. */
export function adviseOnIgnored(folder: string, wanted: string): readonly string[] {
  const ignored = tryReadFile(join(folder, '.gitignore'))?.toString() ?? '';
  const missing = wanted.split('\n').filter((line) => !ignored.includes(line.replaceAll('/', '')));
  return missing.length === 0 ? [] : [`Add to .gitignore: ${missing.join(' ')}`, ''];
}

/** Returns the command that installs the dependencies of `folder`, with the package manager of its repository. */
export function formatInstallCommand(folder: string): string {
  const workspace = findUpwards(folder, 'pnpm-workspace.yaml');
  if (workspace !== undefined && workspace !== folder && !existsSync(join(folder, 'node_modules')))
    return 'pnpm install  # the packages in pnpm-workspace.yaml must include this folder';
  if (existsSync(join(folder, 'package-lock.json'))) return 'npm install';
  if ((workspace ?? findUpwards(folder, 'pnpm-lock.yaml')) !== undefined) return 'pnpm install';
  return findUpwards(folder, 'yarn.lock') === undefined ? 'npm install' : 'yarn install';
}
