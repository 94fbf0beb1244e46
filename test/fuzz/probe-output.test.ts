import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { asKonvergeError } from '../../lib/core/errors.ts';
import { secret } from '../../lib/core/secret.ts';
import { parseStates } from '../../lib/engine/results.ts';
import type { AnyResource, CommandResult } from '../../lib/resources/contract.ts';
import { factsProbe } from '../../lib/resources/facts/probe.ts';
import { noConflictingPackages } from '../../lib/resources/packages/conflicting.ts';
import { sh } from '../../lib/script/sh.ts';
import * as resources from '../support/all-resources.ts';
import { assertProperty, hostileText } from './property.ts';

const sha256 = '0'.repeat(64);
const source = { urls: ['https://example.org/a.tar.gz'], sha256 };
const key = { url: 'https://example.org/key' };
const publicKey = `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'A'.repeat(43)}`;
const conf = resources.file('/etc/a.conf', { content: 'a\n' });
const documents = [
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', namespace: 'b' }, data: { constructor: 'c', a: '1' } },
];

const acme = resources.acmeCertificate('a', { domains: ['a.test'], email: 'a@a.test', webroot: '/srv', reload: 'a' });

const all: readonly AnyResource[] = [
  resources.certificate('/etc/a.crt', { key: '/etc/a.key', names: ['a.test'] }),
  ...[...acme.placeholder, ...acme].filter(({ kind }) => kind.startsWith('acme')),
  resources.acmeCertificateAbsent('a'),
  conf,
  resources.absent('/etc/a'),
  resources.archive('/opt/a', { ...source, name: 'a-1.0', members: { a: 'a' } }),
  resources.block('/etc/hosts', { name: 'a', content: 'b' }),
  resources.blockAbsent('/etc/hosts', 'a'),
  resources.edit('/etc/hosts', { name: 'a', each: (line) => line.trim() }),
  resources.output('a', { run: sh`a`, unless: sh`b`, parse: String }),
  noConflictingPackages(['a'], 'b'),
  resources.command('a', { run: sh`a`, unless: sh`b` }),
  resources.commandOnce('a', { run: sh`a`, once: '001' }),
  resources.envFile('/etc/a', { A: 'b' }, { reader: 'shell' }),
  resources.directory('/etc/a'),
  resources.download('/opt/a', source),
  resources.waitFor('a', { until: sh`a`, seconds: 1, fix: 'b' }),
  resources.helmRelease('a', { kubeconfig: '/etc/a', namespace: 'b', chart: { url: source.urls } }),
  resources.helmReleaseAbsent('a', { kubeconfig: '/etc/a', namespace: 'b' }),
  resources.hostname('a'),
  resources.image('docker.io/library/a:1'),
  resources.kernelModule('overlay', { persist: 'a' }),
  resources.line('/etc/a', { line: 'a', match: /^a/ }),
  resources.manifest('a', { kubeconfig: '/etc/a', documents }),
  resources.packageRepo('a', {
    deb: { uri: 'https://example.org', suite: 'a', components: ['main'], key },
    rpm: { baseurl: 'https://example.org', key },
  }),
  resources.pkg('a', { version: '1.2', hold: true }),
  resources.pkgAbsent('a'),
  resources.service('a.service', { enabled: true, running: true, restartOn: [conf] }),
  resources.swapOff(),
  resources.symlink('/etc/a', 'b'),
  resources.sysctls('a.conf', { 'net.ipv4.ip_forward': 1 }),
  resources.timezone('UTC'),
  resources.unit('a.service', { content: '[Service]\n' }),
  resources.attributes('/etc/a', { mode: 0o600, recursive: true }),
  resources.authorizedKeys('a', [publicKey], { exclusive: true }),
  resources.authorizedKeysAbsent('a', [publicKey]),
  resources.cronJob('a', { schedule: '@daily', run: sh`a` }),
  resources.cronJobAbsent('a'),
  resources.fetch('/etc/a', { to: '/nonexistent/a' }),
  resources.git('/opt/a', { repo: 'https://example.org/a.git', ref: 'main' }),
  resources.group('a'),
  resources.groupAbsent('a'),
  resources.httpCheck('https://example.org/'),
  resources.ini('/etc/a', { section: 'a', values: { b: 1 } }),
  resources.iniSectionAbsent('/etc/a', 'a'),
  resources.locally('a', () => 1),
  resources.mount('/mnt/a', { source: '/dev/a', type: 'ext4' }),
  resources.mountAbsent('/mnt/a'),
  resources.packageRepoAbsent('a'),
  resources.onChange('a', { of: [conf], run: sh`a` }),
  resources.pkgFile('/a.deb'),
  resources.pkgUpgrade(),
  resources.reboot({ on: [conf] }),
  resources.timer('a', { onCalendar: 'daily', run: sh`a` }),
  resources.timerAbsent('a'),
  resources.unitAbsent('a.service'),
  resources.membershipAbsent('a', 'b'),
  resources.tree('/opt/a', {
    from: new URL('../../docs/examples/web-and-database/roles/shop', import.meta.url),
    prune: true,
  }),
  resources.unarchive('/opt/a', source),
  resources.user('a', { groups: ['b'] }),
  resources.userAbsent('a'),
  resources.jsonKeys('/etc/a', { values: { b: 1 } }),
  resources.yamlKeys('/etc/a', { values: { b: 1 } }),
  resources.tomlKeys('/etc/a', { values: { b: 1 } }),
  ...resources.firewallEnabled(),
  resources.firewallRule('80/tcp'),
  resources.firewallRuleAbsent('80/tcp'),
  resources.postgresUser('a', { password: secret('example') }),
  resources.postgresUserAbsent('a'),
  resources.postgresDatabase('a', { owner: 'b', encoding: 'UTF8' }),
  resources.postgresDatabaseAbsent('a'),
  resources.postgresGrant('a', { database: 'b', access: 'all' }),
  resources.postgresGrantAbsent('a', { database: 'b' }),
  resources.postgresExtension('a', { database: 'b' }),
  resources.postgresExtensionAbsent('a', { database: 'b' }),
  resources.pip('/opt/a', { packages: ['b'] }),
  resources.pipAbsent('/opt/a', { packages: ['b'] }),
  resources.compose('a', { dir: '/opt/a' }),
  resources.composeAbsent('a'),
  resources.mysqlUser('a', { password: secret('example') }),
  ...resources.postgresDump('a', { directory: '/b' }),
  resources.postgresMigrations('a', { from: `${import.meta.dirname}/../applications/database-data/sample` }),
  resources.postgresRestore('a', { path: '/b' }),
  ...resources.mysqlDump('a', { directory: '/b' }),
  resources.mysqlMigrations('a', { from: `${import.meta.dirname}/../applications/database-data/sample` }),
  resources.mysqlRestore('a', { path: '/b' }),
  resources.mysqlUserAbsent('a'),
  resources.mysqlDatabase('a', { collation: 'utf8mb4_bin' }),
  resources.mysqlDatabaseAbsent('a'),
  resources.mysqlGrant('a', { database: 'b_c', privileges: ['ALL'] }),
  resources.mysqlGrantAbsent('a', { database: '*' }),
  resources.takeover('a', { of: [resources.file('/etc/a', { content: 'b' })] }),
  { kind: 'facts', id: '', probe: factsProbe, diff: () => [], apply: () => Promise.resolve() },
];

