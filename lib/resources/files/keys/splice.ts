// Changes to parts of a text, which the editors of JSON, YAML and TOML share. All offsets come from one pass of their
// parsers, and refer to the original text.

export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface Splice extends Span {
  /** A list has whole lines, without their endings. If its first line is blank, that is left out below another one. */
  readonly text: string | readonly string[];
}

export const replace = ({ start, end }: Span, text: Splice['text']): Splice => ({ start, end, text });
export const insert = (offset: number, text: Splice['text']): Splice => ({ start: offset, end: offset, text });

/** Returns a part of the text, by default all, with the splices. Those at one offset keep their order, and spans may overlap. */
export function applySplices(
  text: string,
  splices: readonly Splice[],
  eol: string,
  part: Span = { start: 0, end: text.length },
): string {
  const pieces: string[] = [];
  // The start of the text counts as a blank line.
  let tail = '\n\n';
  const write = (piece: string): void => {
    pieces.push(piece);
    tail = (tail + piece.slice(-3)).slice(-3);
  };
  let position = part.start;
  for (const splice of splices.toSorted((a, b) => a.start - b.start)) {
    write(text.slice(position, Math.max(position, splice.start)));
    position = Math.max(position, splice.end);
    if (typeof splice.text === 'string') write(splice.text);
    else {
      const rows = splice.text[0] === '' && /\n\r?\n$/.test(tail) ? splice.text.slice(1) : splice.text;
      // A text without a final line ending stays without one.
      write(rows.map((row) => (tail.endsWith('\n') ? row + eol : eol + row)).join(''));
    }
  }
  write(text.slice(position, part.end));
  return pieces.join('');
}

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

export const nextLine = (text: string, offset: number): number => skip(text, offset, /[^\n]*\n?/);

export function indentAt(text: string, offset: number): string {
  const start = lineStart(text, offset);
  return text.slice(start, skip(text, start, /[ \t]*/));
}

function skipSpacesBack(text: string, offset: number): number {
  let start = offset;
  while (text[start - 1] === ' ' || text[start - 1] === '\t') start -= 1;
  return start;
}

export const startsLine = (text: string, offset: number): boolean =>
  (text[skipSpacesBack(text, offset) - 1] ?? '\n') === '\n';

/** Removes a span. If it has its lines to itself, they are removed too, with a comment at their end. */
export function cut(text: string, { start, end }: Span): Splice {
  const after = skip(text, end, /[ \t]*(?:(?:#|\/\/)[^\r\n]*)?(?:\r?\n|$)/);
  const isFirst = startsLine(text, start);
  if (isFirst && (after > end || end === text.length))
    return replace({ start: skipSpacesBack(text, start), end: after }, '');
  const isLast = skip(text, end, /[ \t]*[}\r\n#/]/) > end;
  if (!isLast || isFirst) return replace({ start, end: skip(text, end, /[ \t]*/) }, '');
  return replace({ start: skipSpacesBack(text, start), end }, '');
}

/** A map in braces or a list in brackets, with commas between its entries. */
export interface Braces extends Span {
  readonly entries: readonly Span[];
}

function findComma(text: string, entry: Span | undefined): Span | undefined {
  if (entry === undefined) return undefined;
  const start = skip(text, entry.end, /(?:\s+|(?:#|\/\/)[^\n]*|\/\*[^]*?\*\/)*/);
  return text[start] === ',' ? { start, end: start + 1 } : undefined;
}

/**
 * Removes the entries with these indexes, and adds others at the end, on lines of their own if the last entry has that.
 * `format` gets the indentation of those lines, or undefined if the entries share a line.
 */
export function editBraces(
  text: string,
  { start, end, entries }: Braces,
  removed: ReadonlySet<number>,
  format: (indent?: string) => readonly string[],
): readonly Splice[] {
  const [first, last] = [entries[0], entries.at(-1)];
  if (first === undefined || last === undefined) return [insert(start + 1, format().join(', '))];
  const indent = startsLine(text, last.start) && startsLine(text, end - 1) ? indentAt(text, last.start) : undefined;
  const added = format(indent);
  const hasFinalComma = findComma(text, last) !== undefined;
  const lastKept = entries.findLast((_entry, i) => !removed.has(i));
  const comma = findComma(text, lastKept);
  const cuts = cutEntries(text, entries, removed);
  if (indent !== undefined && added.length > 0) {
    const rows = added.map((entry, i) => indent + entry + (hasFinalComma || i < added.length - 1 ? ',' : ''));
    const missingComma = lastKept !== undefined && comma === undefined ? [insert(lastKept.end, ',')] : [];
    return [...cuts, ...missingComma, insert(nextLine(text, text.slice(0, end - 1).trimEnd().length), rows)];
  }
  if (lastKept === undefined)
    return added.length === 0 ? cuts : [replace({ start: first.start, end: last.end }, added.join(', '))];
  const surplusComma = comma === undefined || hasFinalComma ? [] : [replace(comma, '')];
  return [insert(lastKept.end, added.map((entry) => `, ${entry}`).join('')), ...surplusComma, ...cuts];
}

/** Neighbours on a line are cut as one, so that no empty line stays. */
function cutEntries(text: string, entries: readonly Span[], removed: ReadonlySet<number>): readonly Splice[] {
  const spans: Span[] = [];
  for (const entry of entries.filter((_entry, i) => removed.has(i))) {
    const comma = findComma(text, entry);
    for (const span of comma === undefined ? [entry] : [entry, comma]) {
      const previous = spans.at(-1);
      const isNeighbour = previous !== undefined && skip(text, previous.end, /[ \t]*/) === span.start;
      if (isNeighbour) spans[spans.length - 1] = { start: previous.start, end: span.end };
      else spans.push(span);
    }
  }
  return spans.map((span) => cut(text, span));
}

/** Formats a list in brackets like `old`: with a line for each item, or on one line. */
export function formatBrackets(text: string, old: Braces | undefined, items: readonly string[], eol: string): string {
  const first = old?.entries[0];
  if (old === undefined || first === undefined || items.length === 0 || !startsLine(text, first.start))
    return `[${items.join(', ')}]`;
  const lines = items.map((item) => eol + indentAt(text, first.start) + item).join(',');
  const comma = findComma(text, old.entries.at(-1)) === undefined ? '' : ',';
  return `[${lines}${comma}${startsLine(text, old.end - 1) ? eol + indentAt(text, old.end - 1) : ''}]`;
}
