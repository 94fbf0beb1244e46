// Lists what the result of a type check depends on.

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findUpwards } from '../program.ts';
import { type CheckInputs, tryReadFolder } from './cache.ts';
import type { Tsconfig } from './tsconfig.ts';

/** npm, pnpm and Yarn rewrite one of these in node_modules with each installation. */
const installationRecords = ['.package-lock.json', '.pnpm/lock.yaml', '.yarn-integrity', '.yarn-state.yml'];

/** Limits the folders without sources that each start must look at. */
const maxFolders = 1000;

/** Returns each node_modules at or above `start`, the nearest first. */
export function listModuleFolders(start: string): readonly string[] {
  const folder = findUpwards(start, 'node_modules');
  if (folder === undefined) return [];
  return [join(folder, 'node_modules'), ...(folder === dirname(folder) ? [] : listModuleFolders(dirname(folder)))];
}

/** Adds to the source files what decides how the compiler finds and reads them. Its own version is in its package.json. */
export function listInputs(config: Tsconfig, sources: readonly string[]): CheckInputs {
  const sourceFolders = [...new Set([...sources, ...config.files].map((file) => dirname(file)))];
  const packages = new Set(sourceFolders.flatMap((folder) => findUpwards(folder, 'package.json') ?? []));
  const modules = listModuleFolders(config.folder);
  const isRead = new Set(sources);
  const ownFolders = sourceFolders.filter((folder) => !folder.includes('/node_modules/'));
  return {
    file: [
      ...sources,
      ...config.configFiles,
      ...[...packages].map((folder) => join(folder, 'package.json')),
      ...modules.flatMap((folder) => installationRecords.map((name) => join(folder, name)).filter(existsSync)),
    ],
    unread: config.files.filter((file) => !isRead.has(file)),
    folder: [
      ...new Set([...ownFolders, ...listFolders(config.folder)]),
      ...modules.flatMap((folder) => [folder, join(folder, '@types')]),
    ],
  };
}

/** Lists the folders in which the compiler looks for sources, the nearest first. */
function listFolders(root: string): readonly string[] {
  const folders = [root];
  for (const folder of folders) {
    if (folders.length >= maxFolders) break;
    for (const entry of tryReadFolder(folder))
      if (entry.isDirectory() && !/^\.|^node_modules$/.test(entry.name)) folders.push(join(folder, entry.name));
  }
  return folders.slice(0, maxFolders);
}
