import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../architecture/imports.ts';

/**
 * If `npm test` has packed the package, creates a folder with its declaration files and with links to the rest of the
 * checkout. Node follows the links and runs the checkout, but the compiler need not check all of its sources again.
 */
export function setup(): (() => void) | undefined {
  const archive = process.env['KONVERGE_TEST_PACKAGE'];
  if (archive === undefined || !existsSync(archive)) return undefined;
  const top = mkdtempSync(join(tmpdir(), 'konverge-declarations-'));
  chmodSync(top, 0o755);
  const folder = join(top, 'node_modules/konverge');
  mkdirSync(folder, { recursive: true });
  execFileSync('tar', ['-xzf', archive, '-C', folder, '--strip-components=1', 'package/dist/types']);
  const paths = ['.', 'dist'].flatMap((parent) => readdirSync(join(root, parent)).map((name) => join(parent, name)));
  for (const path of paths) if (!existsSync(join(folder, path))) symlinkSync(join(root, path), join(folder, path));
  process.env['KONVERGE_TEST_DECLARATIONS'] = folder;
  return () => rmSync(top, { recursive: true });
}
