import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export const root = join(import.meta.dirname, '../..');

const readLock = (folder: string): string => readFileSync(join(folder, 'package-lock.json'), 'utf8');

/** Checks out and builds another commit in a temporary worktree. */
export function checkOut(commit: string): { readonly folder: string; readonly remove: () => void } {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-against-'));
  const git = (...args: readonly string[]) => execFileSync('git', args, { cwd: root, stdio: 'ignore' });
  git('worktree', 'add', '--force', '--detach', folder, commit);
  // The build bundles the libraries, so a revision needs its own versions.
  if (readLock(folder) === readLock(root)) symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  else execFileSync('npm', ['ci', '--silent', '--ignore-scripts', '--no-audit'], { cwd: folder, stdio: 'inherit' });
  // Use the current benchmark inventory and lab versions for both commits.
  for (const dir of ['test/bench', 'test/lab']) cpSync(join(root, dir), join(folder, dir), { recursive: true });
  execFileSync('npm', ['run', '--silent', 'build'], { cwd: folder, stdio: 'inherit' });
  return { folder, remove: () => git('worktree', 'remove', '--force', folder) };
}

export const median = (all: readonly number[]): number =>
  all.toSorted((a, b) => a - b)[Math.floor(all.length / 2)] ?? 0;
