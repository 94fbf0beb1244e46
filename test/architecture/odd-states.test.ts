import { expect, test } from 'vitest';
import { read, sources } from './imports.ts';

/** Whose state lies in no file or package of the host, and what is looked at instead. */
const others: Readonly<Record<string, string>> = {
  command: 'a script of whoever uses it',
  output: 'the same',
  gate: 'the same',
  planned: 'never applied',
  precondition: 'never applied',
  noConflictingPackages: 'never applied',
  manifest: 'answers of a real API server, altered in a score of places: manifest.test.ts',
  removal: 'removal.test.ts',
  imageName: 'pure',
};

/** Factories that lib/resources/index.ts gives to everybody. */
const factories = [...read('lib/resources/index.ts').matchAll(/^export \{([^}]*)\}/gm)].flatMap(([, names = '']) =>
  names.split(',').flatMap((name) => (/^[a-z]\w+$/.test(name.trim()) ? name.trim() : [])),
);

/** Tests that run a resource twice on ten states of a host at least, which these two see to. */
const twice = sources(['test/lib/resources'])
  .filter((file) => file.endsWith('.test.ts'))
  .map(read)
  .filter((text) => /\b(?:settles|tenAtLeast)\(/.test(text));

test.each(factories.filter((name) => !(name in others)))('%s is run twice on odd states', (name) => {
  expect(twice.some((text) => new RegExp(`[ ([]${name}(?:In)?\\(`).test(text))).toBe(true);
});

test('nobody is excused who is not there', () => {
  const exported = read('lib/index.ts');
  expect(Object.keys(others).filter((name) => !new RegExp(`\\b${name}\\b`).test(exported))).toEqual([]);
  expect(factories.length).toBeGreaterThan(20);
});
