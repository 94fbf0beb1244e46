/* evidence
needs: no lab
covers: [kube/encryption, roles/secrets-encryption]
proves:
  Encryption of Secrets, and key rotation: API server
*/

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { fakeFacts, host, realHosts } from '../../entries/testing.ts';
import { encryptionFile, identity } from '../../kube/encryption/config.ts';
import { loadStateProbe } from '../../kube/encryption/loaded.ts';
import { storedSecretsProbe } from '../../kube/encryption/stored-secrets.ts';
import { sh } from '../../lib/index.ts';
import { secretsEncryption } from '../../roles/secrets-encryption/index.ts';
import { configText, manifestPath, manifestWith, oldKey } from '../roles/secrets-encryption/stub-cluster.ts';
import { startApiServer } from '../support/api-server.ts';
import { runOn, sessionOn } from '../support/resource-harness.ts';
import { sandbox } from '../support/sandbox.ts';

/** Encrypts the Secrets of a real API server and etcd. It needs no lab, and waits a minute for each reload. */

const externalEtcd = { endpoints: ['https://127.0.0.1:2379'], caFile: '/ca', certFile: '/cert', keyFile: '/key' };

async function startNode(version: string) {
  const box = await sandbox({ layers: ['/usr/local'] });
  await box.put(manifestPath, `${manifestWith(encryptionFile)}    - --etcd-prefix=/other/\n`);
  await box.put(encryptionFile, configText([identity, oldKey]), 0o600);
  const root = box.environment.wrap?.at(-1)?.replace(/^--mount=(.*)\/ns\/mnt$/, '$1/root') ?? '';
  const server = await startApiServer({
    version,
    flags: [
      '--etcd-prefix=/other/',
      `--encryption-provider-config=${join(root, encryptionFile)}`,
      '--encryption-provider-config-automatic-reload=true',
    ],
  });
  onTestFinished(() => server.stop());
  const kubeconfig = readFileSync(server.kubeconfig, 'utf8');
  await box.put('/etc/kubernetes/admin.conf', kubeconfig, 0o600);
  // A stub that replaces the endpoints and TLS flags, because this etcd has no TLS.
  const etcdctl = `#!/bin/sh\nshift 4\nexec /usr/bin/etcdctl --endpoints=${server.etcdUrl} "$@"\n`;
  await box.put('/usr/local/bin/etcdctl', etcdctl, 0o755);
  const environment = { ...box.environment, path: server.environment().path ?? [], env: { HOME: box.memory } };
  return { server, environment, port: Number(/127\.0\.0\.1:(\d+)/.exec(kubeconfig)?.[1]) };
}

// 1.34 is the first version that reports the hash of the loaded file.
test.for(['1.30.3', '1.34.3'])('Kubernetes %s', { timeout: 300_000 }, async (version) => {
  const { server, environment, port } = await startNode(version);
  const names = Array.from({ length: 210 }, (_, i) => `s${i}`);
  for (const [i, name] of names.entries()) {
    const secret = { metadata: { name }, immutable: i % 2 === 0, stringData: { password: `canary-${name}` } };
    await server.call('POST', `/api/v1/namespaces/${i % 3 === 0 ? 'default' : 'kube-system'}/secrets`, secret);
  }
  const api = { name: 'cp', address: '127.0.0.1', port };
  const read = async <T>(probe: { script: ReturnType<typeof sh>; parse(out: Buffer): T }): Promise<T> =>
    probe.parse((await runOn('dash', probe.script, environment)).stdout);
  expect(await read(storedSecretsProbe({ api, externalEtcd }))).toEqual({ [identity]: 210 });

  const view = host('cp', api.address, 'controlPlane');
  const self = { ...view, ssh: {}, become: { method: 'none' as const }, local: false };
  const hosts = realHosts([view], async () => ({
    host: self,
    session: sessionOn('dash', environment),
    facts: fakeFacts(view),
  }));
  await hosts.run(secretsEncryption({ step: 'finish', enabled: true, apiPort: port, externalEtcd }), 'cp');

  expect(await read(storedSecretsProbe({ api, externalEtcd }))).toEqual({ [oldKey]: 210 });
  expect(await read(loadStateProbe(api))).toBe('pending');
  const dump = await runOn('dash', sh`/usr/bin/etcdctl --endpoints=${server.etcdUrl} get --prefix /other`, environment);
  expect([dump.stdout.includes('/other/secrets/'), dump.stdout.includes('canary')]).toEqual([true, false]);
  const values = await server.kubectl(['get', 'secrets', '-A', '-o', 'jsonpath={.items[*].data.password}']);
  expect(values.split(' ').map(atob).toSorted()).toEqual(names.map((name) => `canary-${name}`).toSorted());
});
