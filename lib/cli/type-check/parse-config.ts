// Asks the compiler for the options and files of a tsconfig.json.

import { dirname } from 'node:path';
import { z } from 'zod';
import { omitUndefined } from '../../core/objects.ts';

const names = z.array(z.string()).optional();

const compilerOptions = z.looseObject({
  baseUrl: z.string().optional(),
  customConditions: names,
  lib: names,
  module: z.string().optional(),
  paths: z.record(z.string(), z.array(z.string())).optional(),
  rootDirs: names,
  typeRoots: names,
  types: names,
});

/** Its paths are absolute, except those in the options `paths` and `types`. */
export interface ParsedConfig {
  /** In the form of a tsconfig.json. */
  readonly options: z.output<typeof compilerOptions>;
  readonly files: readonly string[];
  readonly references: readonly string[];
}

/**
 * Ignores the errors in the file, such as an option of an earlier TypeScript. `tsc --showConfig` would refuse them.
 * @throws Error if the compiler does not run
 */
export async function parseConfig(path: string): Promise<ParsedConfig> {
  const { API, JsxEmit, ModuleDetectionKind, ModuleKind, ScriptTarget } = await import('typescript/async');
  const api = new API({ cwd: dirname(path) });
  try {
    const { options, fileNames, projectReferences = [] } = await api.parseConfigFile(path);
    const { jsx, lib, module, moduleDetection, target } = options;
    const written = {
      // An older target implies this, and the check replaces the target.
      ...(target !== undefined && target < ScriptTarget.ES2022 && { useDefineForClassFields: false }),
      ...options,
      // ReactJSXDev is written as react-jsxdev.
      jsx: jsx && JsxEmit[jsx].replace(/^React(?=.)/, 'react-').toLowerCase(),
      lib: lib?.map((file) => file.replaceAll(/^lib\.|\.d\.ts$/g, '')),
      module: module && ModuleKind[module].toLowerCase(),
      moduleDetection: moduleDetection && ModuleDetectionKind[moduleDetection].toLowerCase(),
    };
    return {
      options: compilerOptions.parse(omitUndefined(written)),
      files: fileNames,
      references: projectReferences.map((reference) => reference.path),
    };
  } finally {
    await api.close();
  }
}
