import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { z } from 'zod';

export const root = resolve(import.meta.dirname, '../..');

export const manifest = z
  .object({
    bin: z.record(z.string(), z.string()),
    exports: z.record(
      z.string(),
      z.union([
        z.string(),
        z.object({ types: z.tuple([z.string(), z.string()]) }).transform(({ types: [, source] }) => source),
      ]),
    ),
  })
  .parse(JSON.parse(readFileSync(resolve(root, 'package.json'), 'utf8')));

export interface EntryPoint {
  /** what users import */
  readonly specifier: string;
  /** its TypeScript source */
  readonly file: string;
}

/** The `exports` of package.json, with patterns expanded. */
export const entryPoints = (): readonly EntryPoint[] =>
  Object.entries(manifest.exports).flatMap(([key, source]) => {
    const specifier = `konverge${key.slice(1)}`;
    const [prefix = '', suffix] = source.split('*');
    if (suffix === undefined) return [{ specifier, file: resolve(root, source) }];
    return readdirSync(resolve(root, prefix))
      .map((name) => (name.endsWith(suffix) ? name.slice(0, -suffix.length) : name))
      .map((stem) => ({ specifier: specifier.replace('*', stem), file: resolve(root, prefix + stem + suffix) }))
      .filter(({ file }) => existsSync(file));
  });
