// The tests in test/applications/database-data cause these faults on real servers. Here, the server's answer is given.

import { hash } from 'node:crypto';
import { mysqlMigrations, mysqlRestore } from '../../../entries/mysql.ts';
import { fakeHosts, host } from '../../../entries/testing.ts';
import type { AnyResource } from '../../../lib/index.ts';
import { ensuring, type FaultCases, writeFiles } from './case.ts';

const sql = 'DO 1;\n';
const record = (version: number, text = sql) => `${version}\t${version}-a\t${hash('sha256', text)}\t1`;

function run(resource: AnyResource, records: readonly string[]) {
  const rows = ['#\tserver', '1\t0\t/run/a.sock', '#\tcontents', '1\t0', '#\tmigrations', ...records, '#\tend'];
  const hosts = fakeHosts({
    hosts: [host('db1', '192.0.2.11')],
    state: {},
    answer: (_, script) => (script.includes('lockBefore') ? rows.join('\n') : undefined),
  });
  return hosts.run(
    ensuring(() => [resource]),
    'db1',
  );
}

function migrateAfter(folder: string, records: readonly string[]) {
  writeFiles(folder, { 'sql/2-a.sql': 'DO 2;', 'sql/3-a.sql': sql });
  return run(mysqlMigrations('shop', { from: `${folder}/sql` }), records);
}

export const cases: FaultCases = {
  'migration-edited': (folder) => migrateAfter(folder, [record(2, 'other')]),
  'migration-missing': (folder) => migrateAfter(folder, [record(1, 'other')]),
  'migration-order': (folder) => migrateAfter(folder, [record(3)]),
  'restore-not-empty': () => run(mysqlRestore('shop', { path: '/srv/shop.sql' }), []),
};
