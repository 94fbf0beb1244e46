// Runs programs under the last release and under the checkout.

import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, cpSync, mkdirSync, openSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { root } from '../../architecture/imports.ts';
import { collectorEnvironment } from '../../support/collect-scripts.ts';
import { installIn } from '../../support/install-package.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';
import { buildLastRelease } from '../releases.ts';
import { addApiServer, createFixtures, installStubs } from './fixtures.ts';
import type { Job, Result } from './project/driver.ts';
import type { Program } from './project/program.ts';

/** The results of one program. */
export interface Comparison {
  /** The first run, by the last release. */
  readonly previous: Result;
  /** The next run, by the last release. */
  readonly old: Result;
  /** The next run, by the checkout. */
  readonly now: Result;
}

/** Returns the results by title. Call it in a test. */
export async function runPrograms(
  programs: readonly (readonly [string, Program])[],
): Promise<ReadonlyMap<string, Comparison>> {
  // The drivers mount their own overlays. The sandbox supplies the stubs, and a folder in memory for the layers.
  const box = await sandbox();
  await installStubs(box);
  const [{ folder, url }, release] = await Promise.all([createFixtures(), buildLastRelease()]);
  const clusterPath = programs.some(([, { needsApiServer }]) => needsApiServer) ? [await addApiServer(folder)] : [];
  const drive = await createDriver({
    ...fixedEnvironment,
    ...collectorEnvironment(),
    FIXTURES: folder,
    FIXTURES_URL: url,
    PROGRAM_FOLDERS: [...(box.environment.path ?? []), ...clusterPath].join(' '),
  });

  const base = join(box.memory, 'base');
  const plans = programs.map(([title], i) => ({ title, ...planJobs(title, join(box.memory, `${i}`), base) }));
  const oldJobs = plans.flatMap(({ setup, previous, old }) => [setup, previous, old]);
  const newJobs = plans.map(({ now }) => now);
  await drive(release, [{ step: 'setup', layer: base, below: [] }, ...oldJobs]);
  await drive(root, newJobs);

  const read = ({ layer }: Job): Result => JSON.parse(readFileSync(`${layer}.json`, 'utf8'));
  return new Map(
    plans.map(({ title, previous, old, now }) => [title, { previous: read(previous), old: read(old), now: read(now) }]),
  );
}

const fixedEnvironment = {
  PATH: '/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin',
  HOME: '/root',
  MEMORY: '/run/stubs',
  NO_COLOR: '1',
  KONVERGE_TYPE_CHECK: '0',
  // The day that the shadow tools record, in case the test runs at midnight.
  SOURCE_DATE_EPOCH: '1700000000',
};

function planJobs(title: string, folder: string, base: string) {
  const setup: Job = { title, step: 'setup', layer: join(folder, 'setup'), below: [base] };
  // Layers do not cover the API server, so each program has its own namespace there.
  const env = { NAMESPACE: randomUUID() };
  const after = (last: Job, step: Job['step'], name: string): Job => ({
    title,
    step,
    layer: join(folder, name),
    below: [last.layer, ...last.below],
    lockFile: join(folder, 'previous.lock'),
    env,
  });
  const previous = after(setup, 'previous', 'previous');
  return { setup, previous, old: after(previous, 'run', 'release'), now: after(previous, 'run', 'checkout') };
}

/** Creates the project, and returns a function that runs jobs in it with the konverge of a folder. */
async function createDriver(env: NodeJS.ProcessEnv) {
  const project = await tempDir();
  cpSync(join(import.meta.dirname, 'project'), project, { recursive: true });
  installIn(project);
  // Each driver mounts its konverge here. As in an update, the project keeps its path, which journals record.
  rmSync(join(project, 'node_modules/konverge'));
  mkdirSync(join(project, 'node_modules/konverge'));
  symlinkSync('/run/journal', join(project, '.konverge'));
  const enter = `mount --rbind -o ro "$0" node_modules/konverge && mount --bind /dev/null /proc/swaps && umask 022 && exec "$@"`;

  return async (konverge: string, jobs: readonly Job[]): Promise<void> => {
    const name = randomUUID();
    const [jobsFile, outputFile] = [join(project, `${name}.json`), join(project, `${name}.log`)];
    writeFileSync(jobsFile, JSON.stringify(jobs));
    const output = openSync(outputFile, 'a');
    const node = [process.execPath, '--import', 'tsx', 'driver.ts', jobsFile, outputFile];
    const driver = spawn('unshare', ['--mount', '--uts', 'sh', '-c', enter, konverge, ...node], {
      cwd: project,
      env,
      stdio: ['ignore', output, output],
    });
    closeSync(output);
    onTestFinished(() => void driver.kill('SIGKILL'));
    const [code] = await once(driver, 'exit');
    if (code !== 0)
      throw new Error(`the driver of ${konverge} failed:\n${readFileSync(outputFile, 'utf8').slice(-3000)}`);
  };
}
