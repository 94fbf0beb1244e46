import { expect, test } from 'vitest';
import { houses, read, sources } from './imports.ts';

/** Folders that the script made for itself a moment ago, or another run of it: nobody mounts anything there. */
const ownFolder = /^rm -rf (?:"\$d"|"\$box"|"\$parts"|\/run\/konverge-[a-z]+\.\*)/;

const removals = (source: string): readonly string[] =>
  source.replaceAll(/^\s*(?:\/?\*|\/\/).*$|\/\*\*.*\*\/$/gm, '').match(/\brm -\w*[rR]\w*\b.*/g) ?? [];

test('what goes with all that is in it goes by remove_tree, which sees mounts', () => {
  const others = sources(houses)
    .filter((file) => file !== 'lib/resources/files/removal.ts')
    .flatMap((file) => removals(read(file)).map((line) => `${file}: ${line}`));
  expect(others.filter((each) => !ownFolder.test(each.replace(/^.*?: /, '')))).toEqual([]);
  expect(others.length).toBeGreaterThan(0);
});

test('what others write too is edited by line, block and edit: sed -i keeps neither attributes nor links', () => {
  const inPlace = /\bsed\b[^|;\n]* (?:-\w*i|--in-place)/;
  expect(sources(houses).filter((file) => inPlace.test(read(file)))).toEqual([]);
  expect('sed -n -i s/a/b/ x').toMatch(inPlace);
});

test('removals are found', () => {
  expect(removals('a\nrm -rf /x; b\n  // rm -r /y\nrm -f /z\nx && rm -Rf "$z"\n')).toEqual([
    'rm -rf /x; b',
    'rm -Rf "$z"',
  ]);
});
