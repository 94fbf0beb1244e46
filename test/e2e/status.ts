import { spawnSync } from 'node:child_process';
import { type Status, statusSchema } from '../../cluster/status/index.ts';
import { inventoryFile } from './site.ts';

export interface Told {
  readonly status: Status;
  /** `error: mn02: it does not answer: …` */
  readonly findings: readonly string[];
  readonly seconds: number;
}

/** playbooks/status.ts against the lab, as an operator's program would run it. @throws when it prints no status */
export function statusNow(...args: readonly string[]): Told {
  const began = performance.now();
  const inventory = args.includes('--inventory') ? [] : ['--inventory', inventoryFile];
  const words = ['--import', 'tsx', 'playbooks/status.ts', ...inventory, '--json', ...args];
  const { status: code, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
  if (!stdout.startsWith('{')) throw new Error(`status.ts, exit ${code}: ${stderr}${stdout}`);
  const status = statusSchema.parse(JSON.parse(stdout));
  if (code !== status.exitCode) throw new Error(`status.ts ended with ${code} and says ${status.exitCode}`);
  const findings = status.findings.map(({ severity, message }) => `${severity}: ${message}`);
  return { status, findings, seconds: (performance.now() - began) / 1000 };
}
