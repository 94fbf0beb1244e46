import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { condaEnvironment } from './conda.ts';

/** The shells that a host's `/bin/sh` can be. */
const allShells = ['dash', 'bash --posix', 'busybox sh'] as const;
export type Shell = (typeof allShells)[number];

/** Reads a value of KONVERGE_SHELLS. @throws Error if it is neither `dash` nor `all` */
export function selectShells(setting = 'all'): readonly Shell[] {
  if (setting === 'dash') return ['dash'];
  if (setting === 'all') return allShells;
  throw new Error(`KONVERGE_SHELLS is '${setting}': use dash or all`);
}

/** The shells that this run tests. */
export const shells = selectShells(process.env['KONVERGE_SHELLS']);

/** The oldest supported bash: `sh` on release 9 of the RHEL family is 5.1. Tests run it as other users too, and some hide /usr/local. */
const oldestBash = { version: '5.1.16', parent: '/usr/lib/konverge-test' };
const environmentName = `bash-${oldestBash.version}`;

export const oldestBashPath = join(oldestBash.parent, environmentName, 'bin/bash');

export function installOldestBash(): void {
  condaEnvironment(environmentName, [`bash=${oldestBash.version}`], oldestBash.parent);
}

/** The unit tests install nothing, so they use the machine's bash until other tests have installed 5.1. */
export const bashProgram = (): string => (existsSync(oldestBashPath) ? oldestBashPath : 'bash');

/** Returns the program and the arguments that start a shell. */
export const shellCommand = (shell: Shell): readonly string[] =>
  shell === 'bash --posix' ? [bashProgram(), '--posix'] : shell.split(' ');
