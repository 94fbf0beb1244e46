// What the tests share in which an earlier release of konverge makes a project and its bundle.

import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import { addVars } from '../e2e/adoption.ts';
import { konvergeArgs, project } from '../e2e/project.ts';
import { ssh } from '../e2e/site.ts';
import { bundle, hosts, mirror } from '../lab/layout.ts';
import { pack } from '../lab/quick-start.ts';
import { publishedMirror } from '../lab/variants/upstream.ts';
import { setUpstreamReachable, trustLabRegistry } from './air-gap.ts';

export const home = dirname(project);
export const bundleFolder = join(home, 'bundle');

export function packRelease(release: string): string {
  const checkout = join(home, release);
  mkdirSync(checkout, { recursive: true });
  execFileSync('sh', ['-c', 'git archive "$1" | tar -x -C "$2"', 'sh', release, checkout]);
  symlinkSync(resolve('node_modules'), join(checkout, 'node_modules'));
  return pack(checkout, checkout);
}

export const packCheckout = (): string => process.env['KONVERGE_LAB_SOURCE'] ?? pack(home);

/** It does not block, so `releases` can be a server of the test's own process. */
export async function writeBundle(releases = publishedMirror.releases): Promise<void> {
  trustLabRegistry(home);
  const vars = JSON.stringify({ mirror: { ...publishedMirror, releases } });
  const args = konvergeArgs('bundle', bundleFolder, '--for', 'debian12/amd64', '-e', vars);
  await promisify(execFile)(process.execPath, args, { cwd: project, env: { ...process.env, HOME: home } });
}

/** Blocks the hosts' access to upstream, and sets the project's `mirror` to the bundle. */
export async function useOnlyBundle(): Promise<void> {
  await setUpstreamReachable(false);
  expect(() => ssh(bundle.host, `timeout 3 bash -c ': </dev/tcp/mirror/${mirror.port}'`)).toThrow('exit 1');
  addVars({ mirror: `http://${hosts[bundle.host].address}:${bundle.port}` });
}
