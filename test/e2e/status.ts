import { spawnSync } from 'node:child_process';
import { type Status, statusSchema } from '../../cluster/core/status.ts';
import { inventoryFile } from './site.ts';

export interface StatusRun {
  readonly status: Status;
  /** Each finding as `SEVERITY: MESSAGE`. */
  readonly findings: readonly string[];
  readonly seconds: number;
}

/** Runs `status.ts --json` against the lab. @throws Error if it prints no status */
export function runStatus(...args: readonly string[]): StatusRun {
  const startedAt = performance.now();
  const inventory = args.includes('--inventory') ? [] : ['--inventory', inventoryFile];
  const argv = ['--import', 'tsx', 'playbooks/status.ts', ...inventory, '--json', ...args];
  const { status: code, stdout, stderr } = spawnSync(process.execPath, argv, { encoding: 'utf8' });
  if (!stdout.startsWith('{')) throw new Error(`status.ts, exit ${code}: ${stderr}${stdout}`);
  const status = statusSchema.parse(JSON.parse(stdout));
  if (code !== status.exitCode) throw new Error(`status.ts exited with ${code} but reported ${status.exitCode}`);
  const findings = status.findings.map(({ severity, message }) => `${severity}: ${message}`);
  return { status, findings, seconds: (performance.now() - startedAt) / 1000 };
}
