import { tierOf } from '../../../scripts/test-tiers.ts';
import { read, sources } from '../../architecture/imports.ts';
import type { ContainerName, SystemName } from '../layout.ts';

/** Which tests of the resources run on which system. */

/** Each system, and the host on which it is tested. */
export const testedSystems = { debian11: 'en11', newest: 'en12', el9: 'en10' } as const satisfies Partial<
  Record<SystemName, ContainerName>
>;
export type TestedSystem = keyof typeof testedSystems;
export const isTestedSystem = (name: string): name is TestedSystem => Object.hasOwn(testedSystems, name);

/** These run playbooks against the host, through its sshd and sudo. */
export const labTests: readonly string[] = ['system-resources', 'file-resources', 'service-restarts'].map(
  (name) => `test/faults/${name}.lab.test.ts`,
);

const labPlaybooks = ['system-playbook', 'file-resources/playbook', 'restart-playbook'].map(
  (name) => `test/faults/${name}.ts`,
);

const needsVenv = "The stub's Python has no venv.";
const needsEngine = 'The mirror has neither Docker nor podman.';

interface Exception {
  /** Defaults to all. */
  readonly systems?: readonly TestedSystem[];
  /** Matches paths below test/lib/resources. */
  readonly files?: RegExp;
  /** Matches a test's title, which begins with those of its suites. */
  readonly titles?: RegExp;
  readonly reason: string;
}

