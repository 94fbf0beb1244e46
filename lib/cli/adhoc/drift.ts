import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join, parse } from 'node:path';
import { createInterface } from 'node:readline';
import { z } from 'zod';
import { packageRoot } from '../program.ts';

/** What `--check` of a playbook has found. */
export interface Drift {
  /** resources that it would change */
  readonly changes: number;
  /** hosts on which it would */
  readonly hosts: readonly string[];
  /** hosts that it could not look at to the end */
  readonly failed: readonly string[];
}

const event = z.object({
  type: z.string(),
  host: z.string().optional(),
  on: z.string().optional(),
  status: z.string().optional(),
});

/** Node's arguments for the playbook beside `program`, or else for the one that `konverge NAME` would run. */
function startOf(program: string, playbook: string): readonly string[] {
  const beside = join(dirname(program), playbook);
  return existsSync(beside)
    ? [...process.execArgv, beside]
    : [join(packageRoot, 'dist/program.js'), parse(playbook).name];
}

/** Runs `--check` of the playbook in a child process. */
export async function measureDrift(program: string, playbook: string, args: readonly string[]): Promise<Drift> {
  const words = [...startOf(program, playbook), '--check', '--json', ...args];
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'ignore'] });
  const ended = new Promise<number | null>((done) => child.on('close', done));
  const hosts: string[] = [];
  const failed = new Set<string>();
  for await (const line of createInterface({ input: child.stdout })) {
    if (!line.startsWith('{')) continue;
    const { type, host = '', on = host, status } = event.parse(JSON.parse(line));
    if (type === 'resource' && status === 'would-change') hosts.push(on);
    if (type === 'host-failed') failed.add(host);
  }
  const code = await ended;
  if (code !== 0 && failed.size === 0) failed.add(playbook);
  return { changes: hosts.length, hosts: [...new Set(hosts)], failed: [...failed] };
}
