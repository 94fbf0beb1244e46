// Runs programs under the earlier releases and under the checkout.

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
import { buildRelease } from '../releases.ts';
import { addApiServer, createFixtures, installStubs } from './fixtures.ts';
import type { Job, Result } from './project/driver.ts';
import type { Program, Release } from './project/program.ts';

/** The results of one program under one release, and under the checkout from the same state. */
export interface Comparison {
  readonly release: Release;
  readonly previous: Result | undefined;
  readonly old: Result;
  readonly now: Result;
}

/** Returns the comparisons of each program, oldest release first. Call it in a test. */
export async function runCorpus(
  programs: readonly (readonly [string, Program])[],
  selectReleases: (title: string, program: Program) => readonly Release[],
): Promise<ReadonlyMap<string, readonly Comparison[]>> {
  const used = [...new Set(programs.flatMap(([title, program]) => selectReleases(title, program)))];

  // The drivers mount their own overlays. The sandbox supplies the stubs, and a folder in memory for the layers.
  const box = await sandbox();
  await installStubs(box);
  const [{ folder, url }, built] = await Promise.all([createFixtures(), Promise.all(used.map(buildRelease))]);
  const clusterPath = programs.some(([, { needsApiServer }]) => needsApiServer) ? [await addApiServer(folder)] : [];
  const drive = await createDriver({
    ...fixedEnvironment,
    ...collectorEnvironment(),
    FIXTURES: folder,
    FIXTURES_URL: url,
    PROGRAM_FOLDERS: [...(box.environment.path ?? []), ...clusterPath].join(' '),
  });

  const base = join(box.memory, 'base');
  const plans = programs.map(([title, program], i) =>
    planJobs(title, program, selectReleases(title, program), join(box.memory, `${i}`), base),
  );
  const pairs = plans.flatMap((plan) => plan.pairs);
  await drive(root, [{ step: 'setup', layer: base, below: [] }, ...plans.map(({ setup }) => setup)]);
  const oldJobs = (release: Release) =>
    pairs.filter((pair) => pair.release === release).flatMap(({ previous, old }) => [previous ?? [], old].flat());
  await Promise.all(used.map((release, i) => drive(`${built[i]}`, oldJobs(release))));
  // Dealt out by job, because one program can have a job for each release. Three drivers keep two cores busy.
  const newJobs = [...new Set(pairs.map(({ now }) => now))];
  const thirds = [0, 1, 2].map((third) => newJobs.filter((_, i) => i % 3 === third));
  await Promise.all(thirds.map((jobs) => drive(root, jobs)));

  const read = ({ layer }: Job): Result => JSON.parse(readFileSync(`${layer}.json`, 'utf8'));
  const compare = ({ release, previous, old, now }: (typeof pairs)[number]): Comparison => ({
    release,
    previous: previous && read(previous),
    old: read(old),
    now: read(now),
  });
  return new Map(plans.map((plan) => [plan.title, plan.pairs.map(compare)]));
}

const fixedEnvironment = {
  PATH: '/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin',
  HOME: '/root',
  MEMORY: '/run/stubs',
  NO_COLOR: '1',
  // The day that the shadow tools record, in case the test runs at midnight.
  SOURCE_DATE_EPOCH: '1700000000',
};

/** The checkout runs a program once, unless it continues from the `previous` run of each release. */
function planJobs(title: string, program: Program, selected: readonly Release[], folder: string, base: string) {
  const setup: Job = { title, step: 'setup', layer: join(folder, 'setup'), below: [base] };
  const after = (last: Job, step: Job['step'], name: string): Job => ({
    title,
    step,
    layer: join(folder, name),
    below: [last.layer, ...last.below],
    lockFile: step === 'previous' ? join(folder, `${name}.lock`) : last.lockFile,
    // Layers do not cover the API server, so each sequence of runs has its own namespace there.
    env: last.env ?? { NAMESPACE: randomUUID() },
  });
  const fromSetup = after(setup, 'run', 'checkout');
  const pairs = selected.map((release) => {
    const previous = program.previous && after(setup, 'previous', `${release}-previous`);
    const now = previous === undefined ? fromSetup : after(previous, 'run', `${release}-checkout`);
    return { release, previous, old: after(previous ?? setup, 'run', release), now };
  });
  return { title, setup, pairs };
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
