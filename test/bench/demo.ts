// Benchmarks `site` without changes in the project and the cluster that `npm run demo` has created. See test/README.md.
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { cacheDir, hostNames } from '../lab/layout.ts';
import { install, pack } from '../lab/quick-start.ts';
import { type CpuTime, openCpuCounters } from './cluster-cpu.ts';
import { checkOut, median, root } from './comparison.ts';

const { values } = parseArgs({
  options: {
    against: { type: 'string' },
    times: { type: 'string', default: '5' },
    project: { type: 'string', default: join(cacheDir, 'demo/my-cluster') },
  },
});
if (!existsSync(values.project)) throw new Error(`${values.project} does not exist: run npm run demo first`);

interface Sample extends Pick<CpuTime, 'controller' | 'sessions'> {
  readonly seconds: number;
}

const readCpu = await openCpuCounters('mn01', hostNames.slice(1));
const tempDir = mkdtempSync(join(tmpdir(), 'konverge-bench-'));

/** Returns a copy of the project that has the package of this checkout. */
function copyProject(name: string, checkout: string): string {
  const folder = join(tempDir, name);
  const skipped = ['node_modules', 'package-lock.json', '.konverge'];
  cpSync(values.project, folder, { recursive: true, filter: (path) => !skipped.includes(basename(path)) });
  install(folder, pack(folder, checkout));
  return folder;
}

function copyProjectAt(revision: string): string {
  const other = checkOut(revision);
  try {
    return copyProject('against', other.folder);
  } finally {
    other.remove();
  }
}

/** @throws Error if `site` fails */
function runSite(project: string): Sample & { readonly changes: readonly string[] } {
  const [before, startedAt] = [readCpu(), performance.now()];
  const { status, stdout, stderr } = spawnSync('node_modules/.bin/konverge', ['site', '--json'], {
    cwd: project,
    encoding: 'utf8',
  });
  const [seconds, after] = [(performance.now() - startedAt) / 1000, readCpu()];

  const events = stdout.trim().split('\n');
  if (status !== 0) throw new Error(`site in ${project} has failed:\n${events.slice(-3).join('\n')}\n${stderr}`);
  return {
    seconds,
    controller: after.controller - before.controller,
    sessions: after.sessions - before.sessions,
    changes: events.filter((line) => line.includes('"status":"changed"')),
  };
}

/** Two revisions can write different files, so a run that makes changes is repeated. @throws Error if it makes more */
function measureSite(project: string): Sample {
  const first = runSite(project);
  const sample = first.changes.length === 0 ? first : runSite(project);
  if (sample.changes.length > 0) throw new Error(`site in ${project} does not converge:\n${sample.changes.join('\n')}`);
  return sample;
}

/** Every other round has the reverse order, which halves the switches between the revisions. */
const measureRound = (folders: readonly string[], round: number): readonly Sample[] =>
  round % 2 === 0 ? folders.toReversed().map(measureSite).toReversed() : folders.map(measureSite);

function formatRow(name: string, samples: readonly Sample[]): string {
  const medianOf = (key: keyof Sample): string => median(samples.map((sample) => sample[key])).toFixed(2);
  return `${name.padEnd(10)} ${medianOf('seconds')} s; CPU time of the controller ${medianOf('controller')} s, of the SSH sessions ${medianOf('sessions')} s`;
}

try {
  const projects = [
    ...(values.against === undefined ? [] : [{ name: values.against, folder: copyProjectAt(values.against) }]),
    { name: 'this', folder: copyProject('this', root) },
  ];
  const folders = projects.map(({ folder }) => folder);
  // The first run checks the project's types, and fills the caches.
  for (const folder of folders) runSite(folder);
  const rounds = Array.from({ length: Number(values.times) }, (_, round) => measureRound(folders, round));

  const columns = projects.map(({ name }, i) => ({ name, samples: rounds.flatMap((round) => round[i] ?? []) }));
  for (const { name, samples } of columns) console.log(formatRow(name, samples));
  const ratios = rounds.flatMap(([other, current]) => (other && current ? current.seconds / other.seconds : []));
  if (ratios.length > 0)
    console.log(
      `Ratio of the times: ${median(ratios).toFixed(2)} (${ratios.map((each) => each.toFixed(2)).join(', ')})`,
    );
} finally {
  rmSync(tempDir, { recursive: true });
}
