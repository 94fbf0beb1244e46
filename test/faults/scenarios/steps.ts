import { rmSync, statSync } from 'node:fs';
import { expect } from 'vitest';
import { changed, ssh } from '../../e2e/site.ts';
import { hostsOf } from '../../lab/shape.ts';
import { destroyEtcdData } from '../destroy-etcd.ts';
import type { Cluster } from './cluster.ts';
import type { Step } from './scenario.ts';

/** The steps that several scenarios have. All of them call their cluster `kubernetes`. */

export const confirmed = ['--yes', 'kubernetes'];

/** Returns the serial number of the certificate that each API server and etcd member presents. */
const readSerials = ({ shape }: Cluster): readonly string[] =>
  shape.controlPlane.flatMap((host) =>
    [6443, 2379].map((port) =>
      ssh(host, `openssl s_client -connect 127.0.0.1:${port} </dev/null 2>/dev/null | openssl x509 -noout -serial`),
    ),
  );

export async function expectNewCertificates(cluster: Cluster, operation: () => Promise<unknown>): Promise<void> {
  const before = readSerials(cluster);
  await operation();
  expect(
    readSerials(cluster).filter((serial) => before.includes(serial)),
    'old certificates',
  ).toEqual([]);
}

export const renew: Step = {
  title: 'renew replaces the certificates that the API servers and etcd present',
  run: (cluster) => expectNewCertificates(cluster, () => cluster.runWithKill('renew', '--force')),
};

/** Expects that `site` refuses the new version, and that `upgrade` installs it and renews the certificates. */
export async function upgrade(cluster: Cluster, ...args: readonly string[]): Promise<void> {
  const refused = cluster.attempt('site', ...args);
  expect([refused.code, changed(refused)]).toEqual([2, []]);
  expect(JSON.stringify(refused.failures)).toContain('npx konverge upgrade');
  await expectNewCertificates(cluster, () => cluster.runWithKill('upgrade', ...args));
}

/** Expects that the backup has the ConfigMap `before`, and that restoring it loses `after`. */
export async function restoreFrom(cluster: Cluster, file: string): Promise<void> {
  cluster.kubectl('create configmap after');
  cluster.kubectl('delete secret test');
  await destroyEtcdData(cluster.shape.controlPlane);
  await cluster.runWithKill('restore', '--from', file, ...confirmed);
  expect(cluster.kubectl('get configmap before after --ignore-not-found -o name')).toBe('configmap/before');
  // The restore raises the revision, so that every watcher lists again.
  const revision = cluster.kubectl('annotate configmap before restored=yes -o jsonpath={.metadata.resourceVersion}');
  expect(Number(revision)).toBeGreaterThan(1e9);
  rmSync(file);
}

export const restore: Step = {
  title: 'restore brings back a backup after every etcd member has lost its data',
  isOutage: true,
  async run(cluster) {
    const startedAt = Date.now();
    cluster.kubectl('create configmap before');
    cluster.run('backup');
    const { at = '', file = '' } = cluster.status().backup ?? {};
    expect(Date.parse(at)).toBeGreaterThan(startedAt);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    await restoreFrom(cluster, file);
  },
};

export const reset: Step = {
  title: 'reset removes Kubernetes, and keeps only the data that restore has set aside',
  isOutage: true,
  isUnfinished: true,
  async run(cluster) {
    const hosts = hostsOf(cluster.shape);
    // The reset of a single host is confirmed with the name of that host.
    const args = ['--whole-cluster', ...(hosts.length === 1 ? ['--yes', ...hosts] : confirmed)];
    await cluster.runWithKill('reset', ...args);
    const listLeftovers = `ss -Hltn sport = :6443; pgrep -l 'kube|etcd'
ls -d /etc/kubernetes/*.conf /var/lib/etcd/* 2>/dev/null | grep -v /member.before-
{ iptables-save; ip6tables-save; ip route; ip -6 route; } | grep -E 'KUBE-|10\\.244\\.|fd00:10:'; :`;
    for (const host of hosts) expect(ssh(host, listLeftovers), `leftovers on ${host}`).toBe('');
    expect(changed(cluster.run('reset', ...args))).toEqual([]);
  },
};
