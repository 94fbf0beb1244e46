import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { z } from 'zod';

export interface BundledPackage {
  readonly name: string;
  readonly version: string;
  readonly folder: string;
}

const manifest = z.object({ name: z.string(), version: z.string() });

/** Lists the packages that these files belong to, including nested ones. The paths are relative to `base`. */
export function listPackages(base: string, files: readonly string[]): readonly BundledPackage[] {
  const folders = new Set(files.flatMap((file) => /^.*\bnode_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []));
  return [...folders].toSorted().map((path) => {
    const folder = resolve(base, path);
    return { ...manifest.parse(JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))), folder };
  });
}
