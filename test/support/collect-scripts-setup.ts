import { chmodSync, copyFileSync, mkdirSync, mkdtempSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, relative } from 'node:path';
import { expect } from 'vitest';

// With KONVERGE_SCRIPTS=FOLDER, this worker and its child processes save every script that they send to a host.

/** Some tests run Node as a user who cannot read the checkout. */
function copyPreload(folder: string): string {
  const own = mkdtempSync(join(folder, 'preload-'));
  const copy = join(own, 'collect-scripts.cjs');
  copyFileSync(join(import.meta.dirname, 'collect-scripts-preload.cjs'), copy);
  for (const path of [own, copy]) chmodSync(path, 0o755);
  return copy;
}

function startCollecting(folder: string): void {
  // Root and the user of the unit tests both write to it.
  if (mkdirSync(folder, { recursive: true }) !== undefined) chmodSync(folder, 0o1777);
  const preload = copyPreload(folder);

  process.env['KONVERGE_SCRIPTS_WORKER'] = `${process.pid}`;
  createRequire(import.meta.url)(preload);
  process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --require ${JSON.stringify(preload)}`;
}

const folder = process.env['KONVERGE_SCRIPTS'];
if (folder !== undefined) {
  process.env['KONVERGE_SCRIPTS_TEST'] = relative(process.cwd(), expect.getState().testPath ?? '');
  // Test files share a worker.
  if (process.env['KONVERGE_SCRIPTS_WORKER'] !== `${process.pid}`) startCollecting(folder);
}
