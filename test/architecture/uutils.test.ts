import { expect, test } from 'vitest';
import { read, sourceDirs, sources } from './imports.ts';

const files = [...sources(sourceDirs), ...sources(sourceDirs, '.sh')];

const codeOf = (file: string): string => read(file).replaceAll(/^\s*(?:\/\*\*|\*|\/\/|#).*/gm, '');

test.each([
  ['`chown USER:`, which does not set the group', /\bchown (?:-\w+ )*[^\s:]+: /],
  ['`install -D`, which replaces a symlinked parent', /\binstall (?:-\w+ (?:\w+ )?)*-[a-z]*D/],
])('because of uutils, no script has %s', (_, pattern) => {
  expect(files.filter((file) => pattern.test(codeOf(file)))).toEqual([]);
});
