import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect } from 'vitest';
import { type Status, statusSchema } from '../../cluster/core/status.ts';
import { cacheDir } from '../lab/layout.ts';
import { kubectl as kubectlIn } from '../lab/quick-start.ts';
import { changed, expectSuccess, runNode, type SiteRun } from './site.ts';

/** A user's project, with konverge installed from its package. It stays in the cache, so that a failed step can be repeated. */

export const project = join(cacheDir, 'lifecycle', 'my-cluster');

/** Returns Node's arguments for `npx konverge`. A kill must reach konverge itself, and not npx. */
export const konvergeArgs = (...args: readonly string[]): readonly string[] => ['node_modules/.bin/konverge', ...args];

export const tryKonverge = (...args: readonly string[]): SiteRun => runNode(konvergeArgs(...args), project);

/** Runs a command, and expects it to succeed. */
export const konverge = (...args: readonly string[]): SiteRun => expectSuccess(args.join(' '), tryKonverge(...args));

export function readStatus(): Status {
  const { stdout } = spawnSync(process.execPath, konvergeArgs('status', '--json'), { cwd: project, encoding: 'utf8' });
  return statusSchema.parse(JSON.parse(stdout));
}

export const kubectl = (args: string): string => kubectlIn(project, args.split(' '));

export function expectNoChanges(command: string, ...args: readonly string[]): void {
  const run = konverge(command, '--json', ...args);
  expect(changed(run)).toEqual([]);
  expect(run.recap).not.toEqual([]);
}
