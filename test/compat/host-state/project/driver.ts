// `driver.ts JOBS OUTPUT`, in a private mount namespace: runs steps of many programs with the installed konverge, one after
// the other, and writes the result of each to LAYER.json. Starting Node takes longer than most programs do.

import { execSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { defineRole, main, play, playbook } from 'konverge';
import { z } from 'zod';
import { baseHost } from './base-host.ts';
import { describeIn, describePaths, type Layers, withLayers } from './layers.ts';
import { type Program, previousRunMarker, type Run } from './program.ts';
import { programs } from './programs.ts';

export interface Job extends Layers {
  /** The title of the program. Without one, the job prepares the host that all programs start from. */
  readonly title?: string;
  readonly step: 'setup' | 'previous' | 'run';
  readonly env?: Readonly<Record<string, string>>;
}

export interface Result {
  readonly exitCode: number;
  /** The paths that the run has changed, `calls of stubs`, and `inspect` or `inspect failed`. */
  readonly changes: Readonly<Record<string, string>>;
  /** What konverge printed. It explains a failure, and is not compared. */
  readonly output: string;
}

const shell = (script: string): string => execSync(`set -e\n${script}`, { encoding: 'utf8', cwd: '/' });

function inspect(script: string): Readonly<Record<string, string>> {
  try {
    return { inspect: shell(script) };
  } catch (error) {
    return { 'inspect failed': String(error) };
  }
}

function prepare({ files = {}, setup }: Pick<Program, 'files' | 'setup'>): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
    utimesSync(path, new Date('2020-01-01'), new Date('2020-01-01'));
  }
  if (setup !== undefined) shell(setup);
}

async function runPlaybook({ role, flags = [] }: Run): Promise<number> {
  const step = defineRole({ name: 'program', dir: '/srv/role', vars: z.strictObject({}), run: role });
  process.argv.splice(2, Number.POSITIVE_INFINITY, ...flags);
  process.exitCode = undefined;
  await main(
    import.meta,
    playbook('update', ({ all }) => [play('Run the program', all, [step({})])]),
  );
  return Number(process.exitCode);
}

async function runPrevious({ role, previous }: Program): Promise<number> {
  const firstCode = previous.after === undefined ? 0 : await runPlaybook({ role: previous.after });
  if (firstCode !== 0) return firstCode;
  writeFileSync(previousRunMarker, '');
  return runPlaybook({ role, ...previous }).finally(() => rmSync(previousRunMarker));
}

/** Returns the calls that change something, without their long options, and starts a new log. */
function takeStubCalls(): string {
  const log = `${process.env['MEMORY']}/log`;
  const calls = existsSync(log) ? readFileSync(log, 'utf8') : '';
  rmSync(log, { force: true });
  const isQuery = (call: string): boolean => /^(--version|is-|list-|reset-failed)|\bstatus /.test(call);
  const withoutOptions = (call: string): string => call.replaceAll(/ --[a-z-]*(?= )/g, '').trim();
  return calls
    .split('\n')
    .filter((call) => call !== '' && !isQuery(call))
    .map(withoutOptions)
    .join('\n');
}

// The second file receives standard output and standard error.
const [jobsFile = '', outputFile = ''] = process.argv.slice(2);

async function observe(program: Program, job: Job): Promise<Result> {
  const { step, layer, below } = job;
  const outputStart = readFileSync(outputFile).length;
  const { exitCode, paths, others } = await withLayers(job, async () => {
    const code = await (step === 'previous' ? runPrevious(program) : runPlaybook(program));
    const calls = takeStubCalls();
    // The lower layers have the entries of a directory that the run has replaced. The base host is the same for all.
    const found = describePaths([layer, ...below.slice(0, -1)]);
    const inspected = step === 'run' && program.inspect !== undefined ? inspect(program.inspect) : {};
    return { exitCode: code, paths: found, others: { 'calls of stubs': calls, ...inspected } };
  });
  const changes = [
    ...[...paths].filter(([path, now]) => now !== describeIn(below, path)),
    ...Object.entries(others).filter(([, text]) => text !== ''),
  ].map(([key, value]) => [key.replace(/\.\d{8}T\d{6}Z~$/, '.TIME~'), value]);
  return {
    exitCode,
    changes: Object.fromEntries(changes),
    output: readFileSync(outputFile).toString('utf8', outputStart),
  };
}

// Each run adds a listener.
for (const stream of [process.stdout, process.stderr]) stream.setMaxListeners(0);
const jobs: readonly Job[] = JSON.parse(readFileSync(jobsFile, 'utf8'));
for (const job of jobs) {
  const program = programs[job.title ?? ''];
  Object.assign(process.env, job.env);
  if (job.step === 'setup' || program === undefined) await withLayers(job, async () => prepare(program ?? baseHost));
  else writeFileSync(`${job.layer}.json`, JSON.stringify(await observe(program, job)));
}
process.exitCode = 0;
