/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [commands/change-nodes, commands/rotate-ca, lib/state, playbooks, roles/restore]
proves:
  A saved plan of each command: cluster with stubs
*/

import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { replacedFilesDir } from '../../kube/paths.ts';
import { resetHosts, run, useShape } from '../e2e/cluster.ts';
import { changed, env, playbook, ssh } from '../e2e/site.ts';
import { kubernetes } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import type { Shape } from '../lab/shape.ts';
import { moveHosts } from './in-place.ts';

// Each command saves a plan and applies it, on one cluster of two nodes.

const folder = mkdtempSync(join(tmpdir(), 'konverge-every-plan-'));
afterAll(() => rmSync(folder, { recursive: true }));

const backups = join(folder, 'backups');
const varsAt = (version: string) => ({
  versions: { ...overrides.versions, kubernetes: version },
  backup: { directory: backups },
});

/** The etcd image of that patch release has no etcdutl. */
const withEtcdutl = { kubeadm: { ...overrides.kubeadm, etcdImage: { imageTag: '3.6.5-0' } } };

const older: Shape = {
  controlPlane: ['mn01'],
  workers: ['wn01'],
  vars: { ...varsAt(kubernetes.previousPatch), ...withEtcdutl },
};
const current: Shape = { ...older, vars: varsAt(kubernetes.default) };
const moved: Shape = { ...current, moved: ['wn01'] };
const alone: Shape = { ...current, workers: [] };

/** Leaves more than 100 MiB of free space in the database. */
function fragmentEtcd(): void {
  const pki = '/etc/kubernetes/pki/etcd';
  ssh(
    'mn01',
    `set -e
e() { /proc/$(pidof etcd)/root/usr/local/bin/etcdctl --cacert=${pki}/ca.crt --cert=${pki}/healthcheck-client.crt --key=${pki}/healthcheck-client.key --command-timeout=60s "$@"; }
for n in $(seq 130); do head -c 1000000 /dev/zero | tr '\\0' x | e put /konverge/filler; done
e compact --physical $(e del /konverge/filler -w fields | sed -n 's/^"Revision" : //p')
# etcd counts the pages as free only after later transactions.
for n in 1 2 3 4 5; do e put /konverge/filler x; sleep 1; done`,
  );
}

interface Case {
  readonly command: string;
  readonly shape: Shape;
  readonly prepare?: () => unknown;
  readonly flags?: () => readonly string[];
  /** The value of `--yes`. */
  readonly consent?: string;
}

const newestBackup = (): string =>
  join(
    backups,
    readdirSync(backups)
      .filter((name) => name.includes('.tgz'))
      .toSorted()
      .at(-1) ?? '',
  );

const cases: readonly Case[] = [
  { command: 'site', shape: older },
  { command: 'upgrade', shape: current },
  { command: 'renew', shape: current, flags: () => ['--force'] },
  { command: 'rotate-key', shape: current },
  {
    command: 'patch',
    shape: current,
    flags: () => ['-e', JSON.stringify({ patch: { rebootOnce: 'plan', exclude: ['*'] } })],
  },
  { command: 'backup', shape: current },
  { command: 'restore', shape: current, flags: () => ['--from', newestBackup()], consent: 'lab' },
  { command: 'defrag', shape: current, prepare: fragmentEtcd },
  { command: 'rotate-ca', shape: current, consent: 'lab' },
  { command: 'rotate-ca', shape: current, flags: () => ['--finish', '--force'], consent: 'lab' },
  {
    command: 'adopt',
    shape: current,
    prepare: () => ssh('wn01', `mkdir -p ${replacedFilesDir}`),
    flags: () => ['--clean'],
  },
  { command: 'change-nodes', shape: moved, prepare: () => moveHosts(moved), consent: 'lab' },
  { command: 'remove', shape: { ...moved, leaving: ['wn01'] }, consent: 'wn01' },
  { command: 'reset', shape: alone, flags: () => ['--whole-cluster'], consent: 'mn01' },
];

const exempt = {
  mirror: 'it needs a bundle, so bundle-addons.lab.test.ts applies its plan',
  verify: 'it changes nothing',
};

function takesPlan(command: string): boolean {
  const args = ['--import', 'tsx', `playbooks/${command}.ts`, '--help'];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8', env: env() });
  expect([command, status]).toEqual([command, 0]);
  return stdout.includes('--plan ');
}

it('every command that takes --plan has a case', () => {
  const commands = readdirSync('playbooks').map((name) => basename(name, '.ts'));
  expect(new Set(commands.filter(takesPlan))).toEqual(
    new Set([...cases.map(({ command }) => command), ...Object.keys(exempt)]),
  );
});

beforeAll(() => resetHosts(older));

it.each(cases)('$command applies its plan', { timeout: 30 * 60_000 }, async (each) => {
  const { command, shape, prepare, flags, consent } = each;
  await prepare?.();
  const plan = join(folder, 'plan.json');
  const args = flags?.() ?? [];
  const confirmed = [...args, ...(consent === undefined ? [] : ['--yes', consent])];
  expect(changed(run(shape, command, ...args, '--check', '--out', plan))).not.toEqual([]);

  const applied = playbook(`playbooks/${command}.ts`, ...useShape(shape), ...confirmed, '--plan', plan);

  const { code, failures, stderr } = applied;
  expect.soft({ code, failures, stderr }).toEqual({ code: 0, failures: [], stderr: expect.any(String) });
  expect.soft(changed(applied)).not.toEqual([]);
  // The later cases need this command's result.
  if (code !== 0) run(shape, command, ...confirmed);
});
