import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';

/** With LAB_SHAPE, the benchmark runs on that cluster as it is, without additional hosts or delay. */
const inventory = process.env['LAB_SHAPE'] === undefined ? 'test/bench/fleet/hosts.ts' : 'test/lab/variants/shape.ts';

/** The SSH port of unresponsive hosts. */
export const silentPort = 31_999;

export interface Scenario {
  readonly hosts: number;
  readonly shift: number;
  /** The number of unresponsive hosts. */
  readonly dead: number;
  /** Additional arguments for site.ts. */
  readonly flags: readonly string[];
}

export interface Measurement {
  /** Wall time in seconds. */
  readonly wall: number;
  /** CPU time in milliseconds, excluding child processes. */
  readonly cpu: number;
  /** Peak RSS in megabytes. */
  readonly memory: number;
  /** CPU time of the longest event loop iteration, in milliseconds. */
  readonly held: number;
  /** The highest number of round trips to one host. */
  readonly trips: number;
  readonly changed: number;
}

const usage = z.object({ cpu: z.number(), memory: z.number(), held: z.number() });
const runEnd = z.object({
  recap: z.array(z.object({ trips: z.number(), changed: z.number(), unreachable: z.boolean() })),
});

/** Runs site.ts once in the checkout at `folder`. @throws Error if it fails */
export async function measure(folder: string, { hosts, shift, dead, flags }: Scenario): Promise<Measurement> {
  const tempDir = mkdtempSync(join(tmpdir(), 'konverge-bench-'));
  const usageFile = join(tempDir, 'usage.json');
  const preload = ['--import', 'tsx', '--import', join(import.meta.dirname, 'usage.ts')];
  const startedAt = performance.now();
  const program = spawn(
    process.execPath,
    [...preload, 'playbooks/site.ts', '--inventory', inventory, '--json', ...flags],
    {
      cwd: folder,
      env: {
        ...process.env,
        FLEET_HOSTS: `${hosts}`,
        FLEET_SHIFT: `${shift}`,
        FLEET_DEAD: `${dead}`,
        FLEET_SILENT: `${silentPort}`,
        FLEET_USAGE_FILE: usageFile,
      },
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  );
  let last = '';
  program.stdout.setEncoding('utf8').on('data', (text: string) => {
    last = (last + text).split('\n').slice(-2).join('\n');
  });
  const code = await new Promise((resolve) => program.on('close', resolve));
  const wall = (performance.now() - startedAt) / 1000;
  if (last.trim() === '')
    throw new Error(`site.ts in ${folder} exited with ${String(code)} before the run started: see above`);
  const { recap } = runEnd.parse(JSON.parse(last.trim()));
  const unreachableCount = recap.filter(({ unreachable }) => unreachable).length;
  if (unreachableCount !== dead || (code !== 0 && dead === 0)) {
    throw new Error(
      `site.ts exited with ${String(code)}, ${unreachableCount} hosts unreachable: ${last.slice(0, 2000)}`,
    );
  }
  const used = usage.parse(JSON.parse(readFileSync(usageFile, 'utf8')));
  rmSync(tempDir, { recursive: true });
  return {
    ...used,
    wall,
    trips: Math.max(...recap.map(({ trips }) => trips)),
    changed: recap.reduce((sum, { changed }) => sum + changed, 0),
  };
}
