/** A text that is looked for in every way in which a program may write it. */
export interface SecretMatcher {
  readonly length: number;
  /** one of them stands in each of its spellings: where none is, there is no need to look further */
  readonly anchors: readonly string[];
  /** made when it is first needed: most are never met */
  readonly pattern: () => RegExp;
}

/** Longer lines are looked for in pieces. */
const longest = 4096;
/** Of something longer in base64 this beginning is looked for; as many signs as the rest has go with it. */
const longestBase64 = 256;
/** Lines of base64 have 64 signs (PEM) or 76 (MIME), so that of two words within fewer one is on one line. */
const shortestLine = 60;

/**
 * `text` as it is, and within quotes of a shell (`sh -x`, `%q`), JSON (Go's and Python's too), YAML, CSV, units of systemd, HTML,
 * XML, URLs, forms, also one in another; and in base64, on one line or several, whatever stands before it there (`user:TEXT`).
 */
export function buildSecretMatchers(text: string): readonly SecretMatcher[] {
  const pieces = text.match(new RegExp(`[^]{1,${longest}}`, 'g')) ?? [];
  const plain = text.length > longest && text.includes('\n') ? [] : pieces.map((piece) => seek(piece, patternOf));
  return [...plain, ...[0, 1, 2].map((before) => base64Of(text, before))];
}

function seek(text: string, patternFor: (text: string) => string, anchors = [longestWord(text)]): SecretMatcher {
  let made: RegExp | undefined;
  return {
    length: text.length,
    anchors,
    pattern: () => {
      made ??= new RegExp(patternFor(text), 'gu');
      return made;
    },
  };
}

const longestWord = (text: string): string =>
  (text.match(/[A-Za-z0-9]+/g) ?? []).reduce((best, word) => (word.length > best.length ? word : best), '');

const base64Sign = '[A-Za-z0-9+\\/_=\\-]';
/** The next line may be indented, and the end of a line may be written as `\n`. */
const maybeNextLine = '(?:(?:\\r?\\n|(?:\\\\{1,3}r)?\\\\{1,3}n)[ \\t]*)?';

/** With so many bytes before it: of what base64 makes then, the signs that depend on `text` alone, and its neighbours. */
function base64Of(text: string, before: number): SecretMatcher {
  const bytes = Buffer.concat([Buffer.alloc(before), Buffer.from(text)]);
  const own = bytes.toString('base64').slice(Math.ceil((before * 4) / 3), Math.floor((bytes.length * 4) / 3));
  const rest = Math.max(0, own.length - longestBase64);
  const half = Math.ceil(Math.min(own.length, shortestLine) / 2);
  const anchors = [own.slice(0, half), own.slice(half, 2 * half)].map(longestWord);
  const patternFor = (beginning: string): string =>
    [
      before === 0 ? '' : `(?:${base64Sign}${maybeNextLine})?`,
      Array.from(beginning, spelledBase64).join(maybeNextLine),
      rest === 0 ? '' : `(?:${maybeNextLine}${base64Sign}){0,${rest}}`,
      `${base64Sign}*`,
    ].join('');
  return seek(own.slice(0, longestBase64), patternFor, anchors);
}

function spelledBase64(sign: string): string {
  if (sign === '+') return `(?:[+\\-]|${patternOf('+')})`;
  return sign === '/' ? `(?:[\\/_]|${patternOf('/')})` : sign;
}

/** Letters and digits are the same everywhere; every other sign has its spellings. */
const patternOf = (text: string): string =>
  (text.match(/[A-Za-z0-9]+|\\+|'+|[^]/gu) ?? [])
    .map((part) => (/^[A-Za-z0-9]/.test(part) ? part : signs(part)))
    .join('');

function signs(part: string): string {
  const many = part.length;
  const one = spelledOut(part[0] === '\\' || part[0] === "'" ? part[0] : part);
  // Each quoting doubles backslashes; busybox puts apostrophes that follow each other into one pair of quotes.
  if (part.startsWith('\\')) return `(?:\\\\{${many},${many * 4}}|(?:${one.slice(0, -1).join('|')}){${many}})`;
  return part.startsWith("'") ? `(?:'"'{${many}}"'|(?:${one.join('|')}){${many}})` : `(?:${one.join('|')})`;
}

const names: ReadonlyMap<string, readonly string[]> = new Map([
  ['&', ['&amp;']],
  ['<', ['&lt;']],
  ['>', ['&gt;']],
  ['"', ['&quot;', '""']],
  ["'", ['&apos;', `'\\\\{1,2}''`, "''"]],
  ['%', ['%%']],
  ['$', ['\\$\\$']],
  [' ', ['\\+']],
  ['\n', ['\\r\\n', '\\\\{1,3}n']],
  ['\t', ['\\\\{1,3}t']],
]);

/** Patterns for one character, itself (with up to three backslashes that quote it) last: `&` is also how `&amp;` begins. */
function spelledOut(char: string): readonly string[] {
  const code = char.codePointAt(0) ?? 0;
  const units = Array.from({ length: char.length }, (_, i) => char.charCodeAt(i));
  const bytes = [...Buffer.from(char)];
  const each = (numbers: readonly number[], spell: (number: number) => string): string => numbers.map(spell).join('');
  return [
    ...(names.get(char) ?? []),
    each(units, (unit) => `\\\\{1,3}u${hex(unit, 4)}`),
    each(bytes, (byte) => `\\\\{1,3}(?:x${hex(byte, 2)}|0?${byte.toString(8).padStart(3, '0')})`),
    each(bytes, (byte) => `%(?:25){0,2}${hex(byte, 2)}`),
    `&(?:amp;)?#(?:0{0,4}${code}|[xX]0{0,4}${hex(code, 1)});`,
    `\\\\{0,3}\\u{${code.toString(16)}}`,
  ];
}

/** In small letters or capitals. */
function hex(number: number, digits: number): string {
  const text = number.toString(16).padStart(digits, '0');
  return text.replaceAll(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`);
}
