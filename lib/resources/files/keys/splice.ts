// Changes to a part of a text, which the editors of JSON, YAML and TOML share. Offsets come from their parsers.

export interface Span {
  readonly start: number;
  readonly end: number;
}

export const replace = (text: string, { start, end }: Span, replacement: string): string =>
  text.slice(0, start) + replacement + text.slice(end);

export const insert = (text: string, offset: number, added: string): string =>
  replace(text, { start: offset, end: offset }, added);

export const lineStart = (text: string, offset: number): number =>
  offset === 0 ? 0 : text.lastIndexOf('\n', offset - 1) + 1;

/** Returns the offset after the text that `pattern` matches at `offset`. */
export function skip(text: string, offset: number, pattern: RegExp): number {
  const sticky = new RegExp(pattern, 'y');
  sticky.lastIndex = offset;
  return offset + (sticky.exec(text)?.[0].length ?? 0);
}

/** Returns the offset of the line's ending. */
export const lineEnd = (text: string, offset: number): number => skip(text, offset, /[^\r\n]*/);

export const indentAt = (text: string, offset: number): string =>
  text.slice(lineStart(text, offset), skip(text, lineStart(text, offset), /[ \t]*/));

const startsLine = (text: string, offset: number): boolean =>
  lineStart(text, offset) + indentAt(text, offset).length === offset;

/** Adds lines at the end of the text. */
export const appendLines = (text: string, rows: readonly string[], eol: string): string =>
  `${text}${text === '' || text.endsWith('\n') ? '' : eol}${rows.join(eol)}${eol}`;

/** Removes a span. If it has its lines to itself, they are removed too, with a comment at their end. */
export function cut(text: string, { start, end }: Span): string {
  const after = skip(text, end, /[ \t]*(?:(?:#|\/\/)[^\r\n]*)?(?:\r?\n|$)/);
  if (startsLine(text, start) && (after > end || end === text.length))
    return replace(text, { start: lineStart(text, start), end: after }, '');
  const isLast = /^[ \t]*[}\r\n#/]/.test(text.slice(end, lineEnd(text, end) + 1));
  if (!isLast || startsLine(text, start)) return replace(text, { start, end: skip(text, end, /[ \t]*/) }, '');
  return replace(text, { start: text.slice(0, start).trimEnd().length, end }, '');
}

/** A map in braces, with commas between its entries: a JSON object, a YAML flow mapping or a TOML inline table. */
export interface Braces extends Span {
  readonly entries: readonly Span[];
}

function findComma(text: string, entry: Span | undefined): Span | undefined {
  if (entry === undefined) return undefined;
  const start = skip(text, entry.end, /(?:\s+|(?:#|\/\/)[^\n]*|\/\*[^]*?\*\/)*/);
  return text[start] === ',' ? { start, end: start + 1 } : undefined;
}

/**
 * Adds an entry after the others, on a line of its own if the last one has that. `format` gets the indentation of that
 * line, or undefined if the entry shares its line.
 */
export function addEntry(text: string, braces: Braces, format: (indent?: string) => string, eol: string): string {
  const last = braces.entries.at(-1);
  if (last === undefined) return insert(text, braces.start + 1, format());
  if (!startsLine(text, last.start) || !startsLine(text, braces.end - 1))
    return insert(text, last.end, `, ${format()}`);
  const indent = indentAt(text, last.start);
  const hasComma = findComma(text, last) !== undefined;
  const line = `${eol}${indent}${format(indent)}${hasComma ? ',' : ''}`;
  const added = insert(text, lineEnd(text, text.slice(0, braces.end - 1).trimEnd().length), line);
  return hasComma ? added : insert(added, last.end, ',');
}

/** Removes an entry with its comma, or else with the comma before it. */
export function removeEntry(text: string, { entries }: Braces, index: number): string {
  const entry = entries[index];
  if (entry === undefined) return text;
  const own = findComma(text, entry);
  if (own !== undefined) return cut(replace(text, own, ''), entry);
  const previous = findComma(text, entries[index - 1]);
  if (previous === undefined) return cut(text, entry);
  return cut(replace(text, previous, ''), { start: entry.start - 1, end: entry.end - 1 });
}
