import type { OutputStream, OutputWriter } from '../output.ts';

// ECMA-48 control sequences and the DEC private modes 25 (cursor) and 7 (wrap); see xterm's ctlseqs.
const csi = '\u001b[';
const hideCursorAndWrap = `${csi}?25l${csi}?7l`;
const restoreCursorAndWrap = `${csi}?7h${csi}?25h`;

export interface ScreenSize {
  readonly columns: number;
  /** The maximum height of a frame. */
  readonly lines: number;
}

/** A redrawable region at the bottom of the terminal, below text that scrolls normally. */
export interface Screen {
  /** Queues newline-terminated text, which the next draw prints above the region. */
  print(text: string): void;
  /** Renders a frame for the current size and writes only the lines that changed. */
  draw(render: (size: ScreenSize) => readonly string[]): void;
  /** Like `close`, but drawing continues below any other output once the returned function is called. */
  suspend(): () => void;
  /** Erases the region, restores the terminal and prints the queued text. Idempotent; later draws are ignored. */
  close(): void;
}

export function createScreen(stream: OutputStream, writer: Pick<OutputWriter, 'write'>): Screen {
  let previous: readonly string[] = [];
  let previousSize = readSize(stream);
  let queued = '';
  let state: 'new' | 'open' | 'suspended' | 'closed' = 'new';
  const moveToTop = (): string => (previous.length === 0 ? '' : `${csi}${previous.length}A\r`);
  const erase = (): void => {
    if (state === 'open') writer.write(`${moveToTop()}${csi}0J${restoreCursorAndWrap}`);
    if (queued !== '') writer.write(queued);
    [previous, queued] = [[], ''];
  };
  return {
    print(text) {
      queued += text;
    },
    draw(render) {
      if (state === 'closed' || state === 'suspended') return;
      const size = readSize(stream);
      const lines = render(size);
      const isResized = size.columns !== previousSize.columns || size.lines !== previousSize.lines;
      const redrawAll = isResized || queued !== '' || lines.length < previous.length;
      if (!redrawAll && lines.every((line, i) => line === previous[i])) return;
      // Printed text may be wider than the terminal, so wrapping is enabled for it.
      const printed = queued === '' ? '' : `${csi}?7h${queued.replaceAll('\n', '\r\n')}${csi}?7l`;
      const head = `${state === 'new' ? hideCursorAndWrap : ''}${moveToTop()}${redrawAll ? `${csi}0J${printed}` : ''}`;
      const body = lines.map((line, i) => (!redrawAll && line === previous[i] ? '\r\n' : `${csi}2K${line}\r\n`));
      [state, previous, previousSize, queued] = ['open', lines, size, ''];
      writer.write(`${head}${body.join('')}`);
    },
    suspend() {
      erase();
      if (state !== 'closed') state = 'suspended';
      return () => {
        if (state === 'suspended') state = 'new';
      };
    },
    close() {
      erase();
      state = 'closed';
    },
  };
}

/** Keeps two lines free so that the frame never scrolls. Assumes 80×24 if the terminal reports no size. */
export function readSize({ columns = 0, rows = 0 }: OutputStream): ScreenSize {
  return { columns: columns > 0 ? columns : 80, lines: (rows > 0 ? rows : 24) - 2 };
}
