// Reads a project's tsconfig.json.

import { globSync, readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { parse } from 'jsonc-parser';
import { z } from 'zod';
import { type ParsedConfig, parseConfig } from './parse-config.ts';

export interface Tsconfig {
  readonly folder: string;
  readonly options: ParsedConfig['options'];
  /** The folder of the file that sets `paths`. */
  readonly pathsFolder: string;
  /** The source files that it includes. */
  readonly files: readonly string[];
  /** All configuration files that were read. */
  readonly configFiles: readonly string[];
}

/** For a project without a tsconfig.json. Like an empty one, it includes the sources below `folder`, which may declare types. */
export function builtInConfig(folder: string): Tsconfig {
  const files = globSync('**/*.{ts,mts,cts}', { cwd: folder, exclude: ['**/node_modules'] });
  // The default also has the types of a browser, some of which reject Node's.
  return {
    folder,
    options: { lib: ['esnext'] },
    pathsFolder: folder,
    files: files.map((file) => join(folder, file)),
    configFiles: [],
  };
}

/**
 * Reads the configuration at `path`. If only one of its `references` includes `source`, it returns that one, as editors do.
 * @throws Error if the compiler fails, or an extended file is missing
 */
export async function readTsconfig(path: string, source: string, visited = new Set<string>()): Promise<Tsconfig> {
  visited.add(path);
  const folder = dirname(path);
  const chain = readChain(path);
  const { options, files, references } = await parseConfig(path);
  const configFiles = chain.map(({ file }) => file);
  const pathsFolder = dirname(chain.findLast(({ setsPaths }) => setsPaths)?.file ?? path);
  const own = { folder, options, pathsFolder, configFiles, files };
  if (own.files.includes(source)) return own;
  for (const reference of references) {
    const file = reference.endsWith('.json') ? reference : join(reference, 'tsconfig.json');
    // A monorepo refers to each of its packages, which do not include the files of another.
    if (visited.has(file) || !source.startsWith(`${dirname(file)}/`) || !isFile(file)) continue;
    const referenced = await readTsconfig(file, source, visited);
    configFiles.push(...referenced.configFiles);
    if (referenced.files.includes(source)) return { ...referenced, configFiles };
  }
  return own;
}

const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true;

const writtenConfig = z
  .object({
    extends: z.union([z.string(), z.array(z.string())]).optional(),
    compilerOptions: z.object({ paths: z.unknown().optional() }).optional(),
  })
  .catch({});

interface ConfigFile {
  readonly file: string;
  readonly setsPaths: boolean;
}

/** Lists a configuration after those that it extends, which the compiler does not name. */
function readChain(file: string, extending: readonly string[] = []): readonly ConfigFile[] {
  if (extending.includes(file)) return [];
  const { extends: bases = [], compilerOptions } = writtenConfig.parse(parse(readFileSync(file, 'utf8')));
  return [
    ...[bases].flat().flatMap((base) => readChain(locateBase(base, file), [...extending, file])),
    { file, setsPaths: compilerOptions?.paths !== undefined },
  ];
}

/** @throws Error if the file is missing, which `parseConfig` would ignore */
function locateBase(base: string, config: string): string {
  for (const name of [base, `${base}.json`, join(base, 'tsconfig.json')]) {
    try {
      const file = createRequire(config).resolve(name);
      if (!/\.[cm]?[jt]s$/.test(file)) return file;
    } catch {
      // Try the next form of the name.
    }
  }
  throw new Error(`${config} extends '${base}', which was not found`);
}
