import * as fc from 'fast-check';

/**
 * By default the seed is fixed, so results are reproducible. `KONVERGE_RUNS=20000 npx vitest run test/fuzz` runs more
 * cases with a new seed each time, as `npm run test:fuzz` does. `KONVERGE_SEED` replays the seed that a failure printed.
 */
const { KONVERGE_RUNS: runs, KONVERGE_SEED: fixedSeed } = process.env;
export const seed = Number(fixedSeed ?? (runs === undefined ? 1 : Date.now() % 1e9));

/** Runs `check` on generated values. A failing case is shrunk and printed with its seed. */
export async function assertProperty<Ts extends [unknown, ...unknown[]]>(
  arbitraries: { readonly [I in keyof Ts]: fc.Arbitrary<Ts[I]> },
  check: (...values: Ts) => void | Promise<void>,
  /** Divides the number of runs, for checks that start a process each time. */
  runsDivisor = 1,
): Promise<void> {
  const property = fc.property(fc.tuple<Ts>(...arbitraries), async (values) => check(...values));
  await fc.assert(property, { numRuns: Math.ceil(Number(runs ?? 100) / runsDivisor), seed });
}

/** Generates malicious or corrupt text: parser metacharacters, terminal escapes and lone surrogates. */
export const hostileText = (size = 40): fc.Arbitrary<string> =>
  fc
    .array(
      fc.oneof(
        fc.constantFrom(...hostileFragments),
        fc.string({ unit: 'binary', maxLength: 3 }),
        fc.string({ maxLength: 8 }),
      ),
      { maxLength: size },
    )
    .map((parts) => parts.join(''));

const hostileFragments = [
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
