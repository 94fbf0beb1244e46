/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [lib/local, lib/resources/files]
proves:
  File resources: hosts without a cluster
*/

import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { changed, env, playbook, playbookArgs, ssh } from '../e2e/site.ts';
import { makeTree } from '../support/file-trees.ts';
import { plainInventory, testHosts } from './plain-hosts.ts';

// The file resources through a playbook on two lab hosts. Set KONVERGE_LAB_SYSTEMS=mn03=el9 for both OS families.

const hosts = testHosts('mn02', 'mn03');
const [first] = hosts;
const file = 'test/faults/file-resources/playbook.ts';
const root = '/srv/file-resources';
const work = mkdtempSync(join(tmpdir(), 'konverge-test-'));
const clean = `rm -rf ${root} /var/lib/konverge/unarchive`;

const prepare = `${clean}; mkdir -p ${root}/data/sub ${root}/home/assets/old ${root}/vault; cd ${root}
touch data/sub/f home/assets/old/f home/assets/keep.log
printf 'Match User ada\\nX11Forwarding yes\\n' >sshd_config`;

const describeFiles = `cd ${root}; find . -printf '%p %y %m %u %l\\n' -type f -exec sha256sum {} + | sort`;

function run(...args: readonly string[]): readonly string[] {
  const result = playbook(file, ...plainInventory(hosts), ...args);
  expect(result).toMatchObject({ failures: [], code: 0 });
  return changed(result);
}

beforeAll(() => {
  vi.stubEnv('FILE_RESOURCES_DIR', work);
  makeTree(`${work}/assets`, { 'js/app.js': 'app', 'run.sh': '#!/bin/sh', latest: '-> js' });
  writeFileSync(`${work}/assets/video`, randomBytes(20_000_000));
  makeTree(`${work}/app-1`, { 'bin/app': '#!/bin/sh', 'bin/alias': '-> app' });
  execFileSync('tar', ['-czf', 'app.tar.gz', 'app-1'], { cwd: work });
  for (const host of hosts) ssh(host, prepare);
});

afterAll(() => {
  for (const host of hosts) ssh(host, clean);
  rmSync(work, { recursive: true });
});

let converged = '';

test('--check lists what the run does, and a second run changes nothing', () => {
  const before = ssh(first, describeFiles);
  const predicted = run('--check', '--diff');
  expect([ssh(first, describeFiles), existsSync(`${work}/fetched`)]).toEqual([before, false]);
  expect(predicted.filter((change) => !change.includes(' pkg '))).toHaveLength(11 * hosts.length);
  expect(run()).toEqual(predicted);
  expect(run()).toEqual([]);
  converged = ssh(first, describeFiles);
  for (const host of hosts) expect(ssh(host, describeFiles)).toBe(converged);
  expect(converged).toContain('./home/assets/keep.log');
  expect(converged).not.toContain('./home/assets/old');
  for (const host of hosts)
    expect(readFileSync(`${work}/fetched/${host}/etc/os-release`, 'utf8').trim()).toBe(
      ssh(host, 'cat /etc/os-release'),
    );
});

test('a run that is killed while it copies a tree can be repeated', async () => {
  for (const host of hosts) ssh(host, prepare);
  const child = spawn(process.execPath, playbookArgs(file, plainInventory(hosts)), { env: env(), stdio: 'ignore' });
  const closed = once(child, 'close');
  ssh(first, `timeout 120 sh -c 'until [ -d ${root}/home/assets/.konverge.staging ]; do sleep 0.02; done'`);
  child.kill('SIGKILL');
  expect(await closed).toEqual([null, 'SIGKILL']);
  await pause(1000);
  expect(run()).toContain(`${first} files tree ${root}/home/assets`);
  for (const host of hosts) expect(ssh(host, describeFiles)).toBe(converged);
});

test("a user's link stops the run", () => {
  const swap = `cd ${root}/home; mv .config .old; setpriv --reuid=nobody ln -s ../vault .config`;
  for (const host of hosts) ssh(host, swap);
  expect(playbook(file, ...plainInventory(hosts)).failures.map(({ error }) => error.code)).toEqual(
    hosts.map(() => 'Refused'),
  );
  for (const host of hosts) expect(ssh(host, `ls -A ${root}/vault`)).toBe('');
});
