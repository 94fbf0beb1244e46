import { warnOfMask } from '../../core/secret-mask.ts';

/**
 * Converts text to a byte string, which has one character per byte. Files are edited as byte strings so that content
 * that is not valid UTF-8 is preserved.
 */
export function toByteString(text: string): string {
  warnOfMask('the text for a file', text);
  return Buffer.from(text, 'utf8').toString('latin1');
}

export const fromByteString = (bytes: string): string => Buffer.from(bytes, 'latin1').toString('utf8');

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

/** Maps every line, and deletes it if `change` returns undefined. An unchanged line keeps its exact bytes. */
export function mapLines(text: string, change: (line: string) => string | undefined): string {
  const lines = splitLines(text).flatMap((line): readonly TextLine[] => {
    const before = fromByteString(line.body);
    const after = change(before);
    if (after === undefined) return [];
    return [after === before ? line : { ...line, body: toByteString(after) }];
  });
  return joinLines(lines);
}
