import { expect, test } from 'vitest';
import { read, sourceDirs, sources } from '../architecture/imports.ts';

/** Their text has a bound, or is our own. */
const bounded = new Set([
  'lib/ansible/host-range.ts /\\[[^\\]]*\\]/g',
  'lib/ansible/host-range.ts /^(.*?)\\[([^\\]]*)\\](.*)$/s',
  'lib/resources/manifests/kube-compare.ts /\\[[^\\]]*\\]$/',
]);

/** Literals only: what is put together is seen by growth.test.ts, with the function that uses it. */
function expressionsIn(file: string): readonly (readonly [string, RegExp])[] {
  const code = read(file).replaceAll(/\/\*[^]*?\*\/|^\s*\/\/.*$/gm, '');
  const literal =
    /(?<=[(,=:!?&|[{}>]\s*|^\s+)\/((?:[^/\\\n[]|\\.|\[(?:[^\]\\\n]|\\.)*\])+)\/([dgimsuvy]*)(?=[\s.,;)\]:}])/gm;
  return [...code.matchAll(literal)].map(([text, body = '', flags = '']) => [
    `${file} ${text}`,
    new RegExp(body, flags.replaceAll(/[gy]/g, '')),
  ]);
}

const starts = ['', 'a', 'a=', '"', "'", '- '];
const pumps = [
  ...Array.from(' \t\n#[](}<:.,=!&*@%|-_/\\\'"`0a'),
  ': ',
  '\\"',
  '=a',
  '-a',
  '.a',
  '0.',
  'a b ',
  "''",
  '/a',
];

const milliseconds = (expression: RegExp, text: string): number => {
  const began = performance.now();
  expression.exec(text);
  return performance.now() - began;
};

/** In step with the length it is a millisecond; where others work on the same machine it may take long once, but not three times. */
const isSlow = (expression: RegExp, text: string): boolean =>
  [1, 2, 3].every(() => milliseconds(expression, text) > 20);

test('no expression takes time by the square of the length of what it reads', () => {
  const all = sources(sourceDirs).flatMap(expressionsIn);
  const texts = starts.flatMap((start) => pumps.map((pump) => `${start}${pump.repeat(16_000 / pump.length)}\u0001!`));
  const slow = all.flatMap(([name, expression]) => {
    const found = texts.find((text) => isSlow(expression, text));
    return found === undefined ? [] : [name];
  });
  expect(slow.filter((name) => !bounded.has(name))).toEqual([]);
  expect(bounded.size).toBe(slow.filter((name) => bounded.has(name)).length);
  expect(all.length).toBeGreaterThan(300);
});
