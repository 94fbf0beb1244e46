import measure from 'fast-string-truncated-width';
import { noPaint, type Paint, type Style } from './paint.ts';

/** A run of text in one style. */
export interface Segment {
  readonly text: string;
  readonly style?: Style;
}

const isAscii = (text: string): boolean => /^[ -~]*$/.test(text);

/** Returns the terminal width of text without control characters. The ASCII fast path matters for the live view. */
export const displayWidth = (text: string): number => (isAscii(text) ? text.length : measure(text).width);

/** An upper bound on the code units of a realistic grapheme; a four-person family emoji with skin tones has 19. */
const maxGraphemeLength = 40;

/** Truncates text to `columns`, ending with … if anything was removed. */
export function truncateToWidth(text: string, columns: number): string {
  if (displayWidth(text) <= columns) return text;
  if (columns <= 0) return '';
  // Created on demand, because the first Segmenter of a process takes 20 ms.
  const graphemes = new Intl.Segmenter();
  let width = 0;
  let end = 0;
  for (const { segment, index } of graphemes.segment(text.slice(0, columns * maxGraphemeLength))) {
    width += displayWidth(segment);
    if (width >= columns) break;
    end = index + segment.length;
  }
  return `${text.slice(0, end)}…`;
}

/** Joins and paints segments, truncated to `columns`. */
export function fitSegments(segments: readonly Segment[], columns: number, paint: Paint = noPaint): string {
  let remaining = columns;
  let line = '';
  for (const { text, style } of segments) {
    const visible = truncateToWidth(text, remaining);
    remaining -= displayWidth(visible);
    line += style === undefined ? visible : paint(style, visible);
  }
  return line;
}

export const padEnd = (text: string, columns: number): string =>
  text + ' '.repeat(Math.max(0, columns - displayWidth(text)));
export const padStart = (text: string, columns: number): string =>
  ' '.repeat(Math.max(0, columns - displayWidth(text))) + text;
