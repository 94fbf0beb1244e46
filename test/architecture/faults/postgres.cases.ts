// The tests in test/applications/postgres cause these faults on real servers. Here, the server's answers are given.

import { postgres, postgresDatabase, postgresGrant, postgresUser } from '../../../entries/postgres.ts';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { type Step, secret } from '../../../lib/index.ts';
import { ensuring, type FaultCases } from './case.ts';

const server = { name: 'port 5432', isStandby: false, missingUsers: [], hasDatabase: true };

function run(step: Step, marker: string, lines: readonly (object | string)[]) {
  const output = lines.map((line) => (typeof line === 'string' ? line : JSON.stringify(line))).join('\n');
  const hosts = fakeHosts({
    hosts: [host('db1', '192.0.2.11')],
    state: { files: { '/etc/postgresql/15/main/pg_hba.conf': '' } },
    answer: (_, script) => (script.includes(marker) ? output : undefined),
  });
  return hosts.run(step, 'db1');
}

const observed = {
  ...Object.fromEntries(
    ['settingProblems', 'staleSettings', 'rules', 'admissions', 'missing', 'closed'].map((key) => [key, []]),
  ),
  hasStaleRules: false,
  hasTls: true,
  rulesFile: '/etc/postgresql/15/main/pg_hba.conf',
};

const expiredUser = {
  exists: true,
  isOwn: true,
  enabled: ['login'],
  memberships: [],
  isExpired: true,
  hasNoConnections: false,
  verifier: '',
  iterations: 4096,
};

const database = { exists: true, isUnfinished: false, owner: 'old', encoding: 'UTF8', declaredEncoding: '' };

export const cases: FaultCases = {
  'postgres-setting-ignored': () => run(postgres({ settings: { work_mem: '8MB' } }), 'staleSettings', [observed]),
  'postgres-rule-ineffective': () =>
    run(postgres({ access: [{ database: 'shop', user: 'shop', from: ['192.0.2.5'] }] }), 'staleSettings', [
      observed,
      'sockets 127.0.0.1:5432',
    ]),
  'postgres-owner-has-objects': () =>
    run(
      ensuring(() => [postgresDatabase('shop', { owner: 'new' })]),
      'isUnfinished',
      [server, { ...database, owned: { isSuperuser: false, objects: ['2 tables'] } }],
    ),
  'postgres-grant-exceeded': () =>
    run(
      ensuring(() => [postgresGrant('ada', { database: 'shop', access: 'read' })]),
      'surplus',
      [server, { hasSchema: true, changes: [], surplus: 'DELETE on public.orders' }],
    ),
  'postgres-login-blocked': () =>
    run(
      ensuring(() => [postgresUser('ada', { password: secret('example') })]),
      'isExpired',
      [server, expiredUser],
    ),
};
