import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { getStatus } from '../../../commands/status/index.ts';
import type { Probe } from '../../../lib/index.ts';
import { KonvergeError } from '../../../lib/index.ts';
import { formatSections } from '../../../lib/script/sections.ts';
import { fiveHosts, loadFixture } from '../../support/inventory.ts';
import { probeName } from '../../support/named-probes.ts';
import { tempDir } from '../../support/resource-harness.ts';

const nodes = ['mn01', 'mn02', 'mn03', 'wn01', 'wn02'].map((name) => `Node|${name}|True||v1.29.6|{}|False\n`).join('');

/** Runs `status` on simulated hosts, where a probe without an output fails. `reads` has `HOST PROBE` for each read. */
async function run(outputs: Readonly<Record<string, string>>, isPlain = false, project?: string, entries = fiveHosts) {
  const { hosts, groups, folder } = await loadFixture({ hosts: entries });
  const inventory = isPlain ? hosts.map((host) => ({ ...host, vars: JSON.parse('{}') })) : hosts;
  const all: Readonly<Record<string, string>> = {
    'host-status': 'kubelet active\nendpoint 1\napi ok\nntp yes',
    'host-observation': formatSections({ joined: 'yes', disks: 'kubelet  95%  - /var/lib/kubelet\n' }),
    'certificate-expiry': '@@ pki/a.crt\n-----BEGIN CERTIFICATE-----\ntruncated',
    pki: '',
    'renewal-obstacles': '',
    'cluster-state': nodes,
    'api-details': '',
    'node-pressure': '',
    ...outputs,
  };
  const reads: string[] = [];
  async function read<State>(host: string, probe: Probe<State>): Promise<State> {
    const name = probeName(probe.script.text) ?? '';
    reads.push(`${host} ${name}`);
    if (all[name] === undefined) throw new KonvergeError('ProbeFailed', name);
    return probe.parse(Buffer.from(all[name]));
  }
  const context = {
    inventory,
    hosts: inventory,
    groups,
    folder: project ?? folder,
    json: true,
    read,
    check: () => expect.unreachable(),
  };
  const pending = getStatus(context, { drift: isPlain });
  const firstReads = [...reads];
  const { findings, hosts: rows } = await pending;
  return { reads, firstReads, names: rows.map(({ name }) => name), messages: findings.map(({ message }) => message) };
}

test('reads the API on a node whose etcd member has not diverged, and reads no log', async () => {
  const { hosts } = await loadFixture();
  const members = hosts
    .slice(0, 3)
    .map(({ address }, i) => `member https://${address}:2379 ${i === 0 ? 'odd' : 'good'} 1 1 1 1\n`);
  const { reads, messages } = await run({ 'etcd-comparison': `${members.join('')}verdict diverged` });
  expect(messages[0]).toMatch(/mn01 has diverged/);
  expect(reads.filter((read) => /cluster-state|log-reason|node-observation|explanation/.test(read))).toEqual([
    'mn02 cluster-state',
  ]);
});

test("quotes conditions and logs, but not the log of another party's pod", async () => {
  const pods = ['kube-proxy', 'agent'].map((name) => `Pod|${name}-x|mn02|Running|false|3||image|DaemonSet|${name}\n`);
  const { messages } = await run({
    'cluster-state': nodes.replace('wn01|True', 'wn01|Unknown') + pods.join(''),
    'node-pressure': 'Node|wn02|True|False|False',
    'node-observation': 'Node|wn01|Unknown|Kubelet stopped posting node status.',
    explanation: 'Pod|agent-x|False|mn02|Running|| CrashLoopBackOff',
    'log-reason': 'E0101 a.go:1] Unauthorized',
  });
  expect(messages.filter((message) => /^(?:Node|pod) /.test(message))).toEqual([
    'Node wn02 has DiskPressure, so its kubelet evicts pods: the disk at /var/lib/kubelet (kubelet) is 95% full',
    'Node wn01 is not Ready: Kubelet stopped posting node status. (kubelet: Unauthorized)',
    'pod kube-proxy-x on mn02 is not Ready (Running): Unauthorized',
    'pod agent-x on mn02 is not Ready (Running): CrashLoopBackOff on mn02',
  ]);
});

test.each([
  ['leaves out a host in no group that site leaves alone', '127.0.0.1 localhost\n', false],
  ['checks one that site has configured', '# BEGIN cluster (konverge)\n# END cluster (konverge)\n', true],
])('%s', async (_, hosts, isChecked) => {
  const outputs = { observation: '', 'node-endpoint': formatSections({ hosts }) };
  const { names } = await run(outputs, false, undefined, { ...fiveHosts, db1: { address: '192.168.10.5' } });
  expect(names.includes('db1')).toBe(isChecked);
});

test('reads what decides the unset vars together with the state of each host', async () => {
  expect((await run({})).firstReads).toEqual(expect.arrayContaining(['mn01 calico-state', 'mn01 host-status']));
});

test('in a project without a cluster, --drift names the command to use', async () => {
  const details = { fix: expect.stringContaining('site --check --exit-code') };
  await expect(run({}, true)).rejects.toMatchObject({ code: 'BadInput', details });
});

test('names the security fixes that the installed programs lack, unless package.json accepts that release', async () => {
  const project = await tempDir();
  const accept = ['security-fix-containerd-2.3.9', 'security-fix-runc-1.4.4'];
  writeFileSync(join(project, 'package.json'), JSON.stringify({ konverge: { accept } }));
  const output = 'containerd containerd github.com/containerd/containerd/v2 v2.3.4 1a2b\nrunc version 1.4.3';
  const notesIn = async (folder?: string) =>
    (await run({ 'host-status': output }, false, folder)).messages.filter((message) =>
      message.includes('[security-fix'),
    );
  const runc = expect.stringMatching(/^mn01, .*: runc 1\.4\.3 .*CVE-2026-151720\) \[security-fix-runc-1\.4\.5\]$/);
  expect(await notesIn()).toEqual([expect.stringContaining('containerd 2.3.4 lacks'), runc]);
  expect(await notesIn(project)).toEqual([runc]);
});
