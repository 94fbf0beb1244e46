import xterm, { type IBufferLine, type Terminal } from '@xterm/headless';
import type { TerminalSize } from './pseudo-terminal.ts';

/** Returns an xterm.js terminal that has displayed the output. */
export async function emulate(output: string, { columns, rows }: TerminalSize): Promise<Terminal> {
  // `convertEol` adds the carriage returns that a pseudo-terminal would add.
  const options = { cols: columns, rows, scrollback: 10_000, convertEol: true, allowProposedApi: true };
  const terminal = new xterm.Terminal(options);
  await new Promise<void>((resolve) => terminal.write(output, resolve));
  return terminal;
}

/** Returns the rows from the top of the scrollback to the cursor. */
export function readRows({ buffer: { active } }: Terminal): readonly IBufferLine[] {
  return Array.from({ length: active.baseY + active.cursorY + 1 }, (_, y) => active.getLine(y) ?? []).flat();
}

/** Returns the text of rows. A line that the terminal has wrapped is one item. */
export function toLines(rows: readonly IBufferLine[]): readonly string[] {
  const text = rows.map((row, i) => `${row.isWrapped || i === 0 ? '' : '\n'}${row.translateToString(true)}`);
  return text.join('').split('\n');
}

/** Returns all lines that a terminal shows after the output, including those that have scrolled away. */
export const renderTerminal = async (
  output: string,
  size: TerminalSize = { columns: 120, rows: 40 },
): Promise<readonly string[]> => toLines(readRows(await emulate(output, size)));

/** Returns the text that is visible without scrolling after the output. */
export const renderLastScreen = async (output: string, size: TerminalSize): Promise<string> =>
  toLines(readRows(await emulate(output, size)).slice(-size.rows)).join('\n');
