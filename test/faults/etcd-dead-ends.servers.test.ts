/* evidence
needs: no lab
covers: [kube/etcd, kube/backup, roles/backup, roles/etcd-defrag, roles/restore, roles/restore-member]
proves:
  Restore, replacement of a member, backup and defragmentation of external etcd, failed after each command: hosts without a cluster
*/

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, expect, test } from 'vitest';
import { backup } from '../../roles/backup/index.ts';
import { etcdDefrag } from '../../roles/etcd-defrag/index.ts';
import { resolveBackupFile, restore } from '../../roles/restore/index.ts';
import { restoreVars } from '../../roles/restore/vars.ts';
import { restoreMember } from '../../roles/restore-member/index.ts';
import { allVoting, etcdctlFor, members as listMembers, names } from '../roles/etcd/members.ts';
import { createCluster } from '../roles/restore/etcd-cluster.ts';
import { tempDir } from '../support/resource-harness.ts';
import { type Command, createCommandFaults } from './command-faults.ts';

const key = '/registry/configmaps/kube-system/kubeadm-config';
const manifest = '/etc/kubernetes/manifests/kube-apiserver.yaml';
const faults = createCommandFaults();
const newId = () => new Date().toISOString().replaceAll(/[:.]/g, '');

/** etcd is real. systemd and kubectl are stubs, and nothing reads the manifest. */
async function setUp(size: number) {
  const hosts = names.slice(0, size);
  const { cluster, externalEtcd } = await createCluster(hosts, faults.wrap);
  const on = (name: string, script: string) =>
    cluster.host(name).sh(`set -e; e() { ${etcdctlFor(cluster, name)} "$@"; }\n${script}`);
  const members = cluster.inventory.map(({ name, address }) => ({ name, address }));
  const common = () => ({ cluster: 'lab', members, external: true, id: newId() });
  const directory = await tempDir();
  await on('mn01', `e put ${key} saved-value; touch ${manifest}`);
  return {
    cluster,
    hosts,
    on,
    externalEtcd,
    replace: () => cluster.run(restoreMember(common()), 'mn01'),
    async backUp(this: void) {
      const { notes } = await cluster.run(backup({ directory, cluster: 'lab', versions: {}, externalEtcd }), 'mn01');
      return /^saved (\S+)/m.exec(notes.join('\n'))?.[1] ?? assert.fail('no backup');
    },
    async restoreFrom(this: void, file: string) {
      const vars = { ...common(), ...resolveBackupFile(file) };
      // The step dns needs a scheduler.
      for (const step of restoreVars.shape.step.options.filter((name) => name !== 'dns')) {
        const targets = ['serve', 'refresh', 'secrets'].includes(step) ? ['mn01'] : hosts;
        const results = await Promise.allSettled(targets.map((name) => cluster.run(restore({ ...vars, step }), name)));
        for (const result of results) if (result.status === 'rejected') throw result.reason;
      }
    },
    async defragment(this: void) {
      for (const name of hosts) await cluster.run(etcdDefrag({ etcd: { external: externalEtcd } }), name);
    },
    async expectData(this: void) {
      for (const name of hosts) expect(await on(name, `e get ${key} --print-value-only`)).toBe('saved-value');
      await on('mn01', `e put writable yes; ls ${manifest}`);
    },
  };
}

type Hosts = Awaited<ReturnType<typeof setUp>>;

interface Operation {
  /** Creates the state in which the operation is needed. */
  prepare?(): Promise<unknown>;
  run(): Promise<unknown>;
  /** What the operator does after a failure. Default: `run`. */
  recover?(): Promise<unknown>;
  verify(): Promise<unknown>;
  /** Default: all commands. */
  selects?(command: Command): boolean;
}

/** Removes the previous data and the empty folders that a finished run leaves, so that the next runs the same commands. */
const tidy = `rm -rf /var/lib/etcd/member.before-*
rmdir /etc/kubernetes/konverge/parked /etc/kubernetes/konverge 2>/dev/null || :`;
const dropPreviousData = ({ hosts, on }: Hosts) => Promise.all(hosts.map((name) => on(name, tidy)));

async function restoring(all: Hosts, isTruncated = false): Promise<Operation> {
  const { hosts, on, backUp, restoreFrom, expectData } = all;
  const file = await backUp();
  const truncated = join(await tempDir(), 'truncated.tgz');
  writeFileSync(truncated, readFileSync(file).subarray(0, -300));
  return {
    // All members run the commands of a single one. What is new with several is that one falls behind the others.
    selects: ({ host, isLast }) => hosts.length === 1 || (host === 'mn01' && isLast),
    prepare: () => dropPreviousData(all).then(() => on('mn01', `e put ${key} later-value`)),
    run: () => restoreFrom(isTruncated ? truncated : file),
    recover: () => restoreFrom(file),
    async verify() {
      await expectData();
      for (const name of hosts) await on(name, 'grep -q later-value /var/lib/etcd/member.before-*/snap/db');
    },
  };
}

async function replacing(all: Hosts): Promise<Operation> {
  const { cluster, on, replace, expectData } = all;
  return {
    prepare: () =>
      dropPreviousData(all).then(() =>
        on('mn01', 'systemctl stop etcd.service; echo damaged >/var/lib/etcd/member/snap/db; systemctl-fake start'),
      ),
    run: replace,
    async verify() {
      await expectData();
      expect(await listMembers(cluster, 'mn02')).toEqual(allVoting);
      await on('mn01', 'grep -q damaged /var/lib/etcd/member.before-*/snap/db');
    },
  };
}

