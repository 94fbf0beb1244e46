import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the total size of the files under a directory. A file that is deleted meanwhile counts as 0. */
function directorySize(folder: string): number {
  if (!existsSync(folder)) return 0;
  return (
    readdirSync(folder, { recursive: true })
      .map(String)
      // The caches of apt and dnf are not part of the bundle.
      .filter((name) => !/\.unfinished\/(?:apt|dnf)-/.test(name))
      .map((name) => statSync(join(folder, name), { throwIfNoEntry: false }))
      .reduce((total, stats) => total + (stats?.isFile() ? stats.size : 0), 0)
  );
}

const units = ['kB', 'MB', 'GB', 'TB'] as const;

/** Formats a size as `412 MB` or `1.3 GB`. */
function formatSize(bytes: number): string {
  const power = Math.min(units.length, Math.max(1, Math.floor(Math.log10(Math.max(1, bytes)) / 3)));
  const value = bytes / 1000 ** power;
  return `${value < 10 ? value.toFixed(1) : Math.round(value)} ${units[power - 1]}`;
}

/**
 * Prints the bundle's size and download rate: in place on a terminal, otherwise as a new line every ten seconds.
 * Returns a function that stops it.
 */
export function startProgress(folder: string, out: NodeJS.WriteStream): () => void {
  const isTerminal = out.isTTY;
  let previous = { bytes: directorySize(folder), at: Date.now() };
  const tick = (): void => {
    const now = { bytes: directorySize(folder), at: Date.now() };
    const rate = Math.max(0, now.bytes - previous.bytes) / ((now.at - previous.at) / 1000);
    previous = now;
    const line = `${formatSize(now.bytes)}, ${formatSize(rate)}/s`;
    out.write(isTerminal ? `\r${line}\u001b[K` : `${line}\n`);
  };
  const timer = setInterval(tick, isTerminal ? 1000 : 10_000);
  return () => {
    clearInterval(timer);
    if (isTerminal) out.write('\r\u001b[K');
  };
}
