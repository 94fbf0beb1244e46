import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Bytes in all files below a folder; one that goes away meanwhile counts nothing. */
export function bytesIn(folder: string): number {
  if (!existsSync(folder)) return 0;
  return (
    readdirSync(folder, { recursive: true })
      .map(String)
      // What apt and dnf make of their lists is no part of the bundle.
      .filter((name) => !/\.unfinished\/(?:apt|dnf)-/.test(name))
      .map((name) => statSync(join(folder, name), { throwIfNoEntry: false }))
      .reduce((sum, found) => sum + (found?.isFile() ? found.size : 0), 0)
  );
}

const units = ['kB', 'MB', 'GB', 'TB'] as const;

/** `412 MB`, `1.3 GB` */
export function size(bytes: number): string {
  const power = Math.min(units.length, Math.max(1, Math.floor(Math.log10(Math.max(1, bytes)) / 3)));
  const value = bytes / 1000 ** power;
  return `${value < 10 ? value.toFixed(1) : Math.round(value)} ${units[power - 1]}`;
}

/**
 * Tells again and again how much of a bundle is there and how fast it comes: over the same line on a terminal, else a line every
 * ten seconds. @returns what ends it
 */
export function startProgress(folder: string, out: NodeJS.WriteStream): () => void {
  const isTerminal = out.isTTY;
  const start = bytesIn(folder);
  let before = { bytes: start, at: Date.now() };
  const tick = (): void => {
    const now = { bytes: bytesIn(folder), at: Date.now() };
    const rate = Math.max(0, now.bytes - before.bytes) / ((now.at - before.at) / 1000);
    before = now;
    const line = `${size(now.bytes)}, ${size(rate)}/s`;
    out.write(isTerminal ? `\r${line}\u001b[K` : `${line}\n`);
  };
  const timer = setInterval(tick, isTerminal ? 1000 : 10_000);
  return () => {
    clearInterval(timer);
    if (isTerminal) out.write('\r\u001b[K');
  };
}
