import { createAuthority } from '../../applications/certificates/sign.ts';
import { secret, sh } from '../../lib/index.ts';

const path = '/etc/demo';
const owned = { owner: 'root', group: 'root' };
const source = { urls: ['https://example.test/a.tar.gz'], sha256: 'a'.repeat(64) };
const job = { run: sh`:`, user: 'root', cwd: '/srv', env: { NAME: 'value' } };
const exec = { ...job, shell: 'bash', stdin: 'input' };
const key = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA ada';
const release = { kubeconfig: path, namespace: 'demo' };
const access = { sha256: source.sha256, username: 'ada', password: 'text', ca: '-----BEGIN CERTIFICATE-----' };
const repoKey = {
  url: 'https://example.test/key',
  fallbackUrl: 'https://example.test/old',
  extraFallbackUrls: ['https://example.test/new'],
  sha256: source.sha256,
};
const traffic = { from: '10.0.0.0/8', firewall: 'firewalld', zone: 'public' };
const keys = { values: { a: { b: 'text', c: ['text'] } }, create: true };
const marker = '# {mark} DEMO';
const change = { path: 'a', from: 'a', to: 'b', dependsOn: 'a', text: { before: 'a', after: 'b' } };
const localFile = import.meta.filename;
const chartFolder = `${import.meta.dirname}/../fixtures/charts/sample`;
const migrations = `${import.meta.dirname}/../applications/database-data/sample`;
const inlineKey = { text: '-----BEGIN PGP PUBLIC KEY BLOCK-----' };
/** A stub: only its name is that of a package. */
const packageFile = `${import.meta.dirname}/stub.deb`;
const ca = await createAuthority('demo');
const mysql = { socket: '/run/demo.sock', optionFile: path };
const object = { apiVersion: 'v1', metadata: { name: 'demo' } };

