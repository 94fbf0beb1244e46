import { isUtf8 } from 'node:buffer';
import { assertNoMask } from '../../core/secret-mask.ts';

/**
 * Converts text to a byte string, which has one character per byte. Files are edited as byte strings so that content
 * that is not valid UTF-8 is preserved.
 */
export function toByteString(text: string): string {
  assertNoMask('the text for a file', text);
  return Buffer.from(text, 'utf8').toString('latin1');
}

export const fromByteString = (bytes: string): string => Buffer.from(bytes, 'latin1').toString('utf8');

const byteOrderMark = '\xEF\xBB\xBF';

export const withoutMark = (text: string): string =>
  text.startsWith(byteOrderMark) ? text.slice(byteOrderMark.length) : text;

/** Applies `edit` to the text after a byte order mark, so that the mark stays at the start. */
export const afterMark = (text: string, edit: (text: string) => string): string =>
  (text.startsWith(byteOrderMark) ? byteOrderMark : '') + edit(withoutMark(text));

/** A line and its ending, which is `''` for an unterminated last line. */
export interface TextLine {
  readonly body: string;
  readonly end: '\n' | '\r\n' | '';
}

/** Splits losslessly: `joinLines(splitLines(text)) === text`. */
export function splitLines(text: string): readonly TextLine[] {
  return (text.match(/[^\n]*\n|[^\n]+$/g) ?? []).map((raw) => {
    if (raw.endsWith('\r\n')) return { body: raw.slice(0, -2), end: '\r\n' };
    return raw.endsWith('\n') ? { body: raw.slice(0, -1), end: '\n' } : { body: raw, end: '' };
  });
}

export const joinLines = (lines: readonly TextLine[]): string => lines.map((line) => line.body + line.end).join('');

/** Inserts lines before `index`. They get the ending of the first line, as does an unterminated line before them. */
export function insertLines(lines: readonly TextLine[], index: number, bodies: readonly string[]): readonly TextLine[] {
  const end: TextLine['end'] = lines[0]?.end === '\r\n' ? '\r\n' : '\n';
  const added = bodies.map((body) => ({ body, end }));
  const before = lines.slice(0, index).map((line) => (line.end === '' ? { ...line, end } : line));
  return [...before, ...added, ...lines.slice(index)];
}

/**
 * Returns a predicate that tests a line, decoded as UTF-8, against the pattern. An undefined pattern matches nothing.
 * `.` also matches a lone CR or U+2028, which JavaScript treats as line terminators. The stateful flags `g` and `y` are
 * ignored.
 */
export function lineMatcher(pattern: RegExp | undefined): (line: TextLine) => boolean {
  if (pattern === undefined) return () => false;
  const linePattern = new RegExp(pattern.source, `${pattern.flags.replace(/[gmsy]/g, '')}s`);
  return ({ body }) => linePattern.test(fromByteString(body));
}

/**
 * Maps every line, and deletes it if `change` returns undefined. Bytes that are not UTF-8 are kept (see
 * `decodeLossless`). So is a byte order mark, unless `change` does nothing to the first line but remove it.
 */
export function mapLines(text: string, change: (line: string) => string | undefined): string {
  const map = (line: TextLine): readonly TextLine[] => {
    const before = decodeLossless(Buffer.from(line.body, 'latin1'));
    const after = changeLine(before, change);
    if (after === undefined) return [];
    if (after === before) return [line];
    assertNoMask('the text for a file', after);
    return [{ ...line, body: encodeLossless(after) }];
  };
  const edited = afterMark(text, (rest) => joinLines(splitLines(rest).flatMap(map)));
  const [first] = text.startsWith(byteOrderMark) ? splitLines(edited) : [];
  return first !== undefined && map(first)[0]?.body === withoutMark(first.body) ? withoutMark(edited) : edited;
}

/** Also serves a `change` that looks for invalid bytes as U+FFFD, which is how editors and terminals show them. */
function changeLine(line: string, change: (line: string) => string | undefined): string | undefined {
  let current = change(line);
  if (current === undefined || !escapedByte.test(current)) return current;
  const count = (text = ''): number => text.split('\uFFFD').length;
  const tryShown = (text: string, bytes: RegExp | string): string | undefined => {
    const shown = text.replaceAll(bytes, (run) => fromByteString(encodeLossless(run)));
    const changed = change(shown);
    if (changed === shown || count(changed) > count(text)) return text;
    // If any other character in that place has the same effect, `change` is looking for the bytes themselves.
    const control = shown.replaceAll('\uFFFD', '\uFFFC');
    return change(control) === control ? changed : text;
  };
  // The bytes that `change` leaves alone must stay, so each sequence is also tried by itself.
  for (const bytes of [escapedBytes, ...new Set(current.match(/.?[\u{DC80}-\u{DCFF}]+.?/gu))])
    if (current !== undefined) current = tryShown(current, bytes);
  return current;
}

const utf8Character = /[\xC2-\xDF][\x80-\xBF]|[\xE0-\xEF][\x80-\xBF]{2}|[\xF0-\xF4][\x80-\xBF]{3}|[\x80-\xFF]/g;
const escapeOffset = 0xdc00;
const escapedByte = /([\u{DC80}-\u{DCFF}])/u;
const escapedBytes = /[\u{DC80}-\u{DCFF}]+/gu;

const escapeByte = (byte: string): string => String.fromCharCode(byte.charCodeAt(0) + escapeOffset);
const unescapeByte = (escaped: string): string => String.fromCharCode(escaped.charCodeAt(0) - escapeOffset);

/** Decodes UTF-8. Any other byte becomes one of the lone surrogates U+DC80 to U+DCFF, which no text contains. */
export function decodeLossless(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString();
  return bytes.toString('latin1').replaceAll(utf8Character, (sequence) => {
    const character = Buffer.from(sequence, 'latin1');
    return isUtf8(character) ? character.toString() : sequence.split('').map(escapeByte).join('');
  });
}

/** Reverses `decodeLossless`, and returns a byte string. */
export const encodeLossless = (text: string): string =>
  text
    .split(escapedByte)
    .map((part, i) => (i % 2 === 0 ? Buffer.from(part).toString('latin1') : unescapeByte(part)))
    .join('');
