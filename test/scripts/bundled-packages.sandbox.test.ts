import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { listPackages } from '../../scripts/build/packages.ts';

const root = resolve(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

function listBundled(): readonly string[] {
  const map = z.object({ sources: z.array(z.string()) });
  const maps = globSync('dist/bundle/*.map', { cwd: root });
  const sources = maps.flatMap((file) => map.parse(JSON.parse(read(file))).sources);
  return listPackages(join(root, 'dist/bundle'), sources).map(({ name, version }) => `${name} ${version}`);
}

test('the exact versions in dependencies are those of the bundle, so that npm audit checks the code that runs', () => {
  const manifest = z.object({ dependencies: z.record(z.string(), z.string()) }).parse(JSON.parse(read('package.json')));
  const pinned = Object.entries(manifest.dependencies).filter(([, range]) => /^\d+\.\d+\.\d+$/.test(range));
  expect(pinned.map((entry) => entry.join(' ')).toSorted()).toEqual(listBundled().toSorted());
});

test('dist/LICENSES names every bundled package', () => {
  expect(read('dist/LICENSES').split('\n')).toEqual(expect.arrayContaining([...listBundled()]));
});
