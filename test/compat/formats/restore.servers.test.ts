import { expect, test, vi } from 'vitest';
import { etcd } from '../../../roles/etcd/index.ts';
import { etcdClient } from '../../../roles/etcd-client/index.ts';
import { resolveBackupFile, restore } from '../../../roles/restore/index.ts';
import { createEtcdHosts, serveEtcdRelease } from '../../support/etcd-hosts.ts';
import { encryptedBackup, testIdentity } from './fixtures.ts';

const client = '/etc/kubernetes/etcd-client';
const files = { caFile: `${client}/ca.crt`, certFile: `${client}/client.crt`, keyFile: `${client}/client.key` };

test('a real etcd serves the data of a backup of c4248c2', async () => {
  vi.stubEnv('KONVERGE_AGE_IDENTITY', testIdentity());
  const source = await serveEtcdRelease();
  const hosts = await createEtcdHosts(['mn01']);
  await hosts.run(etcd({ version: '3.4.23', source, token: 'lab' }), 'mn01');
  await hosts.run(etcdClient({ source, ...files }), 'mn01');
  const members = hosts.inventory.map(({ name, address }) => ({ name, address }));
  const vars = { cluster: 'lab', members, external: true, id: 'one', ...resolveBackupFile(encryptedBackup) };
  for (const step of ['stage', 'stop', 'swap'] as const) await hosts.run(restore({ ...vars, step }), 'mn01');
  const { sh, view } = hosts.host('mn01');
  const access = `--endpoints=https://${view.address}:2379 --cacert=${files.caFile} --cert=${files.certFile} --key=${files.keyFile}`;
  expect(await sh(`etcdctl ${access} get /registry/fixture --print-value-only`)).toBe('c4248c2');
});
