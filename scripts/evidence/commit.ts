import { execFileSync, spawnSync } from 'node:child_process';
import { z } from 'zod';
import { resultsFile } from './results.ts';

/** Pages and results are committed during and after a run, and change no test. */
const code = ['--', '.', ':(exclude)*.md', `:(exclude)${resultsFile}`];

const git = (...args: readonly string[]): string => execFileSync('git', args, { encoding: 'utf8' }).trim();

/** Returns the last commit that changed the code, or undefined if the code has uncommitted changes. */
export function commitOfCode(): string | undefined {
  if (git('status', '--porcelain', '--untracked-files=all', ...code) !== '') return undefined;
  return git('log', '-1', '--format=%H', ...code).slice(0, 8);
}

const packageJson = z.object({ version: z.string() });

/** Returns the version of konverge at a commit, or undefined if the history lacks it. */
export function versionAt(commit: string): string | undefined {
  const { status, stdout } = spawnSync('git', ['show', `${commit}:package.json`], { encoding: 'utf8' });
  return status === 0 ? packageJson.parse(JSON.parse(stdout)).version : undefined;
}
