import { globSync, readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { outlineOf } from '../../../lib/script/outline.ts';
import { sh, verbatimScript } from '../../../lib/script/sh.ts';
import { asWritten, type StopOptions, stopOnFailure } from '../../../lib/script/stop-on-failure.ts';
import { runOn, type Shell, shells } from '../../support/resource-harness.ts';
import { captureWarnings } from '../core/warnings.ts';

async function runPlain(shell: Shell, text: string) {
  const { code, stdout } = await runOn(shell, verbatimScript(text));
  return [code, stdout.toString()];
}

const runInBash = (text: string) => runPlain('dash', sh`/bin/bash -c ${text}`.text);

const checked = (text: string, options?: StopOptions) => stopOnFailure('command x', verbatimScript(text), options).text;

describe.each(shells)('in %s', (shell) => {
  const run = (text: string, options?: StopOptions) => runPlain(shell, checked(text, options));

  test.each(['for f in a; do false; echo b; done', 'if :; then false; echo b; fi', "trap ':' EXIT; false; echo b"])(
    '%j skips no work with a code that counts as a success',
    async (text) => {
      expect(await run(text, { okCodes: [0, 1] })).toEqual([0, 'b\n']);
    },
  );

  test.each([
    ['echo a; (exit 3); echo b', 3, 'a\n'],
    ['(exit 3) | cat; echo b', 3, ''],
    ['(exit 3) | head -n 1; echo b', 3, ''],
    ['(echo a; exit 3) | sed s/a/b/; echo c', 3, 'b\n'],
    ['(yes || exit 23) | head -n 1; echo b', 0, 'y\nb\n'],
    ['echo 1 | xargs yes 2>/dev/null | head -n 1 | cat; echo b', 0, '1\nb\n'],
    ['yes | head -n 1 | (cat; exit 4)', 4, 'y\n'],
    ['if (echo a; exit 3) | grep a; then echo yes; fi', 0, 'a\nyes\n'],
    ['if ! (echo a; exit 3) | grep a; then echo no; fi', 0, 'a\n'],
    ['(echo a; exit 3) | grep -e a -q; (echo a; exit 3) | grep a >/dev/null; echo b', 0, 'b\n'],
    ['if (exit 3) | cat; then echo yes; else echo no; fi', 0, 'no\n'],
    ['echo a | (cat; exit 4) | cat\necho b', 4, 'a\n'],
    ['(exit 3) | (exit 4) | cat', 4, ''],
    ['{ false; echo a; } | cat', 1, ''],
    ['x=$(false | cat); echo b', 1, ''],
    ['x=`false | cat`; echo b', 1, ''],
    ['f() { false | cat; echo a; }; f', 1, ''],
    ['for i in 1 2; do false | cat; echo $i; done', 1, ''],
    ['false | cat && echo a', 1, ''],
    ['if false | cat; then echo a; else echo b; fi', 0, 'b\n'],
    ['false | yes | head -n 1', 1, 'y\n'],
    ['echo a | (exit 141)', 141, ''],
    ["trap 'echo start' EXIT; echo stop; false | cat; echo b", 1, 'stop\nstart\n'],
    ['false || true; false | cat || true; echo a', 0, 'a\n'],
    ['set +e; false; false | cat; echo $?', 0, '1\n'],
    ['set +o pipefail; false | cat; echo a; set -o pipefail; false | cat; echo b', 1, 'a\n'],
    ['set +e +o pipefail; false; false | cat', 0, ''],
    ['set -euo pipefail; yes | head -n 1; echo "$missing" | cat; echo b', expect.toBeOneOf([1, 2, 127]), 'y\n'],
  ])('%j exits with %s', async (text, code, stdout) => expect(await run(text)).toEqual([code, stdout]));

  const correct = [
    String.raw`echo 'a\tb' | cat; echo -e 'a\n' | cat; echo -n a | cat; echo {a,b} | cat`,
    'yes | head -n 1; tr -dc a </dev/urandom | head -c 4; echo',
    'x=$(yes | head -n 1); yes | head -n 1 && echo "$x"',
    'if yes | head -n 1; then echo a; fi; ! yes | head -n 1; echo $?',
    '{ echo a; false; } | grep -q a; echo b',
    'echo "$(echo a; false; echo b)"; f() { false; echo "c $1"; }; if x=$(f $?); then echo "$x"; fi',
    '(exit 3) || echo $? | cat; f() { echo "$1"; }; (exit 4) || echo "$(f $?)"',
    'cat <<END | tr a b # x | y\na | (c\nEND\ncat <<-"E" |\n\ta\n\tE\ncat',
    `case 'a|b' in a | b) echo no ;; ('a|b' | c) echo "a | b" '|' \\| | cat ;; esac`,
    'echo $((1 | 2)) "${x:-a|b}" "${x:-$(echo a | cat)}" >| /dev/null | cat; echo $((1 | (2)))',
    'set -- a b; echo "$2" | { read -r x; echo "$x$1"; }; IFS=1; echo a | cat',
    'exec 8>&1 7>&1; { echo a >&8; echo b >&7; } | cat; echo c 2>&1 \\\n | cat',
    'echo a | cat & wait $!; [ -e /missing ] && echo b; echo c',
    'echo a | (sleep 30 </dev/null >/dev/null 2>&1 & cat; kill $!)',
    'for x in a b\ndo echo $x; done | while read -r y; do echo $y | cat; done; echo done fi',
  ];

  test.each(correct)('%j prints the same', async (text) => {
    const expected = await runPlain(shell, text);
    expect(expected[0]).toBe(0);
    expect(await run(text)).toEqual(expected);
    expect(asWritten(checked(text, { okCodes: [0, 1] }))).toBe(text);
  });

  test.each([
    ['echo a; (exit 3)', 3],
    ['echo a; (exit 3) | cat', 3],
    ['if true; then exit 3; fi; echo b', 3],
    ['(exit 3) || exit; echo b', 3],
    ['(exit 4); echo b', 4],
    ['(exit 3); echo b', 1],
  ])('%j exits with %s if 3 is an accepted code', async (text, code) =>
    expect((await run(text, { okCodes: [0, 3] }))[0]).toBe(code),
  );

  test('a script does what it does in bash with errexit and pipefail', async () => {
    const { script } = fc.letrec<Record<'command' | 'pipeline' | 'script', string>>((tie) => ({
      command: fc.oneof(
        { maxDepth: 2 },
        fc.constantFrom('echo "a|b"', "echo ')' \\|", 'false', 'true', 'sh -c "exit 3"'),
        tie('script').map((body) => `{ ${body}\n}`),
        tie('script').map((body) => `case a in b | a) ${body} ;; esac`),
        tie('script').map((body) => `for i in 1; do ${body}; done`),
        fc.tuple(tie('script'), tie('script')).map(([condition, body]) => `if ${condition}; then ${body}; fi`),
      ),
      // Each reader takes all its input first, so that no writer gets SIGPIPE.
      pipeline: fc
        .array(tie('command'), { minLength: 1, maxLength: 2 })
        .map(([a, b]) => (b ? `${a} | { cat; ${b}; }` : a)),
      script: fc
        .tuple(tie('pipeline'), fc.constantFrom('; ', '\n', ' && ', ' || '), tie('pipeline'))
        .map((parts) => parts.join('')),
    }));
    const property = fc.asyncProperty(script, async (text) => {
      expect(await run(text)).toEqual(await runInBash(`set -eo pipefail; ${text}`));
      expect(asWritten(checked(text))).toBe(text);
    });
    await fc.assert(property, { seed: 1, numRuns: 25 });
  });
});

test.each([
  '[[ a =~ (a|b) || a < b ]] && echo a | cat; a=(1 "2|3"); echo "${a[1]}" | cat',
  'function f { (( 1 | 2 )); for ((i = 0; i < 2; i++)); do echo $i; done; }; f | cat &>/dev/null',
  'cat <(false; echo a | cat) <<<b | cat; x=$(</dev/null)',
])('the syntax of bash in %j is kept', async (text) => {
  const [, stdout] = await runInBash(text);
  expect(await runInBash(checked(`${text}\nfalse | cat; echo b`, { shell: 'bash' }))).toEqual([1, stdout]);
});

test.each([
  ['one statement', 'a "$(b)" && c || d', undefined],
  ['a program that is no shell', 'a = 1 | 2; print(a)', '/usr/bin/python3'],
])('%s is left as it is', (_, text, shell) => expect(checked(text, { shell })).toBe(text));

test.each([
  ['a | b; echo "${PIPESTATUS[0]}"', 'bash', 1],
  ['a |& b; a | b', 'bash', 1],
  ['a | b', 'zsh', 1],
  ['set -o pipefail; a | b', 'zsh', 0],
  ['a | b 3>&- 4>&- 5>&- 6>&- 7>&- 8>&-', 'sh', 0],
])('%j in %s gives %s notes about its pipelines', (text, shell, count) => {
  const notes = captureWarnings();
  expect(checked(text, { shell })).toMatch(/^set -o errexit; /);
  expect(notes).toEqual(Array.from({ length: count }, () => expect.stringContaining('cannot check the pipelines')));
});

test('the outline of any text is found or declined', async () => {
  const token = fc.constantFrom(
    ...'a |(){};&\n\'"`$\\<>#='.split(''),
    ...'if then fi case in esac for do done << (( [[ ${ $('.split(' ').map((word) => `${word} `),
  );
  const property = fc.property(fc.string({ unit: token, maxLength: 30 }), (text) => {
    const bars = outlineOf(text)?.pipelines.flatMap((pipeline) => pipeline.bars) ?? [];
    expect(bars.filter((position) => text[position] !== '|')).toEqual([]);
  });
  await fc.assert(property, { seed: 1, numRuns: 2000 });
});

test("each of konverge's own shell files is understood, and is still valid with its checks", async () => {
  const files = globSync('{lib,kube,roles,commands,applications}/**/*.sh');
  expect(files.length).toBeGreaterThan(20);
  for (const file of files) {
    const text = readFileSync(file, 'utf8');
    const { code } = await runOn('dash', sh`/bin/dash -n`, {}, checked(text));
    expect([file, outlineOf(text) !== undefined, code]).toEqual([file, true, 0]);
  }
});
