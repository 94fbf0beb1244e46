import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect } from 'vitest';
import type { Script } from '../../lib/script/sh.ts';

// Saves the complete scripts that roles and resources send to a test's hosts, for scripts/shellcheck.ts.

const folder = process.env['KONVERGE_SCRIPTS'];
if (folder !== undefined) mkdirSync(folder, { recursive: true });

/** Scripts that differ only in their quoted values, paths and numbers share a file. */
const shapeOf = (text: string): string => text.replaceAll(/'[^'\n]*'|[\w.:-]*[/\d][\w./:-]*/g, '');

export function collectScripts(scripts: readonly Script[]): void {
  if (folder === undefined) return;
  const test = relative(process.cwd(), expect.getState().testPath ?? '');
  for (const { text } of scripts.filter((script) => script.text.length < 50_000)) {
    const name = createHash('sha256').update(shapeOf(text)).digest('hex').slice(0, 12);
    writeFileSync(join(folder, `${name}.sh`), `# ${test}\n${text}\n`);
  }
}
