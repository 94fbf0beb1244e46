import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { parseDocuments, parseDocumentsAsync } from '../../../kube/manifests/cluster-manifest.ts';
import { labManifest } from '../../support/calico-manifest.ts';
import { describeUpstream, readUpstream } from '../../support/upstream.ts';

// The expected values come from kubectl 1.32: `kubectl label --local -f - a=b -o json`.
test.each<[string, unknown]>([
  ['[y, n, yes, on, Off, ~, null]', [true, false, true, true, false, null, null]],
  ['[0644, 0o644, 089, 0x1f, 0b11, 1_000, +1]', [420, 420, 89, 31, 3, 1000, 1]],
  ['[1e3, 1e+06, 1.5, .5, 1.]', [1000, 1_000_000, 1.5, 0.5, 1]],
  ['[., e3, 1.2.3, 12:30, 1:20.5, =, 100m]', ['.', 'e3', '1.2.3', '12:30', '1:20.5', '=', '100m']],
  ['[2020-01-01, 2020-01-01T00:00:00Z]', ['2020-01-01', '2020-01-01T00:00:00Z']],
  ['{d: 1, d: 2}', { d: 2 }],
  ['{<<: {a: 1}, b: 2}', { a: 1, b: 2 }],
])('parses %s as kubectl does', (text, value) => expect(parseDocuments(text)).toEqual([value]));

test('splits documents, skips empty ones, resolves aliases and ignores --- inside content', () => {
  const text = '# first\n---\n---\r\na: |\n  ---\n---b: 1\n...\n--- [&x 1, *x]\n---';
  expect(parseDocuments(text)).toEqual([{ a: '---\n', '---b': 1 }, [1, 1]]);
});

async function expectSameAsYamlPackage(text: string): Promise<void> {
  expect(await parseDocumentsAsync(text)).toEqual(
    parseAllDocuments(text, { version: '1.1' }).map((document): unknown => document.toJS()),
  );
}

test("the lab's manifest is read as the yaml package reads it", () => expectSameAsYamlPackage(labManifest.text));

describeUpstream("Calico's manifest", () => {
  test('is read as the yaml package reads it', () =>
    expectSameAsYamlPackage(readUpstream('calico/calico-typha-3.28.0.yaml')));
});

test.each([
  ['a: 1\n---\nb:\n    c: 1\n  d: 2\n', /not valid YAML: .*indentation.*, at line 5/],
  ['a: *missing', /not valid YAML: .*alias/],
  ['&a [*a]', /aliases/],
  [
    `- &a0 1\n${Array.from({ length: 40 }, (_, i) => `- &a${i + 1} [*a${i}, *a${i}]\n`).join('')}`,
    /excessively nested aliases/,
  ],
])('rejects invalid manifest %#', (text, message) => expect(() => parseDocuments(text)).toThrow(message));