async function backingUp({ backUp }: Hosts, value = 'saved-value'): Promise<Operation> {
  let file = '';
  const script = `tar -xzf "$1" snapshot.db pki/ca.crt && etcdctl snapshot restore snapshot.db --data-dir data 2>&1 && cat data/member/snap/db`;
  return {
    run: async () => {
      file = await backUp();
    },
    verify: async () =>
      expect(execFileSync('sh', ['-c', script, 'sh', file], { cwd: await tempDir() }).includes(value)).toBe(true),
  };
}

/** The newest data is on another host than the keys, and its member runs without a quorum. */
async function backingUpSurvivor(all: Hosts): Promise<Operation> {
  const { cluster, on } = all;
  await on('mn01', "systemctl stop etcd.service; rm -r /var/lib/etcd/member; echo 'exit 1' >/usr/local/bin/kubectl");
  await on('mn02', 'e put last newest-value');
  await cluster.host('mn03').kill();
  cluster.cut('mn03');
  return backingUp(all, 'newest-value');
}

async function clearingAlarm({ on, externalEtcd, defragment, expectData }: Hosts): Promise<Operation> {
  const login = '--cacert /etc/etcd/pki/ca.crt --cert /etc/etcd/pki/member.crt --key /etc/etcd/pki/member.key';
  const alarm = JSON.stringify({ action: 'ACTIVATE', alarm: 'NOSPACE', memberID: '1' });
  const raise = `curl -fsS --noproxy '*' ${login} -d '${alarm}' ${externalEtcd.endpoints[0]}/v3/maintenance/alarm`;
  return { prepare: () => on('mn01', `${raise}; ! e put a b`), run: defragment, verify: expectData };
}

async function reclaiming({ hosts, on, defragment, expectData }: Hosts): Promise<Operation> {
  const fill = `for n in $(seq 72); do head -c 1500000 /dev/zero | e put large; done
e compact --physical "$(e put large small -w fields | sed -n 's/^"Revision" : //p')"
for n in 1 2 3; do e put large $n; sleep 0.2; done`;
  return {
    selects: ({ host }) => host === 'mn01',
    async prepare() {
      await on('mn01', fill);
      // The leader runs one command more. Only the current leader accepts this request.
      await on('mn02', 'e move-leader "$(e member list | grep mn01 | cut -d, -f1)" || :');
    },
    run: defragment,
    async verify() {
      await expectData();
      for (const name of hosts)
        expect(Number(await on(name, 'stat -c %s /var/lib/etcd/member/snap/db'))).toBeLessThan(50e6);
    },
  };
}

/** Markers, and temporary copies of the cluster's data and keys. */
const listLeftovers = `ls -d /etc/kubernetes/konverge/*.unfinished /etc/etcd/initial.env /var/lib/etcd/restore-* \\
  /var/lib/konverge/restore /var/lib/konverge/backup /var/lib/konverge/survivor 2>/dev/null || :`;

test.for<[string, number, (hosts: Hosts) => Promise<Operation>]>([
  ['defrag under NOSPACE', 1, clearingAlarm],
  ['defrag of free space', 2, reclaiming],
  ['backup of a running cluster', 1, backingUp],
  ['backup of a survivor', 3, backingUpSurvivor],
  ['restore of a truncated backup', 1, (hosts) => restoring(hosts, true)],
  ['restore of one member', 1, restoring],
  ['restore of three members', 3, restoring],
  ['restore --member', 3, replacing],
])('%s has a way on after a failure after each command', { timeout: 60 * 60_000 }, async ([title, size, create]) => {
  let all = await setUp(size);
  let operation = await create(all);
  const recover = () => operation.recover?.() ?? operation.run();
  const deadEnds: string[] = [];
  const leftovers: string[] = [];

  async function finish(after: string, hasFailed: boolean) {
    try {
      if (hasFailed) await recover();
      await operation.verify();
      const paths = (await Promise.all(all.hosts.map((name) => all.on(name, listLeftovers)))).filter(Boolean);
      if (paths.length > 0) leftovers.push(`${after}: ${paths.join(' ')}`);
      process.stdout.write(`${title}: continued after ${after}\n`);
    } catch (error) {
      deadEnds.push(`${after}: ${String(error)}`);
      process.stdout.write(`${title}: dead end after ${deadEnds.at(-1)}\n`);
      // After a dead end, some members are not running.
      await Promise.allSettled(all.hosts.map((name) => all.cluster.host(name).kill()));
      all = await setUp(size);
      operation = await create(all);
    }
  }

  await operation.prepare?.();
  const first = await faults.record(() => operation.run());
  const refusal = expect.stringContaining('verify and stage');
  expect(first.error).toEqual(title.includes('truncated') ? refusal : undefined);
  await finish('no injected failure', first.error !== undefined);
  const commands = first.commands.filter((command) => operation.selects?.(command) ?? true);
  expect(commands).not.toEqual([]);
  for (const [index, command] of commands.entries()) {
    await operation.prepare?.();
    const { error } = await faults.record(() => operation.run(), command);
    expect.soft(String(error), command.text).toContain('injected failure');
    await finish(`${index + 1}/${commands.length} on ${command.host}, ${command.text.slice(0, 70)}`, true);
  }
  process.stdout.write(`${title}: ${commands.length} commands, ${deadEnds.length} dead ends\n`);
  expect({ deadEnds, leftovers }).toEqual({ deadEnds: [], leftovers: [] });
});
