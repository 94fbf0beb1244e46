/**
 * A text as a string with one character a byte, and back. Files that others write too are edited so: what is not UTF-8, or
 * only in parts, comes out as it went in.
 */
export const toByteString = (text: string): string => Buffer.from(text, 'utf8').toString('latin1');
export const fromByteString = (bytes: string): string => Buffer.from(bytes, 'latin1').toString('utf8');

/** One line of a text: what is on it, and its end, `''` for a last line that was not finished. */
export interface TextLine {
  readonly body: string;
  readonly end: '\n' | '\r\n' | '';
}

/** `joinLines(splitLines(text)) === text` */
export function splitLines(text: string): readonly TextLine[] {
  return (text.match(/[^\n]*\n|[^\n]+$/g) ?? []).map((raw) => {
    if (raw.endsWith('\r\n')) return { body: raw.slice(0, -2), end: '\r\n' };
    return raw.endsWith('\n') ? { body: raw.slice(0, -1), end: '\n' } : { body: raw, end: '' };
  });
}

export const joinLines = (lines: readonly TextLine[]): string => lines.map((each) => each.body + each.end).join('');

/** The line end that new lines of this text get: CRLF when the first line has it. */
export const lineEnd = (lines: readonly TextLine[]): '\n' | '\r\n' => (lines[0]?.end === '\r\n' ? '\r\n' : '\n');

/** `lines` with `fresh` before position `at`; a line without end that is now followed by another gets one. */
export function insertLines(lines: readonly TextLine[], at: number, fresh: readonly string[]): readonly TextLine[] {
  const end = lineEnd(lines);
  const added = fresh.map((body) => ({ body, end }));
  const before = lines.slice(0, at).map((each) => (each.end === '' ? { ...each, end } : each));
  return [...before, ...added, ...lines.slice(at)];
}

/**
 * Does the pattern match this line? None matches nothing. The line is read as UTF-8 for it, `.` matches whatever is on it (also
 * a lone CR or U+2028, which JavaScript takes for line ends), and `g` and `y` do not make it remember.
 */
export function matcher(pattern: RegExp | undefined): (line: TextLine) => boolean {
  if (pattern === undefined) return () => false;
  const ofOneLine = new RegExp(pattern.source, `${pattern.flags.replace(/[gmsy]/g, '')}s`);
  return ({ body }) => ofOneLine.test(fromByteString(body));
}

/** Every line as `change` leaves it, undefined = it goes. A line that stays the same keeps its bytes, whatever they are. */
export function mapLines(text: string, change: (line: string) => string | undefined): string {
  const lines = splitLines(text).flatMap((each): readonly TextLine[] => {
    const before = fromByteString(each.body);
    const after = change(before);
    if (after === undefined) return [];
    return [after === before ? each : { ...each, body: toByteString(after) }];
  });
  return joinLines(lines);
}
