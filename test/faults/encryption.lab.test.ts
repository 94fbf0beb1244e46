/* evidence
needs: production cluster
covers:
  [cluster/features/security, kube/control-plane, kube/encryption, playbooks/rotate-key.ts, roles/control-plane-config,
   roles/restore, roles/secrets-encryption]
proves:
  Encryption of Secrets, and key rotation: cluster with stubs
*/

import { rmSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { encryptionFile } from '../../kube/encryption/config.ts';
import { expectConverged, kubectlIn, run, statusOf, useShape } from '../e2e/cluster.ts';
import { playbook, ssh } from '../e2e/site.ts';
import type { Shape } from '../lab/shape.ts';
import { killAtEachChange } from './kill-playbook.ts';
import { applyVars, firstNode, keepVars, productionCluster, productionShape } from './production-cluster.ts';

/** Encrypts a running cluster and rotates its key, killed at each change, while clients read and write Secrets. */

const count = 250;
const withEncryption = (encryption: boolean | undefined) => ({ security: { encryption } });
let shape: Shape;
let name = '';
let backup = '';
let wasPlain = false;
let kills = 0;

const etcdGet = `pki=/etc/kubernetes/pki/etcd
/proc/$(pidof -s etcd)/root/usr/local/bin/etcdctl --cacert $pki/ca.crt --cert $pki/peer.crt --key $pki/peer.key \\
  --endpoints https://127.0.0.1:2379 get --prefix /registry/secrets/ -w json`;

/** Reads etcd, and returns the names of the keys in use. A value that is not encrypted counts as `plain`. */
function keysInEtcd(): readonly string[] {
  const values = [...ssh(firstNode, etcdGet).matchAll(/"value":"([^"]*)"/g)].map(([, value = '']) => atob(value));
  expect(values.length).toBeGreaterThanOrEqual(count);
  return [...new Set(values.map((value) => /^k8s:enc:secretbox:v1:([^:]+):/.exec(value)?.[1] ?? 'plain'))];
}

function expectAllSecrets(): void {
  const values = kubectlIn(shape, ['get', 'secrets', '-l', 'test=encryption', '-o', 'jsonpath={.items[*].data.value}']);
  const expected = Array.from({ length: count }, (_, i) => `canary-${i}`);
  expect(values.split(' ').map(atob).toSorted()).toEqual(expected.toSorted());
}

// Each round writes one Secret, and reads it and an old one, on new connections and without retries.
const client = `cd /run/secret-client
for part in certificate key; do sed -n "s/^ *client-$part-data: *//p" /etc/kubernetes/admin.conf | base64 -d >$part; done
url=$(sed -n 's/^ *server: //p' /etc/kubernetes/admin.conf)/api/v1/namespaces/default/secrets
call() { echo "$(curl -s -m 10 -o /dev/null -w '%{http_code} %{errormsg}' --cacert /etc/kubernetes/pki/ca.crt --cert certificate --key key "$@") $(date +%T) $1"; }
n=0
while n=$((n + 1)); do
  call "$url/written" -X PATCH -H 'content-type: application/merge-patch+json' -d "{\\"stringData\\":{\\"n\\":\\"$n\\"}}"
  call "$url/written"
  call "$url/canary-$((n % ${count}))"
  sleep 0.5
done >log`;

/** With one control-plane node, requests fail while its API server restarts, so only status 500 counts, which an unreadable Secret causes. */
async function withSecretClient(title: string, operation: () => Promise<readonly string[]>): Promise<void> {
  const start = 'systemd-run --quiet --collect --unit=secret-client sh /run/secret-client/script';
  ssh(firstNode, `mkdir -p -m 700 /run/secret-client && cat >/run/secret-client/script && ${start}`, client);
  try {
    kills += (await operation()).length;
  } finally {
    ssh(firstNode, 'systemctl stop secret-client');
  }
  const results = ssh(firstNode, 'cat /run/secret-client/log && rm -r /run/secret-client').split('\n');
  const failed = results.filter((line) =>
    shape.controlPlane.length > 1 ? !line.startsWith('200') : line.startsWith('500'),
  );
  process.stdout.write(`${title}: ${results.length} requests, ${failed.length} failed, ${kills} kills so far\n`);
  expect(results.length).toBeGreaterThan(30);
  expect(failed).toEqual([]);
}

beforeAll(() => {
  shape = productionCluster();
  const items = Array.from({ length: count }, (_, i) => ({
    metadata: { name: `canary-${i}`, labels: { test: 'encryption' } },
    immutable: i % 2 === 0,
    stringData: { value: `canary-${i}` },
  }));
  const objects = [...items, { metadata: { name: 'written' } }].map((item) =>
    JSON.stringify({ apiVersion: 'v1', kind: 'Secret', ...item }),
  );
  kubectlIn(shape, ['apply', '--server-side', '-o', 'name', '-f', '-'], objects.join('\n'));
});

afterAll(() => rmSync(backup, { force: true }));

it('enabling leaves no Secret in plain text', async ({ skip }) => {
  skip(statusOf(shape).status.encryption?.state === 'on', 'an earlier test has encrypted the cluster');
  expect(keysInEtcd()).toContain('plain');
  wasPlain = true;
  shape = keepVars(withEncryption(true));
  // The other roles have nothing to do, and would add a minute to these runs.
  const tags = ['--tags', 'haproxy,secrets-encryption,control-plane-config'];
  await withSecretClient('enabling', () =>
    killAtEachChange({ anyHost: true }, 'playbooks/site.ts', ...useShape(shape), ...tags),
  );
  expect(keysInEtcd()).toEqual([expect.stringMatching(/^key-/)]);
  expectAllSecrets();
});

it('a rotation leaves every Secret under the new key', async () => {
  run(shape, 'backup');
  const { status } = statusOf(shape);
  [name, backup] = [status.cluster, status.backup?.file ?? ''];
  const before = keysInEtcd();
  await withSecretClient('rotation', async () => {
    const steps = await killAtEachChange({ until: /drop$/ }, 'playbooks/rotate-key.ts', ...useShape(shape));
    run(shape, 'site', '--tags', 'secrets-encryption');
    return steps;
  });
  const { encryption } = statusOf(shape).status;
  expect(encryption?.state).toBe('on');
  expect(keysInEtcd()).toEqual([encryption?.key]);
  expect(before).not.toContain(encryption?.key);
  expect(new Set(shape.controlPlane.map((node) => ssh(node, `sha256sum ${encryptionFile}`))).size).toBe(1);
  expectAllSecrets();
  expect(kills).toBeGreaterThanOrEqual(wasPlain && shape.controlPlane.length > 1 ? 10 : 3);
});

it('the backup from before the rotation restores, and its Secrets get the current key', () => {
  const current = keysInEtcd();
  kubectlIn(shape, ['delete', 'secret', 'canary-1']);
  run(shape, 'restore', '--from', backup, '--yes', name);
  expect(keysInEtcd()).toEqual(current);
  expectAllSecrets();
  expectConverged(shape);
  expect(statusOf(shape).status.findings.filter(({ area }) => area === 'encryption')).toEqual([]);
  for (const node of shape.controlPlane) ssh(node, 'rm -rf /var/lib/etcd/member.before-*');
});

it('site refuses the cluster without the var', () => {
  const without = useShape(productionShape({ security: { encryption: undefined, profile: undefined } }));
  const { failures } = playbook('playbooks/site.ts', ...without, '--check', '--tags', 'control-plane-config');
  expect(failures.map(({ error }) => error.message)).toEqual([expect.stringContaining('would lose their keys')]);
});

// These restart the API servers several times, which only one machine does quickly.
it.runIf(process.env['KONVERGE_LAB_MACHINE'])('after disabling, backups restore in both directions', () => {
  applyVars(withEncryption(false));
  shape = productionShape();
  expect([keysInEtcd(), ssh(firstNode, `ls ${encryptionFile} 2>/dev/null || :`)]).toEqual([['plain'], '']);
  run(shape, 'backup');
  const plainBackup = statusOf(shape).status.backup?.file ?? '';
  run(shape, 'restore', '--from', backup, '--yes', name);
  expect(keysInEtcd()).toEqual(['plain']);

  applyVars(withEncryption(true));
  shape = productionShape();
  run(shape, 'restore', '--from', plainBackup, '--yes', name);
  rmSync(plainBackup);
  expect(keysInEtcd()).toEqual([expect.stringMatching(/^key-/)]);
  expect(kubectlIn(shape, ['-n', 'kube-system', 'get', 'cm', 'kubeadm-config', '-o', 'yaml'])).toContain(
    encryptionFile,
  );
  expectAllSecrets();
});
