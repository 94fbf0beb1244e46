import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { installIn } from '../../support/install-package.ts';

const toLines = (text: string): readonly string[] => [...new Set(text.split('\n').filter((line) => line !== ''))];

/** Runs plan.mjs in the empty `folder`, on the starter of `release`. `konverge` is a built checkout; default: this one. */
export function observePlan(folder: string, release: string, konverge?: string): readonly string[] {
  for (const path of ['hosts.ts', 'group_vars'])
    cpSync(join(release, 'starter/cluster', path), join(folder, path), { recursive: true });
  cpSync(join(import.meta.dirname, 'plan.mjs'), join(folder, 'plan.mjs'));
  installIn(folder, konverge);
  const args = ['--import', 'tsx', 'plan.mjs'];
  return toLines(execFileSync(process.execPath, args, { cwd: folder, encoding: 'utf8' }));
}

/** Fields whose values differ between runs, or are messages. Only their types are compared. */
const variable = /\.(?:at|ms|trips|message|ran|cause|path)$/;

/** Lists every field of a JSON value as `PATH = VALUE`. */
function listFields(value: unknown, path: string): readonly string[] {
  if (typeof value !== 'object' || value === null)
    return [`${path} = ${variable.test(path) ? typeof value : JSON.stringify(value)}`];
  return Object.entries(value).flatMap(([key, child]) => listFields(child, `${path}.${key}`));
}

const event = z.looseObject({ type: z.string(), kind: z.string().optional(), status: z.string().optional() });

/** Runs events.mjs on a local host in the empty `folder`, and lists the fields of its events. */
export function observeEvents(folder: string, konverge?: string): readonly string[] {
  cpSync(join(import.meta.dirname, 'events.mjs'), join(folder, 'events.mjs'));
  cpSync(join(import.meta.dirname, '../formats/project/hosts.ts'), join(folder, 'hosts.ts'));
  mkdirSync(join(folder, 'group_vars'));
  writeFileSync(join(folder, 'group_vars/all.yaml'), '{}\n');
  installIn(folder, konverge);
  // A private /run, so that the lock of the local host is not shared with other tests.
  const isolated = ['-m', 'sh', '-c', 'mount -t tmpfs none /run && exec "$@"', 'sh'];
  const program = ['env', 'KONVERGE_TYPE_CHECK=0', process.execPath, '--import', 'tsx', 'events.mjs', '--json'];
  const { stdout, stderr } = spawnSync('unshare', [...isolated, ...program], { cwd: folder, encoding: 'utf8' });
  if (!stdout.includes('exit 7')) throw new Error(`events.mjs did not reach its last command: ${stdout}${stderr}`);
  const fields = toLines(stdout.replaceAll(folder, '')).flatMap((line) => {
    const { type, kind, status, ...rest } = event.parse(JSON.parse(line));
    return listFields(rest, ['event', type, kind, status].filter(Boolean).join(' '));
  });
  return [...new Set(fields)];
}
