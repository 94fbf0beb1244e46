import { expect, test } from 'vitest';
import type { ProbedHost } from '../../../commands/status/snapshot.ts';
import { createCluster, type PkiFiles, readPki, serviceAccountFiles } from '../../support/pki-files.ts';
import { stubCommands } from '../../support/stub-commands.ts';
import { controlPlanes, inDays, type SnapshotOverrides, statusWith } from './snapshot.ts';

const issueNode = createCluster();
const trees = ['192.168.10.11', '192.168.10.22', '192.168.10.33'].map(issueNode);
const clonedPeer = { 'etcd/peer.crt': trees[0]?.['etcd/peer.crt'], 'etcd/peer.key': trees[0]?.['etcd/peer.key'] };

interface Damage extends Partial<ProbedHost> {
  readonly files?: PkiFiles;
  readonly hasOpenssl?: false;
}

async function statusOf(damages: Readonly<Record<string, Damage>>, overrides: SnapshotOverrides = {}) {
  const entries = controlPlanes.map(async (name, i) => {
    const { files, hasOpenssl = true, ...state } = damages[name] ?? {};
    const environment = hasOpenssl ? undefined : { path: [await stubCommands({ openssl: 'exit 127' })] };
    return [name, { ...state, pki: (await readPki({ ...trees[i], ...files }, 'stacked', environment)).pki }];
  });
  const { exitCode, findings } = await statusWith({
    ...overrides,
    hosts: Object.fromEntries(await Promise.all(entries)),
  });
  return { exitCode, findings, causes: findings.filter(({ causedBy }) => causedBy === undefined).map(({ id }) => id) };
}

const fault = (program: 'etcd' | 'containerd', state: 'unhealthy' | 'stopped') =>
  ({ program, state, reason: 'bad certificate', isPod: program === 'etcd', willFailAgain: false }) as const;

test('a healthy cluster has no finding, and one with another service account key has an error', async () => {
  expect(await statusOf({})).toMatchObject({ exitCode: 0, findings: [] });
  expect(await statusOf({ mn02: { files: serviceAccountFiles() } })).toMatchObject({
    exitCode: 2,
    findings: [{ id: 'pki-sa/mn02', area: 'certificate', command: expect.stringContaining('sa.pub sa.key') }],
  });
});

test("the expiry of another cluster's CA gets no advice", async () => {
  const certificates = [{ path: 'pki/front-proxy-ca.crt', until: inDays(29) }];
  const listFixes = async (files: PkiFiles) =>
    (await statusOf({ mn02: { files, certificates } })).findings.map(({ mend }) => mend);
  expect(await listFixes({})).toEqual(['npx konverge rotate-ca']);
  expect(await listFixes({ 'front-proxy-ca.crt': trees[0]?.['ca.crt'] })).toEqual([
    expect.stringMatching(/^copy from/),
  ]);
});

test('the certificate explains a member that is down, but not a stopped runtime', async () => {
  const causesWith = async (faults: ProbedHost['faults']) =>
    (await statusOf({ mn02: { files: clonedPeer, faults } })).causes;
  expect(await causesWith([fault('etcd', 'unhealthy')])).toEqual(['pki-etcd-peer/mn02']);
  expect(await causesWith([fault('containerd', 'stopped')])).toEqual(['pki-etcd-peer/mn02', 'containerd/mn02']);
});

test('the only member of etcd needs no address in its peer certificate', async () => {
  const files = { 'etcd/peer.crt': trees[1]?.['etcd/peer.crt'], 'etcd/peer.key': trees[1]?.['etcd/peer.key'] };
  expect((await statusOf({ mn01: { files } })).causes).toContain('pki-etcd-peer/mn01');
  expect((await statusOf({ mn01: { files } }, { etcdHosts: ['mn01'] })).causes).not.toContain('pki-etcd-peer/mn01');
});

test('a quorum that new certificates bring back needs no recovery', async () => {
  const leaderless = { faults: [fault('etcd', 'unhealthy')], api: { ready: false, version: undefined } };
  const cloned = { ...leaderless, files: clonedPeer };
  const { causes } = await statusOf(
    { mn01: leaderless, mn02: cloned, mn03: cloned },
    { cluster: undefined, etcd: undefined },
  );
  expect(causes).not.toContain('etcd-quorum');
  expect(causes).toEqual(expect.arrayContaining(['pki-etcd-peer/mn02', 'pki-etcd-peer/mn03']));
});

test('without openssl, a note says that the keys were not compared, and the certificates still are', async () => {
  expect(await statusOf({ mn02: { hasOpenssl: false } })).toMatchObject({
    exitCode: 0,
    findings: [{ severity: 'note', message: expect.stringContaining('private keys on mn02 were not compared') }],
  });
  const { causes } = await statusOf({
    mn02: { hasOpenssl: false, files: { ...serviceAccountFiles(), ...clonedPeer } },
  });
  expect(causes).toEqual(['pki-sa/mn02', 'pki-etcd-peer/mn02', undefined]);
});