/** Valid arguments for each export of lib/resources. Every string in them is replaced with a secret in turn. */
export const samples = {
  absent: [[path, {}]],
  acmeCertificate: [
    ['demo', { domains: ['a.test'], email: 'ada@a.test', webroot: '/srv', server: 'https://a.test/', reload: 'demo' }],
  ],
  acmeCertificateAbsent: [['demo']],
  archive: [[path, { ...source, name: 'demo', members: { 'bin/demo': 'demo' } }]],
  attributes: [[path, owned]],
  authorizedKeys: [['root', [key], { path }]],
  authorizedKeysAbsent: [['root', [key], { path }]],
  block: [[path, { name: 'demo', content: 'text', marker }]],
  blockAbsent: [[path, 'demo', { marker }]],
  certificate: [[path, { ...owned, key: '/etc/demo.key', names: ['a.test'], ca }]],
  command: [['demo', { ...exec, unless: sh`false`, what: 'start', changes: [change] }]],
  commandOnce: [['demo', { ...exec, once: '001', what: 'start', changes: [change] }]],
  compose: [['demo', { dir: '/srv', files: ['a.yaml'], engine: 'docker', user: 'root', env: job.env, oneShot: ['a'] }]],
  composeAbsent: [['demo', { engine: 'docker', user: 'root', env: job.env }]],
  cronJob: [
    ['demo', { ...job, schedule: '0 1 * * *', mailTo: 'root' }],
    ['demo', { ...job, schedule: '0 1 * * *', replaces: { name: 'old', user: 'root' } }],
    ['demo', { ...job, schedule: '0 1 * * *', replaces: { name: 'old', cronFile: 'old' } }],
  ],
  cronJobAbsent: [['demo']],
  directory: [[path, owned]],
  disks: [[]],
  download: [[path, { ...owned, ...source, headers: { Token: 'value' } }]],
  edit: [[path, { name: 'demo', each: String }]],
  envFile: [[path, { NAME: 'value' }, { ...owned, reader: 'systemd' }]],
  fetch: [
    [path, { to: '/nonexistent/demo' }],
    [path, { into: '/nonexistent', host: { name: 'web1' } }],
  ],
  file: [
    [path, { ...owned, content: 'text' }],
    [path, { from: localFile }],
  ],
  fileContent: [[path]],
  find: [[path, { name: 'demo' }]],
  firewallEnabled: [[{ incoming: 'deny', firewall: 'firewalld', zone: 'public' }]],
  firewallRule: [['80/tcp', { ...traffic, action: 'deny' }]],
  firewallRuleAbsent: [['80/tcp', traffic]],
  git: [[path, { repo: 'https://example.test/a.git', ref: 'main', user: 'root', env: { NAME: 'value' } }]],
  group: [['demo', {}]],
  groupAbsent: [['demo']],
  groupInfo: [['demo']],
  helmRelease: [
    ['demo', { ...release, chart: { ...access, url: source.urls[0] }, values: { a: { b: ['value'] } } }],
    ['demo', { ...release, chart: { ...access, repository: 'https://example.test', name: 'a', version: '1.0.0' } }],
    ['demo', { ...release, chart: { path: chartFolder }, apiVersions: ['example.test/v1'] }],
  ],
  helmReleaseAbsent: [['demo', release]],
  hostname: [['demo']],
  httpCheck: [
    ['https://example.test/', { contains: 'ok', address: '192.0.2.1', headers: { Token: 'value' }, caFile: path }],
  ],
  image: [['example.test/demo:1', { namespace: 'demo' }]],
  ini: [[path, { section: 'main', values: { key: 'value', list: ['value'] }, bareKeys: ['flag'] }]],
  iniSectionAbsent: [[path, 'main', {}]],
  jsonKeys: [[path, keys]],
  kernelModule: [[['demo'], { persist: 'demo' }]],
  line: [[path, { line: 'text' }]],
  locally: [['demo', () => undefined]],
  manifest: [
    ['demo', { kubeconfig: path, documents: [{ ...object, kind: 'Secret', stringData: { key: 'value' } }] }],
    ['demo', { kubeconfig: path, documents: [{ ...object, kind: 'ConfigMap', data: { key: 'value' } }] }],
    ['demo', { kubeconfig: path, documents: 'apiVersion: v1\nkind: Secret\nmetadata:\n  name: demo' }],
  ],
  loginCheck: [[{ user: 'ops' }]],
  membershipAbsent: [['demo', 'staff']],
  mount: [[path, { source: 'tmpfs', type: 'tmpfs', options: ['size=1m'] }]],
  mountAbsent: [[path]],
  mounts: [[]],
  mysqlDatabase: [['demo', { ...mysql, charset: 'utf8mb4', collation: 'utf8mb4_bin' }]],
  mysqlDatabaseAbsent: [['demo', mysql]],
  mysqlDump: [['demo', { ...mysql, directory: path, onCalendar: 'daily' }]],
  mysqlMigrations: [['demo', { ...mysql, from: migrations, baseline: '001-products' }]],
  mysqlRestore: [
    ['demo', { ...mysql, from: localFile }],
    ['demo', { ...mysql, path }],
  ],
  mysqlGrant: [['ada', { ...mysql, host: '%', database: 'demo', privileges: ['SELECT'] }]],
  mysqlGrantAbsent: [['ada', { ...mysql, host: '%', database: 'demo' }]],
  mysqlUser: [['ada', { ...mysql, host: '%', password: secret('example') }]],
  mysqlUserAbsent: [['ada', { ...mysql, host: '%' }]],
  noConflictingPackages: [[['demo'], 'reason']],
  onChange: [['demo', { ...exec, of: [] }]],
  output: [['demo', { ...exec, parse: String }]],
  packageRepo: [
    ['demo', { deb: { uri: 'https://example.test', suite: 'stable', components: ['main'], key: repoKey } }],
    ['demo', { rpm: { baseurl: 'https://example.test', exclude: ['demo'], key: repoKey } }],
    ['demo', { deb: { uri: 'https://example.test', suite: 'stable', components: ['main'], key: inlineKey } }],
    ['demo', { rpm: { baseurl: 'https://example.test', key: inlineKey } }],
  ],
  packageRepoAbsent: [['demo']],
  packageVersion: [['demo']],
  pip: [
    [
      '/opt/demo',
      { packages: ['demo'], requirements: path, cwd: '/srv', python: 'python3', user: 'root', env: job.env },
    ],
  ],
  pipAbsent: [['/opt/demo', { packages: ['demo'], user: 'root' }]],
  pkg: [[['demo'], { version: '1.0' }]],
  pkgAbsent: [[['demo'], {}]],
  pkgFile: [
    ['/srv/demo.deb', {}],
    [{ from: packageFile }, {}],
  ],
  pkgUpgrade: [[]],
  postgresDatabase: [['demo', { owner: 'ada', encoding: 'UTF8' }]],
  postgresDatabaseAbsent: [['demo', {}]],
  postgresDump: [['demo', { directory: path, onCalendar: 'daily' }]],
  postgresMigrations: [['demo', { from: migrations, baseline: '001-products' }]],
  postgresRestore: [
    ['demo', { from: localFile }],
    ['demo', { path }],
  ],
  postgresExtension: [['demo', { database: 'demo' }]],
  postgresExtensionAbsent: [['demo', { database: 'demo' }]],
  postgresGrant: [['ada', { database: 'demo', schema: 'demo', access: 'read', futureTablesOf: ['bob'] }]],
  postgresGrantAbsent: [['ada', { database: 'demo', schema: 'demo' }]],
  postgresUser: [['ada', { password: secret('example'), memberOf: ['staff'] }]],
  postgresUserAbsent: [['ada', {}]],
  precondition: [['demo', 'demo', { probe: { script: sh`:`, parse: String, key: 'demo' }, refuse: () => undefined }]],
  reboot: [[{ once: 'demo' }]],
  secretFileContent: [[path]],
  service: [['demo', { running: true, user: 'ada' }]],
  stat: [[path, {}]],
  swapOff: [[]],
  symlink: [[path, 'target']],
  sysctls: [['demo.conf', { 'kernel.domainname': 'value' }]],
  takeover: [['demo', { of: [] }]],
  timer: [['demo', { ...job, onCalendar: 'daily', envFile: path }]],
  timerAbsent: [['demo']],
  timezone: [['Etc/UTC']],
  tomlKeys: [[path, keys]],
  tree: [[path, { ...owned, from: `${import.meta.dirname}/../types`, exclude: ['demo'] }]],
  unarchive: [
    [path, { ...owned, ...source, name: 'demo', creates: 'demo' }],
    [path, { onHost: '/srv/a.tar' }],
    [path, { from: localFile }],
  ],
  unit: [['demo.service', { content: '[Unit]\n', dropIn: 'demo.conf' }]],
  unitAbsent: [['demo.service', { dropIn: 'demo' }]],
  user: [
    ['demo', { group: 'root', groups: ['root'], home: '/srv', shell: '/bin/sh', comment: 'a', passwordHash: '$6$a$b' }],
    ['demo', { password: secret('sample-password') }],
  ],
  userAbsent: [['demo', {}]],
  userInfo: [['demo']],
  waitFor: [['demo', { ...job, shell: 'bash', until: sh`:`, seconds: 1, fix: 'wait' }]],
  withRollback: [[]],
  yamlKeys: [[path, keys]],
} as const;
