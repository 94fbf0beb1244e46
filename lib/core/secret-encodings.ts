/** Finds one string in the encodings in which a program may print it. */
export interface SecretMatcher {
  readonly length: number;
  /** Every encoding contains one of these substrings, so text without them needs no further search. */
  readonly anchors: readonly string[];
  /** Compiled on first use, because most secrets never appear in any output. */
  readonly pattern: () => RegExp;
}

/** Longer text is matched in chunks of this size. */
const chunkSize = 4096;
/** Only this prefix of longer base64 text is matched exactly; the rest is masked by its length. */
const base64PrefixLength = 256;
/** Base64 lines have 64 (PEM) or 76 (MIME) characters, so one of two anchors within this span is never split. */
const anchorSpan = 60;

/**
 * Builds matchers for `text` as a literal; quoted for a shell (`sh -x`, `%q`), JSON (including Go's and Python's),
 * YAML, CSV, systemd units, HTML, XML, URLs or forms, also nested; and in base64, wrapped or not, after any prefix
 * (`user:TEXT`).
 */
export function buildSecretMatchers(text: string): readonly SecretMatcher[] {
  const chunks = text.match(new RegExp(`[^]{1,${chunkSize}}`, 'g')) ?? [];
  const plain =
    text.length > chunkSize && text.includes('\n') ? [] : chunks.map((chunk) => createMatcher(chunk, textPattern));
  return [...plain, ...[0, 1, 2].map((offset) => createBase64Matcher(text, offset))];
}

function createMatcher(
  text: string,
  buildPattern: (text: string) => string,
  anchors = [longestWord(text)],
): SecretMatcher {
  let compiled: RegExp | undefined;
  return {
    length: text.length,
    anchors,
    pattern: () => {
      compiled ??= new RegExp(buildPattern(text), 'gu');
      return compiled;
    },
  };
}

const longestWord = (text: string): string =>
  (text.match(/[A-Za-z0-9]+/g) ?? []).reduce((best, word) => (word.length > best.length ? word : best), '');

const base64Char = '[A-Za-z0-9+\\/_=\\-]';
/** The next line may be indented, and the end of a line may be written as `\n`. */
const optionalLineBreak = '(?:(?:\\r?\\n|(?:\\\\{1,3}r)?\\\\{1,3}n)[ \\t]*)?';

/** Matches the base64 characters that depend only on `text` when `offset` bytes precede it, and their neighbours. */
function createBase64Matcher(text: string, offset: number): SecretMatcher {
  const bytes = Buffer.concat([Buffer.alloc(offset), Buffer.from(text)]);
  const encoded = bytes.toString('base64').slice(Math.ceil((offset * 4) / 3), Math.floor((bytes.length * 4) / 3));
  const rest = Math.max(0, encoded.length - base64PrefixLength);
  const half = Math.ceil(Math.min(encoded.length, anchorSpan) / 2);
  const anchors = [encoded.slice(0, half), encoded.slice(half, 2 * half)].map(longestWord);
  const buildPattern = (prefix: string): string =>
    [
      offset === 0 ? '' : `(?:${base64Char}${optionalLineBreak})?`,
      Array.from(prefix, base64CharPattern).join(optionalLineBreak),
      rest === 0 ? '' : `(?:${optionalLineBreak}${base64Char}){0,${rest}}`,
      `${base64Char}*`,
    ].join('');
  return createMatcher(encoded.slice(0, base64PrefixLength), buildPattern, anchors);
}

function base64CharPattern(char: string): string {
  if (char === '+') return `(?:[+\\-]|${textPattern('+')})`;
  return char === '/' ? `(?:[\\/_]|${textPattern('/')})` : char;
}

/** Letters and digits are never escaped; every other character has several encodings. */
const textPattern = (text: string): string =>
  (text.match(/[A-Za-z0-9]+|\\+|'+|[^]/gu) ?? [])
    .map((part) => (/^[A-Za-z0-9]/.test(part) ? part : symbolPattern(part)))
    .join('');

function symbolPattern(part: string): string {
  const count = part.length;
  const patterns = charPatterns(part[0] === '\\' || part[0] === "'" ? part[0] : part);
  // Each level of quoting doubles backslashes. busybox puts consecutive apostrophes into one pair of quotes.
  if (part.startsWith('\\')) return `(?:\\\\{${count},${count * 4}}|(?:${patterns.slice(0, -1).join('|')}){${count}})`;
  return part.startsWith("'") ? `(?:'"'{${count}}"'|(?:${patterns.join('|')}){${count}})` : `(?:${patterns.join('|')})`;
}

/** coreutils leaves its quotes for an unprintable character, as in `'a'$'\t''b'`. In the C locale, that is all but ASCII. */
const withDollarQuotes = (pattern: string): string => `(?:'\\$')?${pattern}(?:'')??`;

const namedEscapes: ReadonlyMap<string, readonly string[]> = new Map([
  ['&', ['&amp;']],
  ['<', ['&lt;']],
  ['>', ['&gt;']],
  ['"', ['&quot;', '""']],
  ["'", ['&apos;', `'\\\\{1,2}''`, "''"]],
  ['%', ['%%']],
  ['$', ['\\$\\$']],
  [' ', ['\\+']],
  ['\n', ['\\r\\n', withDollarQuotes('\\\\{1,3}n')]],
  ['\t', [withDollarQuotes('\\\\{1,3}t')]],
]);

/** Returns the patterns for one character. The (backslash-quoted) literal is last, as `&` is a prefix of `&amp;`. */
function charPatterns(char: string): readonly string[] {
  const code = char.codePointAt(0) ?? 0;
  const units = Array.from({ length: char.length }, (_, i) => char.charCodeAt(i));
  const bytes = [...Buffer.from(char)];
  const encodeAll = (numbers: readonly number[], encode: (number: number) => string): string =>
    numbers.map(encode).join('');
  return [
    ...(namedEscapes.get(char) ?? []),
    encodeAll(units, (unit) => `\\\\{1,3}u${hex(unit, 4)}`),
    withDollarQuotes(
      encodeAll(bytes, (byte) => `\\\\{1,3}(?:x${hex(byte, 2)}|0?${byte.toString(8).padStart(3, '0')})`),
    ),
    encodeAll(bytes, (byte) => `%(?:25){0,2}${hex(byte, 2)}`),
    `&(?:amp;)?#(?:0{0,4}${code}|[xX]0{0,4}${hex(code, 1)});`,
    `\\\\{0,3}\\u{${code.toString(16)}}`,
  ];
}

/** Returns a pattern for the hexadecimal number in either case. */
function hex(number: number, digits: number): string {
  const text = number.toString(16).padStart(digits, '0');
  return text.replaceAll(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`);
}
