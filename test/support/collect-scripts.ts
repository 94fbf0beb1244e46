import { createHash } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect } from 'vitest';
import type { Script } from '../../lib/script/sh.ts';

// Saves the complete scripts that roles and resources send to a test's hosts, for scripts/shellcheck.ts.

const folder = process.env['KONVERGE_SCRIPTS'];
// Root and the user of the unit tests both write to it.
if (folder !== undefined && mkdirSync(folder, { recursive: true }) !== undefined) chmodSync(folder, 0o1777);

const escapedQuote = /'\\''/g;
const quotedValueOrPath = /'[^'\n]*'|[\w.:-]*[/\d][\w./:-]*/g;
/** A value without special characters is not quoted: `name=hosts`, `-- a b`, `for x in a b`. */
const plainValues = /(?<==)[\w.@:+,-]+(?=\s|;|$)|(?<= --| in)(?: +[\w.@:+,=-]*)+/g;

/** Scripts that differ only in their values, paths and numbers share a file. */
const shapeOf = (text: string): string =>
  [escapedQuote, quotedValueOrPath, plainValues].reduce((rest, pattern) => rest.replaceAll(pattern, ''), text);

export function collectScripts(scripts: readonly Script[]): void {
  if (folder === undefined) return;
  const test = relative(process.cwd(), expect.getState().testPath ?? '');
  for (const { text } of scripts.filter((script) => script.text.length < 50_000)) {
    const name = createHash('sha256').update(shapeOf(text)).digest('hex').slice(0, 12);
    const file = join(folder, `${name}.sh`);
    try {
      writeFileSync(file, `# ${test}\n${text}\n`, { flag: 'wx' });
    } catch (error) {
      if (!existsSync(file)) throw error;
    }
  }
}
