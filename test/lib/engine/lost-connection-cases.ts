// A change of each built-in resource, for test/faults/lost-connection.servers.test.ts.

import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { type AnyResource, type Ensurable, type Script, secret, sh } from '../../../lib/index.ts';
import { acmeOptions } from '../../applications/certificates/acme-host.ts';
import * as k from '../../support/all-resources.ts';
import { publicKey } from '../../support/public-key.ts';
import { composeFile, service } from '../resources/compose/project.ts';

export interface Fixtures {
  /** Has `tool.tar.gz`, the repository `deb`, `key.asc`, `wheels` and `chart`. */
  readonly folder: string;
  /** The URL of `tool.tar.gz`. */
  readonly url: string;
  readonly kubeconfig: string;
  /** New for each run. */
  readonly namespace: string;
}

export interface Case {
  /** Default: a sandbox. */
  readonly needs?: 'systemd' | 'packages' | 'ufw' | 'podman' | 'postgres' | 'mariadb' | 'api-server' | 'acme';
  /** Stubs of programs that would change the kernel, or need a booted host. */
  readonly stubs?: Readonly<Record<string, string>>;
  /** Runs in /run/case. */
  readonly setup?: (fixtures: Fixtures) => Script;
  /** Is applied first, without a disturbance. */
  readonly before?: (fixtures: Fixtures) => AnyResource;
  /** In a list, the last one is the subject. */
  readonly resource: (fixtures: Fixtures) => Ensurable;
  /** The role needs the output of a command, so the host may fail. */
  readonly needsOutput?: true;
  /** It changes nothing on the host, so there is no command to disturb. */
  readonly hasNoCommand?: true;
}

const work = '/run/case';
const conf = `${work}/app.conf`;
const withConf = (text: string) => () => sh`printf %s ${text} >${conf}`;
/** A user's script that must not run twice. It prints, which the lost connection must not turn into a failure. */
const counted = sh`echo ran >>${work}/runs; for i in 1 2 3; do echo $i; echo $i >&2; sleep 0.02; done`;
const source = ({ folder, url }: Fixtures) => ({
  urls: [url],
  sha256: hash('sha256', readFileSync(`${folder}/tool.tar.gz`)),
});
/** The test's handler gets its stamp right before the apply. */
const hasApplyBegun = sh`[ -d /var/lib/konverge/changes ]`;
const addUser = () => sh`useradd -l -m -u 4731 -G adm al`;
const install = ({ folder }: Fixtures) => sh`dpkg -i ${folder}/deb/sample_1.0-1_all.deb`;
const onPostgres = (sql: string, resource: Case['resource']): Case => ({
  needs: 'postgres',
  setup: () => sh`runuser -u postgres -- psql -c ${sql}`,
  resource,
});
const migrations = { from: `${import.meta.dirname}/../../applications/database-data/sample` };
const inPostgres = { database: 'postgres' };
const repository = ({ folder }: Fixtures) =>
  k.packageRepo('sample', {
    deb: { uri: `file://${folder}/deb/`, suite: '/', key: { text: readFileSync(`${folder}/key.asc`, 'utf8') } },
  });
const pip = ({ folder }: Fixtures) =>
  k.pip(`${work}/venv`, { packages: ['tool'], env: { PIP_NO_INDEX: '1', PIP_FIND_LINKS: `${folder}/wheels` } });
