import { expect, test } from 'vitest';
import { read, sourceDirs, sources } from './imports.ts';

const files = [...sources(sourceDirs), ...sources(sourceDirs, '.sh')];

/** Temporary directories that the script itself creates, which cannot contain mounts. */
const tempDirRemoval = /^rm -rf (?:"\$d"|"\$staging"|"\$parts"|\/run\/konverge-(?:[a-z]+|\$\{name\})\.\*)/;

const removals = (source: string): readonly string[] =>
  source.replaceAll(/^\s*(?:\/?\*|\/\/).*$|\/\*\*.*\*\/$/gm, '').match(/\brm -\w*[rR]\w*\b.*/g) ?? [];

test('recursive removals use remove_tree, which checks for mounts', () => {
  const found = files
    .filter((file) => file !== 'lib/resources/files/removal.ts')
    .flatMap((file) => removals(read(file)).map((line) => `${file}: ${line}`));
  expect(found.filter((line) => !tempDirRemoval.test(line.replace(/^.*?: /, '')))).toEqual([]);
  expect(found.length).toBeGreaterThan(0);
});

test('no script uses sed -i, which preserves neither attributes nor links', () => {
  const inPlace = /\bsed\b[^|;\n]* (?:-\w*i|--in-place)/;
  expect(files.filter((file) => inPlace.test(read(file)))).toEqual([]);
  expect('sed -n -i s/a/b/ x').toMatch(inPlace);
});

test('recursive removals are detected outside comments', () => {
  expect(removals('a\nrm -rf /x; b\n  // rm -r /y\nrm -f /z\nx && rm -Rf "$z"\n')).toEqual([
    'rm -rf /x; b',
    'rm -Rf "$z"',
  ]);
});
