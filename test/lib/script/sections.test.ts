import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatSections, sections } from '../../../lib/script/sections.ts';
import { sh } from '../../../lib/script/sh.ts';
import { probeName } from '../../support/named-probes.ts';
import { runOn, shells } from '../../support/resource-harness.ts';

const probe = sections(
  'sample',
  { a: sh`x=1; printf 'one\n#b\n@@ b'`, b: sh`echo $x; exit 0`, c: sh`echo never` },
  (output) => [output('a'), output('b'), output('c')],
);

describe.each(shells)('sections in %s', (shell) => {
  it('returns the exact output of each section, and nothing for one that did not run', async () => {
    expect(probe.parse((await runOn(shell, probe.script)).stdout)).toEqual(['one\n#b\n@@ b', '1\n', '']);
  });
});

it('names the script', () => {
  expect(probeName(probe.script.text)).toBe('sample');
});

it('parses any printable text unchanged', async () => {
  const text = fc.array(fc.string({ unit: 'grapheme' })).map((parts) => parts.join('\n'));
  const property = fc.property(text, text, text, (a, b, c) => {
    expect(probe.parse(Buffer.from(formatSections({ a, b, c })))).toEqual([a, b, c]);
  });
  await fc.assert(property, { seed: 47 });
});
