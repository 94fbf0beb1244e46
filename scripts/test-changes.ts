import { spawnSync } from 'node:child_process';

/** Runs git in a checkout, and returns its output, or undefined if it fails. */
function git(checkout: string, ...args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync('git', args, { cwd: checkout, encoding: 'utf8', maxBuffer: 2 ** 26 });
  return status === 0 ? stdout : undefined;
}

/** The commit at which the current branch left `main`. On `main` itself, or without it, that is HEAD. */
export const defaultRevision = (checkout: string): string =>
  git(checkout, 'merge-base', 'HEAD', 'main')?.trim() ?? 'HEAD';

/** Lists the files that differ from a revision, whether committed, staged, edited, deleted or untracked. @throws Error for an unknown revision */
export function listChangedFiles(checkout: string, revision: string): readonly string[] {
  const tracked = git(checkout, 'diff', '--name-only', '--no-renames', '-z', '--end-of-options', revision, '--');
  const untracked = git(checkout, 'ls-files', '--others', '--exclude-standard', '-z');
  if (tracked === undefined || untracked === undefined) {
    throw new Error(`git cannot compare ${checkout} with '${revision}': name a commit, branch or tag of this clone`);
  }
  return `${tracked}${untracked}`.split('\0').filter((file) => file !== '');
}
