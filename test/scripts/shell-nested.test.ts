import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { quote } from '../../lib/script/sh.ts';
import { findNestedScripts } from '../../scripts/shell-nested.ts';

const commands = [
  'echo ")" \')\' \\)',
  'case $a in b) : ;; (c) case d in *) ;; esac ;; esac',
  'if :; then case a in a) (echo case) ;; esac; fi',
  "# it's a comment )",
  "cat <<-'END'\n) '\n\tEND",
  'echo $((1 << (2))) ${#a} $# "${a#\'"\'}" "${a:-it\'s}" a#b',
  'f() { echo "$(echo ")")" >&2; }',
];
const script = fc.array(fc.constantFrom(...commands), { minLength: 1 }).map((lines) => ` ${lines.join('\n')}\n`);

test('finds exactly the body of a substitution, and the argument of eval', async () => {
  const property = fc.property(script, script, (body, argument) => {
    expect(findNestedScripts(`a="$(${body})"; eval ${quote(argument)}`)).toEqual([
      { text: body, kind: 'substitution' },
      { text: argument, kind: 'command' },
    ]);
  });
  await fc.assert(property, { seed: 1 });
});

test('reads any text to its end', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'\'"\\`$(){}<#\n a'.split(''), '$(', '${', '<<', 'case ') });
  await fc.assert(
    fc.property(text, (source) => {
      for (const nested of findNestedScripts(source)) expect(nested.text.length).toBeLessThanOrEqual(source.length);
    }),
    { seed: 1, numRuns: 2000 },
  );
});

test('finds the command of systemd-run as its shell receives it', () => {
  expect(findNestedScripts("systemd-run --quiet sh -c 'echo $$(date) $$$$'")).toEqual([
    { text: 'echo $(date) $$', kind: 'command' },
  ]);
});
