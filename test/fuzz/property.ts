import * as fc from 'fast-check';

/**
 * `KONVERGE_RUNS=20000 npx vitest run test/fuzz` looks longer, as `npm run drills` does, and at new values each time; `KONVERGE_SEED`
 * repeats what a failure has printed. Without either the values are always the same: the same code passes, or fails, everywhere.
 */
const { KONVERGE_RUNS: runs, KONVERGE_SEED: given } = process.env;
export const seed = Number(given ?? (runs === undefined ? 1 : Date.now() % 1e9));

/** Tries `check` on so many values of each kind. What fails is made small, and printed with the seed that finds it again. */
export async function assertProperty<Ts extends [unknown, ...unknown[]]>(
  kinds: { readonly [I in keyof Ts]: fc.Arbitrary<Ts[I]> },
  check: (...values: Ts) => void | Promise<void>,
  /** so many times fewer: of what starts a program each time */
  rarer = 1,
): Promise<void> {
  const property = fc.asyncProperty(fc.tuple<Ts>(...kinds), async (values) => check(...values));
  await fc.assert(property, { numRuns: Math.ceil(Number(runs ?? 100) / rarer), seed });
}

/** Text as somebody malicious or a broken program makes it: signs that mean something to a parser, codes, halves of characters. */
export const hostileText = (size = 40): fc.Arbitrary<string> =>
  fc
    .array(
      fc.oneof(fc.constantFrom(...odd), fc.string({ unit: 'binary', maxLength: 3 }), fc.string({ maxLength: 8 })),
      { maxLength: size },
    )
    .map((parts) => parts.join(''));

const odd = [
  ...Array.from('[]{}()<>:;,.=!&*#@%~^$|?+-_/\\\'"` \t\n\r\0'),
  'constructor',
  '__proto__',
  'toString',
  'hasOwnProperty',
  '\u001b[31m',
  '\u001b]0;x\u0007',
  '\u009b1m',
  '\u007f',
  '\u202e',
  '[2-1]',
  '[01:3]',
  '&a [*a]',
  '*x',
  '<<: ',
  '{{ x }}',
  '!env X',
  '---\n',
  '9007199254740993',
  '1.30',
  '\ud800',
  '家',
  'true',
  'null',
];
