import { expect, test } from 'vitest';
import { certificate } from '../../../applications/certificates/index.ts';
import { sh } from '../../../lib/index.ts';
import { dataDir, startServer } from '../postgres/server.ts';

test("PostgreSQL starts with the manual's two ways to give it the key, and with neither the default nor both", async () => {
  const server = await startServer();
  const [path, key] = ['/etc/ssl/certs/db.crt', '/etc/ssl/private/db.key'];
  const settings = ['ssl = on', `ssl_cert_file = '${path}'`, `ssl_key_file = '${key}'`];
  await server.sh(sh`printf '%s\n' ${settings} >>${dataDir}/postgresql.conf`);
  await server.control('stop');

  for (const readers of [{}, { owner: 'postgres', group: 'postgres' }]) {
    await server.ensure(certificate(path, { key, names: ['db.test'], ...readers }));
    await expect(server.control('start')).rejects.toThrow('could not start server');
  }
  for (const readers of [{ owner: 'postgres' }, { group: 'ssl-cert' }]) {
    expect(await server.finalFaults(certificate(path, { key, names: ['db.test'], ...readers }))).toEqual([]);
    await server.control('restart');
    expect(await server.sql('SHOW ssl')).toBe('on');
  }
});