test('every resource is covered', () => {
  const probes = [
    'stat',
    'fileContent',
    'secretFileContent',
    'find',
    'userInfo',
    'groupInfo',
    'packageVersion',
    'mounts',
    'disks',
  ];
  const ofOtherKinds = [
    'envFile',
    'waitFor',
    'httpCheck',
    'commandOnce',
    'iniSectionAbsent',
    'noConflictingPackages',
    'loginCheck',
    'withRollback',
  ];
  // `removal` is a script, and the probe of a `precondition` is the caller's.
  const kinds = new Set([...all.map(({ kind }) => kind), ...probes, ...ofOtherKinds, 'removal', 'precondition']);
  expect(Object.keys(resources).filter((name) => !kinds.has(name))).toEqual([]);
});

/** Fragments of real probe output, which are combined at random. */
const fragments = fc.constantFrom(
  'absent',
  'yes',
  'no',
  'apt',
  'dnf',
  'none',
  'asked',
  '0',
  '1',
  '-1',
  '17',
  '999999999999999999999',
  'NaN',
  '644 0 0',
  'regular file',
  'symbolic link',
  'directory',
  '\n#said 0\n\n#end\n',
  '{"kind":"List","items":[{}]}',
  '{"kind":',
  'null',
  '\n#200 /api/v1/namespaces/b/secrets?labelSelector=owner%3Dhelm%2Cname%3Da\n',
  '#problem ',
  '\n{"isStandby":false,"missingUsers":[],"hasDatabase":true}\n',
  '[]',
  '\x1eos',
  '\x1euname',
  'ID=debian',
  'VERSION_ID="12"',
  'a b x86_64',
  '\x1eaddr',
  '\x1eroute',
  'a\thold\tinstalled\t1:1.2-3',
  '# dnf.conf',
  'excludepkgs=foo[',
  'LoadState=loaded',
  'ActiveState=active',
  'UnitFileState=enabled',
  'Type=notify',
  '\n#\tend\n#\taccount\n0\t0\t',
  '=',
  sha256,
  '\n',
  '\n',
  '\n',
  '\t',
  ' ',
  '\0',
);
const probeOutput = fc.oneof(
  { weight: 4, arbitrary: fc.array(fragments, { maxLength: 12 }).map((parts) => Buffer.from(parts.join(''))) },
  { weight: 4, arbitrary: fc.array(fragments, { maxLength: 12 }).map((parts) => Buffer.from(parts.join('\n'))) },
  { weight: 2, arbitrary: hostileText(12).map((text) => Buffer.from(text)) },
  { weight: 1, arbitrary: fc.uint8Array({ maxLength: 60 }).map((bytes) => Buffer.from(bytes)) },
);

