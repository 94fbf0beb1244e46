import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';

/** Where the hosts are that do not answer. */
export const silentPort = 31_999;

export interface Way {
  readonly hosts: number;
  readonly shift: number;
  /** how many of them do not answer */
  readonly dead: number;
  /** what site.ts is told besides */
  readonly flags: readonly string[];
}

export interface Figures {
  /** seconds, from the start of the program to its end */
  readonly wall: number;
  /** milliseconds of processor time of the program itself */
  readonly cpu: number;
  /** megabytes at most */
  readonly memory: number;
  /** milliseconds of processor time of the longest turn of its event loop */
  readonly held: number;
  /** round trips of the host with the most */
  readonly trips: number;
  readonly changed: number;
}

const usage = z.object({ cpu: z.number(), memory: z.number(), held: z.number() });
const ending = z.object({
  recap: z.array(z.object({ trips: z.number(), changed: z.number(), unreachable: z.boolean() })),
});

/** site.ts of the clone in `folder`, once. @throws when it fails */
export async function measure(folder: string, { hosts, shift, dead, flags }: Way): Promise<Figures> {
  const own = mkdtempSync(join(tmpdir(), 'konverge-bench-'));
  const usageFile = join(own, 'usage.json');
  const preload = ['--import', 'tsx', '--import', join(import.meta.dirname, 'usage.ts')];
  const began = performance.now();
  const program = spawn(
    process.execPath,
    [...preload, 'playbooks/site.ts', '--inventory', 'test/bench/fleet/hosts.ts', '--json', ...flags],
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
  const wall = (performance.now() - began) / 1000;
  if (last.trim() === '')
    throw new Error(`site.ts in ${folder} ended with ${String(code)} before its run began: see above`);
  const { recap } = ending.parse(JSON.parse(last.trim()));
  const lost = recap.filter(({ unreachable }) => unreachable).length;
  if (lost !== dead || (code !== 0 && dead === 0)) {
    throw new Error(`site.ts ended with ${String(code)}, ${lost} hosts unreachable: ${last.slice(0, 2000)}`);
  }
  const used = usage.parse(JSON.parse(readFileSync(usageFile, 'utf8')));
  rmSync(own, { recursive: true });
  return {
    ...used,
    wall,
    trips: Math.max(...recap.map(({ trips }) => trips)),
    changed: recap.reduce((sum, { changed }) => sum + changed, 0),
  };
}
