const scriptBrand: unique symbol = Symbol('script');

/** POSIX shell code in which every value is quoted. Only `sh` creates one, so a string can never become a command. */
export interface Script {
  readonly text: string;
  /** Set on probes that can be combined with others of the same kind. See batch.ts. */
  readonly kind?: (questions: readonly Script[]) => ProbeBatch;
  readonly [scriptBrand]: true;
}

/** Several probes combined into one script, which starts each command once for all of them. */
export interface ProbeBatch {
  readonly script: Script;
  /** Splits the output into that of each probe, in order. Probes with an undefined result are repeated alone. */
  readonly answers: (output: Buffer) => readonly (Buffer | undefined)[] | undefined;
}

/** Deliberately excludes secrets, which are passed on stdin (see `Writer.run`) and never in the text of a command. */
export type ShellValue = string | number | Script | readonly (string | number)[];

/**
 * Quotes one word for POSIX sh (XCU 2.2.2): dash, bash --posix and busybox read back exactly `word`.
 * @throws TypeError if the word contains a NUL, which shells cannot represent
 */
export function quote(word: string): string {
  if (word.includes('\0')) throw new TypeError('a NUL byte cannot be part of a shell word');
  if (/^[A-Za-z0-9_@%+=:,./-]+$/.test(word)) return word;
  return `'${word.replaceAll("'", `'\\''`)}'`;
}

/**
 * Builds a script. Values are quoted, a `Script` is inserted verbatim, and an array becomes its quoted words.
 * Backslashes reach the shell as typed; only `\${` and `` \` `` are unescaped, because template literals require them.
 */
export function sh(parts: TemplateStringsArray, ...values: readonly ShellValue[]): Script {
  const literals = getLiterals(parts);
  return script(
    literals.reduce((text, literal, i) => text + literal + (i < values.length ? render(values[i], literal) : ''), ''),
  );
}

const literalCache = new WeakMap<TemplateStringsArray, readonly string[]>();

/** Caches by `parts`, which is the same object for every evaluation of one template literal. */
function getLiterals(parts: TemplateStringsArray): readonly string[] {
  const literals =
    literalCache.get(parts) ?? parts.raw.map((part) => part.replaceAll('\\${', '${').replaceAll('\\`', '`'));
  if (!literalCache.has(parts)) literalCache.set(parts, literals);
  return literals;
}

/** Joins scripts with newlines. */
export function lines(...scripts: readonly Script[]): Script {
  return script(scripts.map(({ text }) => text).join('\n'));
}

function script(text: string): Script {
  return { text, [scriptBrand]: true };
}

/** Rejects missing values that escape the type check (a bad index, `any`): `rm -rf ${dir}/*` would be `/*`. */
function render(value: ShellValue | undefined, before: string): string {
  if (typeof value === 'string' || typeof value === 'number') return renderWord(value, before);
  if (typeof value === 'object' && value !== null && 'text' in value) return value.text;
  if (Array.isArray(value)) return value.map((word) => renderWord(word, before)).join(' ');
  if (value === undefined || value === null) throw new TypeError(`sh: the value after '${tail(before)}' is ${value}`);
  throw new TypeError('sh: a value must be a string, a number, an array of these or a script; pass secrets on stdin');
}

function renderWord(word: unknown, before: string): string {
  if (typeof word === 'string') return quote(word);
  if (typeof word !== 'number')
    throw new TypeError(
      `sh: the list after '${tail(before)}' contains ${String(word)}, which is not a string or number`,
    );
  if (Number.isFinite(word)) return quote(String(word));
  throw new TypeError(`sh: the number after '${tail(before)}' is ${word}`);
}

const tail = (text: string): string => text.trimEnd().split('\n').at(-1)?.slice(-40) ?? '';