const toResult = (stdout: Buffer): CommandResult => ({ code: 0, stdout, stderr: Buffer.alloc(0), ms: 1 });

/** Returns 'parsed' or the error code. Rethrows unexpected errors. */
function classify(resource: AnyResource, out: Buffer): string {
  try {
    const [state] = parseStates([resource], [toResult(out)]);
    resource.diff(state, { changed: () => false });
    return 'parsed';
  } catch (error) {
    const { code } = asKonvergeError(error);
    if (code === 'Unexpected') throw error;
    return code;
  }
}

test.each(all.map((resource) => [resource.kind, resource] as const))(
  '%s: any probe output is parsed or fails with a specific error',
  async (_, resource) => {
    await assertProperty([probeOutput], (out) => {
      expect(classify(resource, out)).not.toBe('BadInput');
    });
  },
);

const manifest = resources.manifest('a', { kubeconfig: '/etc/a', documents });
const live = { ...documents[0], data: { a: '1' } };

test.each([
  ['nothing', ''],
  ['truncated JSON', 'asked\n{"apiVersion":"v1","kind":"Secret","data":{"token":"aHVudGVyMg\n#said 0\n\n#end\n'],
  ['a warning', 'asked\nWARNING: old client\n{}\n#said 0\n\n#end\n'],
  ['JSON that is not a Kubernetes object', 'asked\n{"a":1}\n#said 0\n\n#end\n'],
  ['only the header', 'asked\n'],
])('a manifest probe that prints %s fails without echoing the output', (_, out) => {
  const read = (): unknown => parseStates([manifest], [toResult(Buffer.from(out))]);
  expect(read).toThrow(expect.objectContaining({ code: 'ProbeFailed' }));
  expect(read).not.toThrow(/hunter|aHVu/);
});

test('a manifest key named constructor is compared like any other key', () => {
  const out = Buffer.from(`asked\n${JSON.stringify(live)}\n#said 0\n\n#end\n`);
  const [state] = parseStates([manifest], [toResult(out)]);
  const paths = manifest.diff(Object(state), { changed: () => false }).map(({ path, from, to }) => [path, from, to]);
  expect(paths).toEqual([['ConfigMap b/a data.constructor', undefined, 'c']]);
});
