import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { root } from './imports.ts';

const names = z.record(z.string(), z.string());
const manifest = z
  .object({ dependencies: names, devDependencies: names })
  .parse(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')));

it('@types packages are runtime dependencies, because users compile konverge’s sources', () => {
  const types = Object.keys(manifest.devDependencies).filter((name) => name.startsWith('@types/'));
  expect(types).toEqual([]);
});
