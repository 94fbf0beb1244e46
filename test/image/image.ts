import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { labPackages } from '../lab/machine.ts';
import { readMachine } from '../lab/requirements.ts';
import { chromiumPackages, testPackages } from '../support/machine-setup.ts';
import { type Engine, selectEngine } from './engine.ts';

/** Builds the test image, and runs a command in it. */

const image = 'localhost/konverge-test';
const cacheVolume = 'konverge-test-cache';
const checkout = resolve(import.meta.dirname, '../..');

/** tini reaps the processes that tests leave behind. */
const packages = [...new Set([...labPackages, ...testPackages, ...chromiumPackages, 'tini'])].toSorted();

function buildArgs(): readonly string[] {
  const values = {
    BASE: process.env['KONVERGE_IMAGE_BASE'],
    MICROMAMBA: process.env['KONVERGE_IMAGE_MICROMAMBA'],
    PACKAGES: packages.join(' '),
  };
  return [
    ['build', '--tag', image, '--file', resolve(import.meta.dirname, 'Containerfile')],
    ...Object.entries(values).map(([name, value]) => (value ? ['--build-arg', `${name}=${value}`] : [])),
    [import.meta.dirname],
  ].flat();
}

const passedVariables = ['CI', 'NO_COLOR', 'KONVERGE_ALL_TESTS', 'KONVERGE_SEED'];

function runArgs(command: readonly string[]): readonly string[] {
  const upstream = process.env['KONVERGE_UPSTREAM'];
  return [
    // The name keeps two runs from sharing the cache.
    ['run', '--rm', '--name', 'konverge-test', '--privileged', '--cgroupns', 'private', '--pids-limit=-1'],
    ['--volume', `${checkout}:/source:ro`, '--volume', `${cacheVolume}:/root/.cache`],
    // The lab's containers and the sandboxes cannot keep their layers on an overlay file system.
    ['--volume', '/var/lib/containers', '--volume', '/tmp', '--tmpfs', '/dev/shm:exec,suid,dev,mode=1777'],
    existsSync('/lib/modules') ? ['--volume', '/lib/modules:/lib/modules:ro'] : [],
    upstream ? ['--volume', `${resolve(upstream)}:/upstream:ro`, '--env', 'KONVERGE_UPSTREAM=/upstream'] : [],
    ['--env', 'KONVERGE_ENGINE=none', ...passedVariables.flatMap((name) => ['--env', name])],
    process.stdin.isTTY && process.stdout.isTTY ? ['--interactive', '--tty'] : [],
    [image, ...command],
  ].flat();
}

const describePrivileges = (
  engine: Engine,
): string => `This runs in the test image, in a privileged ${engine} container:
  - It has the rights of root on this machine's kernel and devices. The lab may load kernel modules, and sets sysctls.
  - It reads this checkout, and keeps about 6 GB in the volume ${cacheVolume}.
To do without it, press Ctrl-C and set KONVERGE_ENGINE=none.
`;

/** Returns the exit code. The engine's own cache skips the build if nothing has changed. */
export function runInImage(engine: Engine, command: readonly string[]): number {
  const run = (args: readonly string[]): number => spawnSync(engine, args, { stdio: 'inherit' }).status ?? 1;
  process.stderr.write(describePrivileges(engine));
  return run(buildArgs()) || run(runArgs(command));
}

/** If this machine needs the image and can run it, runs the command there and ends the process with its exit code. */
export function delegateToImage(command: readonly string[]): void {
  const engine = selectEngine(readMachine());
  if (engine !== undefined) process.exit(runInImage(engine, command));
}
