// Benchmarks a patch upgrade of the lab's five hosts, in pairs with --against. It wipes the hosts before each run. See
// docs/reference/performance.md.
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { env, lab, labInventory, playbookArgs } from '../e2e/site.ts';
import { withApiClient } from '../faults/api-client.ts';
import { groups, hostNames, kubernetes, versionArgs } from '../lab/layout.ts';
import { checkOut, median, root } from './comparison.ts';

const { values } = parseArgs({ options: { against: { type: 'string' }, times: { type: 'string', default: '1' } } });

interface Sample {
  /** The seconds of each play, and of the whole command as `total`. */
  readonly seconds: ReadonlyMap<string, number>;
  readonly failed: number;
}

const playEnd = z.object({ type: z.literal('play-end'), play: z.string(), ms: z.number() });

/** Runs a playbook of the checkout in `folder`, and returns its durations. @throws Error if it fails */
function run(folder: string, playbook: string, version: string): Sample['seconds'] {
  const args = playbookArgs(`playbooks/${playbook}.ts`, [...labInventory('shape'), ...versionArgs(version)]);
  const startedAt = performance.now();
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: folder,
    env: { ...env(), LAB_SHAPE: JSON.stringify(groups) },
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });
  const total = (performance.now() - startedAt) / 1000;
  const lines = stdout.split('\n').filter((line) => line.startsWith('{'));
  if (status !== 0) {
    throw new Error(
      [`${playbook} failed`, stderr, ...lines.filter((line) => line.includes('"host-failed"'))].join('\n'),
    );
  }
  const plays = lines.flatMap((line) => playEnd.safeParse(JSON.parse(line)).data ?? []);
  return new Map([...plays.map(({ play, ms }) => [play, ms / 1000] as const), ['total', total]]);
}

/** Upgrades, with the checkout in `folder`, a new cluster that the checkout in `builder` has built. */
async function measure(name: string, folder: string, builder: string): Promise<Sample> {
  lab('reset', ...hostNames);
  run(builder, 'site', kubernetes.previousPatch);
  let seconds: Sample['seconds'] = new Map();
  const { failed } = await withApiClient({ on: 'wn01' }, name, () => {
    seconds = run(folder, 'upgrade', kubernetes.default);
  });
  return { seconds, failed: failed.length };
}

const medianOf = (samples: readonly Sample[], phase: string): number =>
  median(samples.map(({ seconds }) => seconds.get(phase) ?? 0));

/** Formats the median seconds of each play that takes at least two, with one column for each checkout. */
function formatProfile(columns: readonly { readonly name: string; readonly samples: readonly Sample[] }[]): string {
  const row = (title: string, cell: (samples: readonly Sample[], name: string) => string | number): string =>
    `${title.padEnd(50)}${columns.map(({ name, samples }) => String(cell(samples, name)).padStart(10)).join('')}\n`;
  const phases = new Set(columns.flatMap(({ samples }) => samples.flatMap(({ seconds }) => [...seconds.keys()])));
  return [
    row('seconds', (_, name) => name),
    ...[...phases]
      .filter((phase) => columns.some(({ samples }) => medianOf(samples, phase) >= 2))
      .map((phase) => row(phase, (samples) => medianOf(samples, phase).toFixed(0))),
    row('failed requests', (samples) => samples.reduce((sum, { failed }) => sum + failed, 0)),
  ].join('');
}

const other = values.against === undefined ? undefined : { name: values.against, ...checkOut(values.against) };
const [current, baseline]: [Sample[], Sample[]] = [[], []];
try {
  for (let i = 0; i < Number(values.times); i++) {
    if (other !== undefined) baseline.push(await measure(other.name, other.folder, other.folder));
    current.push(await measure('this', root, other?.folder ?? root));
  }
} finally {
  other?.remove();
}
const columns = [{ name: 'this', samples: current }, ...(other ? [{ name: other.name, samples: baseline }] : [])];
process.stdout.write(formatProfile(columns));
if (other !== undefined) {
  process.stdout.write(`ratio: ${(medianOf(current, 'total') / medianOf(baseline, 'total')).toFixed(2)}\n`);
}
process.exitCode = current.some(({ failed }) => failed > 0) ? 1 : 0;