/** Those that concern users are also in docs/reference/supported-platforms.md. */
const exceptions: readonly Exception[] = [
  { files: /^busybox\./, reason: "It replaces the system's programs with BusyBox." },
  { files: /^ansible-takeover\./, reason: 'Ansible runs on the controller.' },
  { files: /^files\/ini-values\./, reason: 'It runs no script, and the readers of its files run on the controller.' },
  {
    systems: ['debian11'],
    titles: /(ChallengeResponse|KbdInteractive)Authentication no" wins over/,
    reason: 'Before OpenSSH 8.7, these are two settings.',
  },
  {
    systems: ['debian11'],
    titles: /the role sysctl wins over Debian's files/,
    reason: 'Its protect-links.conf sorts after every numbered file, so the role fails for those keys.',
  },
  { files: /^compose\//, reason: needsEngine },
  { titles: /Docker Compose [\d.]+ resolves each value/, reason: needsEngine },
  {
    systems: ['newest'],
    titles: /ends a stalled pull after/,
    reason: 'Its stub is a copy of sleep, which uutils does not run under another name.',
  },
  { titles: /\bApache\b/, reason: 'The mirror has no Apache.' },
  { titles: /FUSE file system|options that a remount cannot change/, reason: 'The mirror has no sshfs.' },
  {
    systems: ['debian11'],
    titles: /a repository with another codename/,
    reason: 'apt 2.2 refuses the new codename of an unsigned repository only once.',
  },
  { systems: ['debian11', 'newest'], files: /package-dnf/, titles: /\b(dnf|rpm|RPM)\b/, reason: 'They have no dnf.' },
  {
    systems: ['debian11'],
    titles:
      /busybox's wget.* (downloads only a missing file|each kind of transient failure|continues while data arrives)/,
    reason: 'The wget of BusyBox 1.30 takes a connection that closes early for the end of the file.',
  },
  {
    systems: ['debian11'],
    titles: /an upgrade that is kept back is a note/,
    reason: 'apt 2.2 does not list an upgrade that it leaves out for a missing dependency.',
  },
  { systems: ['newest'], titles: /every state of an init script/, reason: 'Its systemd no longer runs init scripts.' },
  { systems: ['newest'], titles: /removes the minimum password age/, reason: 'shadow 4.20 has no such limit.' },
  { systems: ['el9'], titles: /"DebianBanner \w+" wins over/, reason: 'Only Debian patches this keyword into sshd.' },
  {
    systems: ['el9'],
    files: /package-apt|package-marks|apt-sources|^idempotence\/packages/,
    titles: /\b(apt|dpkg)\b/,
    reason: 'It has no apt.',
  },
  {
    systems: ['el9'],
    files: /ufw-packets/,
    titles: /^ ?ufw\b|installs ufw|the ufw that a killed run|adds the other rules|a stopped firewalld is not asked/,
    reason: 'It has no ufw.',
  },
  {
    systems: ['el9'],
    titles: /locks its own login if keys go on working|a list spares another tool's key|keys that sshd ignores fail/,
    reason: "The stub's `sshd -T` has no PAM.",
  },
  {
    systems: ['el9'],
    titles:
      /killed after \d+ steps of a batch|keys that are up to date have the faults|records what an earlier resource/,
    reason: "The stub's `sshd -T` has no PAM, so it ignores the keys of users without a password.",
  },
  { systems: ['el9'], files: /^files\/processes\./, reason: 'Its limits are those of dash.' },
  { systems: ['el9'], files: /^python\//, reason: needsVenv },
  { systems: ['el9'], titles: /every state of an init script/, reason: 'The stub has no chkconfig.' },
  {
    systems: ['debian11', 'el9'],
    titles: /until ssh.socket listens/,
    reason: 'Their sshd does not take its socket from systemd.',
  },
  { systems: ['el9'], titles: /protects what it hides/, reason: 'No package of the stub owns /usr/bin/awk.' },
];

const needsMysql = 'It needs a MariaDB or MySQL server.';
const needsCluster = 'It needs an API server, and runs only kubectl or helm on the host.';
const needsPostgres = 'It needs a PostgreSQL server.';

/** Returns the resources that no test runs on a system, and the reasons. */
export const untestedResources = (system: TestedSystem): Readonly<Record<string, string>> => ({
  acmeCertificate: 'It needs certbot and pebble.',
  acmeCertificateAbsent: 'It needs certbot and pebble.',
  certificate: 'Its tests are in test/applications.',
  compose: needsEngine,
  composeAbsent: needsEngine,
  postgresDatabase: needsPostgres,
  postgresDatabaseAbsent: needsPostgres,
  postgresDump: needsPostgres,
  postgresMigrations: needsPostgres,
  postgresRestore: needsPostgres,
  postgresExtension: needsPostgres,
  postgresExtensionAbsent: needsPostgres,
  postgresGrant: needsPostgres,
  postgresGrantAbsent: needsPostgres,
  postgresUser: needsPostgres,
  postgresUserAbsent: needsPostgres,
  helmRelease: needsCluster,
  helmReleaseAbsent: needsCluster,
  locally: 'It runs on the controller.',
  mysqlDatabase: needsMysql,
  mysqlDatabaseAbsent: needsMysql,
  mysqlDump: needsMysql,
  mysqlMigrations: needsMysql,
  mysqlRestore: needsMysql,
  mysqlGrant: needsMysql,
  mysqlGrantAbsent: needsMysql,
  mysqlUser: needsMysql,
  mysqlUserAbsent: needsMysql,
  ...(system === 'el9' && { pip: needsVenv, pipAbsent: needsVenv }),
});

const exceptionsOf = (system: TestedSystem): readonly Exception[] =>
  exceptions.filter(({ systems }) => systems?.includes(system) ?? true);

const folder = 'test/lib/resources';

const runsScripts = (path: string): boolean => tierOf(path) !== 'unit' || read(path).includes('resource-harness');

/** Returns the tests that run inside the host, where its programs run their scripts. */
export const hostTests = (system: TestedSystem): readonly string[] =>
  sources([folder])
    .filter((path) => path.endsWith('.test.ts') && runsScripts(path))
    .filter((path) => !exceptionsOf(system).some(({ files }) => files?.test(path.slice(folder.length + 1))));

/** Returns the files that declare the resources of a system's tests. */
export const testSources = (system: TestedSystem): readonly string[] => [...labPlaybooks, ...hostTests(system)];

/** Returns the value of vitest's `--testNamePattern` that skips the exceptions. */
export function titlePattern(system: TestedSystem): string {
  const skipped = exceptionsOf(system).flatMap(({ titles }) => titles?.source ?? []);
  return `^(?!.*(?:${skipped.join('|')}))`;
}