const withSql = (sql: string) => () => sh`mariadb -e ${sql}`;
const withGrant = withSql('CREATE DATABASE shop; CREATE USER al@localhost; GRANT INSERT ON shop.* TO al@localhost');
const sleeper = '[Service]\nExecStart=/bin/sleep 1000\n';
const unit = () => k.unit('app.service', { content: sleeper });
const timer = () => k.timer('job', { run: sh`true`, onCalendar: 'yearly' });
const cronJob = () => k.cronJob('job', { run: sh`true`, schedule: '@daily' });
const block = () => k.block(conf, { name: 'app', content: 'text' });
const keys = () => k.authorizedKeys('al', [publicKey('a')]);
const mount = () => k.mount(`${work}/data`, { source: 'tmpfs', type: 'tmpfs', options: ['size=1m'] });
const compose = () => k.compose('shop', { dir: work, engine: 'podman' });
const writeComposeFile = () => sh`printf %s ${composeFile(service('web'))} >compose.yaml`;
const release = ({ folder, kubeconfig, namespace }: Fixtures) =>
  k.helmRelease('app', { kubeconfig, namespace, chart: { path: `${folder}/chart` }, wait: false });

export const cases: Readonly<Record<string, Case>> = {
  absent: { setup: withConf('a'), resource: () => k.absent(conf) },
  acmeCertificate: {
    needs: 'acme',
    setup: () => sh`systemctl start nginx`,
    resource: () => k.acmeCertificate('shop', { ...acmeOptions, webroot: '/var/lib/served' }).slice(-1),
  },
  acmeCertificateAbsent: {
    setup: () => sh`mkdir -p /etc/ssl/acme/shop/placeholder`,
    resource: () => k.acmeCertificateAbsent('shop'),
  },
  archive: { resource: (f) => k.archive(`${work}/bin`, { ...source(f), name: 'tool', members: { tool: 'tool' } }) },
  attributes: { setup: withConf('a'), resource: () => k.attributes(conf, { mode: 0o600 }) },
  authorizedKeys: { setup: addUser, resource: keys },
  authorizedKeysAbsent: {
    setup: addUser,
    before: keys,
    resource: () => k.authorizedKeysAbsent('al', [publicKey('a')]),
  },
  block: { setup: withConf('a\n'), resource: block },
  blockAbsent: { setup: withConf('a\n'), before: block, resource: () => k.blockAbsent(conf, 'app') },
  certificate: { resource: () => k.certificate(`${work}/tls.crt`, { key: `${work}/tls.key`, names: ['shop.test'] }) },
  command: { resource: () => k.command('count', { unless: sh`[ -e ${work}/runs ]`, run: counted }) },
  'command: fails after it has satisfied its check': {
    resource: () => k.command('count', { unless: sh`[ -e ${work}/runs ]`, run: sh`${counted}; exit 1` }),
  },
  commandOnce: { resource: () => k.commandOnce('count', { once: '001', run: counted }) },
  compose: { needs: 'podman', setup: writeComposeFile, resource: compose },
  composeAbsent: {
    needs: 'podman',
    setup: writeComposeFile,
    before: compose,
    resource: () => k.composeAbsent('shop', { engine: 'podman' }),
  },
  cronJob: { stubs: { cron: ':' }, resource: cronJob },
  cronJobAbsent: { stubs: { cron: ':' }, before: cronJob, resource: () => k.cronJobAbsent('job') },
  directory: { resource: () => k.directory(`${work}/new`) },
  download: { resource: (f) => k.download(`${work}/tool.tar.gz`, source(f)) },
  edit: { setup: withConf('a\n'), resource: () => k.edit(conf, { name: 'app', each: () => 'b' }) },
  envFile: { resource: () => k.envFile(conf, { A: 'b' }, { reader: 'shell' }) },
  fetch: { setup: withConf('a\n'), resource: (f) => k.fetch(conf, { to: `${f.folder}/${f.namespace}` }) },
  file: { resource: () => k.file(conf, { content: 'a\n' }) },
  'file: with streamed content': { resource: () => k.file(conf, { content: 'a'.repeat(1_000_000) }) },
  'file: in a batch with other kinds': {
    setup: () => sh`echo a >app.conf; : >old`,
    resource: () => [
      k.directory(`${work}/new`, { mode: 0o750 }),
      k.file(`${work}/new/a`, { content: 'a\n' }),
      k.line(conf, { line: 'b' }),
      k.symlink(`${work}/link`, 'new/a'),
      k.line(conf, { line: 'c' }),
      k.absent(`${work}/old`),
      k.file(`${work}/watched`, { content: 'a\n' }),
    ],
  },
  firewallEnabled: {
    needs: 'ufw',
    setup: () => sh`ufw disable`,
    resource: () => k.firewallEnabled({ firewall: 'ufw' }),
  },
  firewallRule: { needs: 'ufw', resource: () => k.firewallRule('8000/tcp') },
  firewallRuleAbsent: {
    needs: 'ufw',
    setup: () => sh`ufw allow 8000/tcp`,
    resource: () => k.firewallRuleAbsent('8000/tcp'),
  },
  git: {
    needsOutput: true,
    setup: () => sh`git init -q origin
GIT_AUTHOR_DATE=2020-01-01T00:00Z GIT_COMMITTER_DATE=2020-01-01T00:00Z git -C origin -c user.name=a -c user.email=a@example.org commit -q --allow-empty -m first`,
    resource: () => k.git(`${work}/app`, { repo: `${work}/origin` }),
  },
  group: { resource: () => k.group('team') },
  groupAbsent: { setup: () => sh`groupadd -g 4732 team; chgrp team /srv`, resource: () => k.groupAbsent('team') },
  helmRelease: { needs: 'api-server', resource: release },
  helmReleaseAbsent: {
    needs: 'api-server',
    before: release,
    resource: ({ kubeconfig, namespace }) => k.helmReleaseAbsent('app', { kubeconfig, namespace }),
  },
  hostname: { resource: () => k.hostname('web1') },
  httpCheck: {
    stubs: { curl: `${hasApplyBegun.text} || exit 7; exec /usr/bin/curl "$@"` },
    resource: ({ url }) => k.httpCheck(url),
  },
  image: {
    stubs: {
      ctr: `for last; do :; done
case " $* " in *' pull '*) echo "$last" >>"$MEMORY/images" ;; *) cat "$MEMORY/images" ;; esac`,
    },
    setup: () => sh`: >"$MEMORY/images"; mkdir /run/containerd
python3 -c 'import socket; socket.socket(socket.AF_UNIX).bind("/run/containerd/containerd.sock")'`,
    resource: () => k.image('team/app:1'),
  },
  ini: { setup: withConf(''), resource: () => k.ini(conf, { section: 'main', values: { a: '1' } }) },
  iniSectionAbsent: { setup: withConf('[main]\na=1\n'), resource: () => k.iniSectionAbsent(conf, 'main') },
  jsonKeys: { setup: withConf('{}\n'), resource: () => k.jsonKeys(conf, { values: { a: 1 } }) },
  kernelModule: { stubs: { modprobe: 'exit 1' }, resource: () => k.kernelModule('overlay', { persist: 'app' }) },
  line: { setup: withConf('a\n'), resource: () => k.line(conf, { line: 'b' }) },
  locally: { hasNoCommand: true, resource: () => k.locally('work', () => 1) },
  manifest: {
    needs: 'api-server',
    resource: ({ kubeconfig, namespace }) =>
      k.manifest('app', {
        kubeconfig,
        documents: [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }],
      }),
  },
  loginCheck: { resource: () => k.withRollback(k.file(conf, { content: 'a\n' }), k.loginCheck()) },
  membershipAbsent: { setup: addUser, resource: () => k.membershipAbsent('al', 'adm') },
  mount: { resource: mount },
  mountAbsent: { before: mount, resource: () => k.mountAbsent(`${work}/data`) },
  mysqlDatabase: { needs: 'mariadb', resource: () => k.mysqlDatabase('shop') },
  mysqlDatabaseAbsent: {
    needs: 'mariadb',
    setup: withSql('CREATE DATABASE shop'),
    resource: () => k.mysqlDatabaseAbsent('shop'),
  },
  mysqlMigrations: {
    needs: 'mariadb',
    setup: withSql('CREATE DATABASE shop'),
    resource: () => k.mysqlMigrations('shop', migrations),
  },
  mysqlRestore: {
    needs: 'mariadb',
    setup: () =>
      sh`mariadb -e 'CREATE DATABASE shop'; printf '%s\n' 'CREATE TABLE t (a int);' '-- Dump completed' >${work}/dump`,
    resource: () => k.mysqlRestore('shop', { path: `${work}/dump` }),
  },
  mysqlGrant: {
    needs: 'mariadb',
    setup: withGrant,
    resource: () => k.mysqlGrant('al', { database: 'shop', privileges: ['SELECT'] }),
  },
  mysqlGrantAbsent: {
    needs: 'mariadb',
    setup: withGrant,
    resource: () => k.mysqlGrantAbsent('al', { database: 'shop' }),
  },
  mysqlUser: { needs: 'mariadb', resource: () => k.mysqlUser('al', { password: secret('example') }) },
  mysqlUserAbsent: { needs: 'mariadb', setup: withGrant, resource: () => k.mysqlUserAbsent('al') },
  noConflictingPackages: { hasNoCommand: true, resource: () => k.noConflictingPackages(['missing'], 'it conflicts') },
  onChange: { resource: () => watched((of) => k.onChange('count', { of, run: counted })) },
  'onChange: fails': { resource: () => watched((of) => k.onChange('count', { of, run: sh`${counted}; exit 1` })) },
  output: { needsOutput: true, resource: () => k.output('count', { run: counted, parse: String }) },
  'output: satisfies its check': {
    needsOutput: true,
    resource: () => k.output('count', { unless: sh`[ -e ${work}/runs ]`, run: counted, parse: String }),
  },
  packageRepo: { needs: 'packages', resource: repository },
  packageRepoAbsent: { needs: 'packages', before: repository, resource: () => k.packageRepoAbsent('sample') },
  pip: { resource: pip },
  pipAbsent: { before: pip, resource: () => k.pipAbsent(`${work}/venv`, { packages: ['tool'] }) },
  pkg: { needs: 'packages', before: repository, resource: () => k.pkg('sample') },
  pkgAbsent: { needs: 'packages', setup: install, resource: () => k.pkgAbsent('sample') },
  pkgFile: { needs: 'packages', resource: ({ folder }) => k.pkgFile(`${folder}/deb/sample_1.0-1_all.deb`) },
  pkgUpgrade: { needs: 'packages', setup: install, before: repository, resource: () => k.pkgUpgrade() },
  postgresDatabase: onPostgres('CREATE USER al', () => k.postgresDatabase('shop', { owner: 'al' })),
  postgresDatabaseAbsent: onPostgres('CREATE DATABASE shop', () => k.postgresDatabaseAbsent('shop')),
  postgresMigrations: onPostgres('', () => k.postgresMigrations('postgres', migrations)),
  postgresRestore: {
    needs: 'postgres',
    setup: () => sh`runuser -u postgres -- psql -c 'CREATE DATABASE shop' -c 'CREATE TABLE t (a int)'
runuser -u postgres -- pg_dump --format=custom >${work}/dump`,
    resource: () => k.postgresRestore('shop', { path: `${work}/dump` }),
  },
  postgresExtension: onPostgres('', () => k.postgresExtension('citext', inPostgres)),
  postgresExtensionAbsent: onPostgres('CREATE EXTENSION citext', () => k.postgresExtensionAbsent('citext', inPostgres)),
  postgresGrant: onPostgres('CREATE USER al', () => k.postgresGrant('al', { ...inPostgres, access: 'read' })),
  postgresGrantAbsent: onPostgres('CREATE USER al; GRANT ALL ON SCHEMA public TO al', () =>
    k.postgresGrantAbsent('al', inPostgres),
  ),
  postgresUser: onPostgres('', () => k.postgresUser('al', { password: secret('example') })),
  postgresUserAbsent: onPostgres('CREATE USER al', () => k.postgresUserAbsent('al')),
  precondition: {
    hasNoCommand: true,
    resource: () => k.precondition('app', 'a', { probe: { script: sh`:`, parse: String }, refuse: () => undefined }),
  },
  reboot: {
    stubs: { systemctl: `case $1 in reboot) echo ran >>${work}/runs; echo new >/run/boot ;; *) echo running ;; esac` },
    setup: () => sh`echo old >/run/boot; mount --bind /run/boot /proc/sys/kernel/random/boot_id`,
    resource: () => k.reboot({ once: 'ticket' }),
  },
  service: {
    needs: 'systemd',
    before: () => k.unit('app.service', { content: `${sleeper}ExecStop=/bin/sh -c 'echo ran >>${work}/runs'\n` }),
    resource: () => [
      k.command('start', { unless: sh`systemctl is-active app`, run: sh`systemctl start app` }),
      watched((restartOn) =>
        k.service('app', {
          restartOn,
          validate: sh`true`,
          verify: k.waitFor('up', { until: sh`true`, seconds: 5, fix: 'start it' }),
        }),
      ),
    ],
  },
  'service: rejects its configuration': {
    needs: 'systemd',
    before: unit,
    resource: () =>
      watched((restartOn) => k.service('app', { running: true, restartOn, validate: sh`! [ -s ${conf} ]` })),
  },
  swapOff: {
    stubs: { swapoff: ':', systemctl: ':' },
    setup: () => sh`mount --bind /dev/null /proc/swaps; echo '/swapfile none swap sw 0 0' >/etc/fstab`,
    resource: () => k.swapOff(),
  },
  symlink: { resource: () => k.symlink(`${work}/link`, 'target') },
  sysctls: {
    setup: () => sh`mount -t tmpfs tmpfs /proc/sys/vm; echo 60 >/proc/sys/vm/swappiness`,
    resource: () => k.sysctls('90-app.conf', { 'vm.swappiness': 10 }),
  },
  takeover: {
    setup: withConf('theirs\n'),
    resource: () => k.takeover('app', { of: [k.file(conf, { content: 'a\n' })], allow: true }),
  },
  timer: { needs: 'systemd', resource: timer },
  timerAbsent: { needs: 'systemd', before: timer, resource: () => k.timerAbsent('job') },
  timezone: { resource: () => k.timezone('Europe/Berlin') },
  tomlKeys: { setup: withConf('b = 1\n'), resource: () => k.tomlKeys(conf, { values: { a: 1 } }) },
  tree: { resource: ({ folder }) => k.tree(`${work}/tree`, { from: `${folder}/chart` }) },
  unarchive: { resource: (f) => k.unarchive(`${work}/tool`, source(f)) },
  unit: { needs: 'systemd', resource: unit },
  unitAbsent: { needs: 'systemd', before: unit, resource: () => k.unitAbsent('app.service') },
  user: { resource: () => k.user('al', { uid: 4731, groups: ['adm'], passwordHash: '$6$salt$hash' }) },
  userAbsent: { setup: addUser, resource: () => k.userAbsent('al') },
  waitFor: {
    resource: () => k.waitFor('the apply', { until: hasApplyBegun, seconds: 5, fix: 'run again' }),
  },
  withRollback: { setup: withConf('a\n'), resource: () => k.withRollback(k.file(conf, { content: 'b\n' })) },
  yamlKeys: { setup: withConf('b: 1\n'), resource: () => k.yamlKeys(conf, { values: { a: 1 } }) },
};

/** Returns a file and a handler of it. */
function watched(handler: (of: readonly AnyResource[]) => AnyResource) {
  const file = k.file(conf, { content: 'a\n' });
  return [file, handler([file])];
}
