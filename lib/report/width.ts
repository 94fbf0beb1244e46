import measure from 'fast-string-truncated-width';
import { noPaint, type Paint, type Style } from './paint.ts';

/** A stretch of text in one colour. */
export interface Segment {
  readonly text: string;
  readonly style?: Style;
}

const isAscii = (text: string): boolean => /^[ -~]*$/.test(text);

/** Columns that a text without control characters takes on a terminal. Rows are measured ten times a second. */
export const displayWidth = (text: string): number => (isAscii(text) ? text.length : measure(text).width);

/** More code units than that no sign has that anybody writes: a family of four with skins has 19. */
const longestSign = 40;

/** The text within this many columns, with … where it was cut. */
export function truncateToWidth(text: string, columns: number): string {
  if (displayWidth(text) <= columns) return text;
  if (columns <= 0) return '';
  // Made here, as the first one takes 20 ms. A sign is what a reader takes for one, however many characters make it.
  const signs = new Intl.Segmenter();
  let width = 0;
  let end = 0;
  for (const { segment, index } of signs.segment(text.slice(0, columns * longestSign))) {
    width += displayWidth(segment);
    if (width >= columns) break;
    end = index + segment.length;
  }
  return `${text.slice(0, end)}…`;
}

/** Segments one after the other, painted, within this many columns. */
export function fitSegments(segments: readonly Segment[], columns: number, paint: Paint = noPaint): string {
  let left = columns;
  let line = '';
  for (const { text, style } of segments) {
    const shown = truncateToWidth(text, left);
    left -= displayWidth(shown);
    line += style === undefined ? shown : paint(style, shown);
  }
  return line;
}

export const padEnd = (text: string, columns: number): string =>
  text + ' '.repeat(Math.max(0, columns - displayWidth(text)));
export const padStart = (text: string, columns: number): string =>
  ' '.repeat(Math.max(0, columns - displayWidth(text))) + text;
