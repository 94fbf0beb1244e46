import { globSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, it } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { camelCase, roleNames } from '../../scripts/roles.ts';
import { read, root } from '../architecture/imports.ts';
import { withCompiler } from '../support/compiler.ts';
import { listedNames } from './api-page.ts';

/** The names of all values and types, by entry point. That of a role has a part of those of `konverge/roles`. */
const exported = withCompiler(root, (_, exportsOf) => {
  const entryPoints = Object.entries(manifest.exports)
    .filter(([path]) => path !== './roles/*')
    .flatMap(([path, { types }]) => {
      const sources = types.filter((file) => !file.endsWith('.d.ts'));
      return globSync(sources, { cwd: root }).map((file) => {
        const entryPoint = path.replace('.', 'konverge').replace('*', basename(file, '.ts'));
        return [entryPoint, exportsOf(file).map(({ name }) => name)] as const;
      });
    });
  return new Map(entryPoints);
});

const listed = listedNames(read('docs/reference/api.md'));
// The page refers to roles/README.md for these, which test/scripts/generate.test.ts compares with the folders.
listed.get('konverge/roles')?.push(...roleNames().map(camelCase));

/** Returns the names in `all` that `others` lacks for the same entry point. */
const missingFrom = (others, all) =>
  [...all].flatMap(([entryPoint, names]) =>
    names.filter((name) => !others.get(entryPoint)?.includes(name)).map((name) => `${entryPoint}: ${name}`),
  );

it('the API reference lists each value and type under the entry point that exports it', () => {
  expect(exported.get('konverge')).toEqual(expect.arrayContaining(['file', 'FileOptions']));
  expect(exported.get('konverge/playbooks/site')).toContain('site');
  expect(missingFrom(listed, exported)).toEqual([]);
});

it('each name that the API reference lists is exported by its entry point', () => {
  expect(missingFrom(exported, listed)).toEqual([]);
});

it('a name in a description is listed only as one of its types', () => {
  const page = `# API

\`intro\`

## konverge

| Export   | Description                                |
| -------- | ------------------------------------------ |
| \`a\`, \`b\` | Has an \`option\`. Types: \`AOptions\`, \`B\` |

| Page     | Exports |
| -------- | ------- |
| \`a-page\` | \`c\`     |

Also \`D\`, but not \`e(f)\`.

## konverge/playbooks/NAME

| Playbook     | Exports       |
| ------------ | ------------- |
| \`lock\`, \`a-b\` | \`description\` |
`;
  expect(Object.fromEntries(listedNames(page))).toEqual({
    konverge: ['a', 'b', 'AOptions', 'B', 'c', 'D'],
    'konverge/playbooks/lock': ['description'],
    'konverge/playbooks/a-b': ['description'],
  });
});
