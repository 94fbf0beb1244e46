import type { IBufferCell, IBufferLine } from '@xterm/headless';
import { escapeMarkup } from '../../lib/report/escape.ts';

const [cellWidth, lineHeight, padding] = [7.8, 18, 16];
const [background, foreground] = ['#14171c', '#e6e9ee'];
/** The eight ANSI colors. */
const palette = ['#5b6470', '#ff7b72', '#7ee787', '#f2cc60', '#79c0ff', '#d2a8ff', '#76e3ea', foreground];

/** Adjacent cells with the same style. */
interface Span {
  readonly column: number;
  readonly attributes: string;
  text: string;
}

function formatAttributes(cell: IBufferCell): string {
  const color = cell.isFgPalette() ? palette[cell.getFgColor() % palette.length] : undefined;
  return [
    color === undefined ? '' : ` fill="${color}"`,
    cell.isBold() === 0 ? '' : ' font-weight="bold"',
    cell.isDim() === 0 ? '' : ' fill-opacity=".65"',
  ].join('');
}

function readSpans(row: IBufferLine): readonly Span[] {
  const spans: Span[] = [];
  for (let column = 0; column < row.length; column += 1) {
    const cell = row.getCell(column);
    if (cell === undefined) continue;
    const [last, attributes] = [spans.at(-1), formatAttributes(cell)];
    if (last?.attributes === attributes) last.text += cell.getChars();
    else spans.push({ column, attributes, text: cell.getChars() });
  }
  return spans.filter(({ text }) => text.trim() !== '');
}

/** Each span has its own position, because a symbol may come from a font with another width. */
function formatRow(row: IBufferLine, index: number): string {
  const spans = readSpans(row).map(
    ({ column, attributes, text }) =>
      `<tspan x="${(padding + column * cellWidth).toFixed(1)}"${attributes}>${escapeMarkup(text)}</tspan>`,
  );
  return spans.length === 0
    ? ''
    : `<text y="${padding + 13 + index * lineHeight}" xml:space="preserve">${spans.join('')}</text>\n`;
}

/** Draws rows of a terminal as an SVG document that is just large enough for them. */
export function drawTerminal(rows: readonly IBufferLine[]): string {
  const texts = rows.map((row) => row.translateToString(true));
  const width = Math.ceil(Math.max(...texts.map(({ length }) => length)) * cellWidth) + 2 * padding;
  const height = (texts.findLastIndex((text) => text !== '') + 1) * lineHeight + 2 * padding;
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">
<rect width="100%" height="100%" rx="8" fill="${background}"/>
<g font-family="Menlo, 'DejaVu Sans Mono', 'Liberation Mono', 'Courier New', monospace" font-size="13" fill="${foreground}">
${rows.map(formatRow).join('')}</g>
</svg>
`;
}
