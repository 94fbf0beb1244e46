import type { Paint } from './paint.ts';
import { displayWidth, fitSegments, padEnd, padStart, type Segment } from './width.ts';

/** Formats rows as a table: the first column left-aligned, the others right-aligned, two spaces apart. */
export function table(rows: readonly (readonly Segment[])[], paint: Paint): readonly string[] {
  const widths: number[] = [];
  for (const row of rows)
    for (const [i, { text }] of row.entries()) widths[i] = Math.max(widths[i] ?? 0, displayWidth(text));
  return rows.map((row) =>
    row
      .map((cell, i) => {
        const text = i === 0 ? padEnd(cell.text, widths[i] ?? 0) : padStart(cell.text, widths[i] ?? 0);
        return fitSegments([{ ...cell, text }], Number.POSITIVE_INFINITY, paint);
      })
      .join('  ')
      .trimEnd(),
  );
}
