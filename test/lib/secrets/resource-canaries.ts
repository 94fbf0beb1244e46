// What resources.servers.test.ts runs: for each resource, the ways in which a secret can reach it.

import { hash } from 'node:crypto';
import { acceptNotes, type Ensurable, type RoleContext, type Secret, secretText, sh } from '../../../lib/index.ts';
import * as k from '../../support/all-resources.ts';

/** It is only in files on the host, so nothing masks it. */
export const oldCanary = 'old-c4n4ry-5d1e07';
export const newCanary = 'new-c4n4ry-9b42af';

interface Given {
  readonly token: Secret<string>;
  /** A server that answers with the request's headers. */
  readonly url: string;
  readonly context: RoleContext;
  /** Of an API server that has the Secret `old`. It is empty without `onApiServer`. */
  readonly kubeconfig: string;
}

export interface CanaryCase {
  readonly title: string;
  readonly onPostgres?: true;
  readonly onApiServer?: true;
  readonly onMariadb?: true;
  /** An existing file. */
  readonly file?: readonly [path: string, content: string, mode: number];
  readonly create: (given: Given) => Ensurable | Promise<Ensurable>;
  /** The run fails with this text. Otherwise it must change the host. */
  readonly failsWith?: string;
}

const chart = `${import.meta.dirname}/canary-chart`;
const path = '/etc/canary/app.conf';
/** Only root can enter its directory. */
export const inPrivateDirectory = '/etc/canary/private/app.conf';

const oldText = (content: string, create: (path: string) => Ensurable): readonly CanaryCase[] => [
  { title: 'a private file', file: [path, content, 0o600], create: () => create(path) },
  {
    title: 'a file in a private directory',
    file: [inPrivateDirectory, content, 0o644],
    create: () => create(inPrivateDirectory),
  },
];

const replaces = (file: string, content: string, create: () => Ensurable): CanaryCase => ({
  title: 'replaces a private file',
  file: [file, content, 0o600],
  create,
});

const keys = (resource: typeof k.jsonKeys | typeof k.ini, withPassword: (value: string) => string) => [
  ...oldText(withPassword(oldCanary), (file) => resource(file, { values: { password: 'none' } })),
  {
    title: 'a secret in a new file',
    create: ({ token }: Given) => resource(path, { values: { password: token }, create: true }),
  },
  {
    title: 'a secret in a public file',
    file: [path, withPassword('none'), 0o644] as const,
    create: ({ token }: Given) => resource(path, { values: { password: token } }),
    failsWith: 'every user can read',
  },
];

const printsSecrets = (token: Secret<string>) => ({
  env: { TOKEN: token },
  stdin: token,
  run: sh`echo "$TOKEN"; cat >&2; exit 9`,
});

const refusesSecret = (create: (env: { TOKEN: string }) => Ensurable): CanaryCase => ({
  title: 'a secret in env',
  create: ({ token }) => create({ TOKEN: token as never }),
  failsWith: 'secret',
});

const publicKey = (byte: number): string =>
  `ssh-ed25519 ${Buffer.concat([Buffer.from('\0\0\0\vssh-ed25519\0\0\0 '), Buffer.alloc(32, byte)]).toString('base64')}`;
const keysFile = `environment="TOKEN=${oldCanary}" ${publicKey(1)}\n`;
const blockFile = `A=${oldCanary}\n# BEGIN a (konverge)\nB=${oldCanary}\n# END a (konverge)\n`;
const fstab = `//nas/a /mnt/a cifs password=${oldCanary} 0 0\n`;
const source = (url: string) => ({ urls: [url], sha256: hash('sha256', 'other') });

export const canaryCases: { readonly [Name in keyof typeof k]?: readonly CanaryCase[] } = {
  mysqlUser: [{ title: 'a password', onMariadb: true, create: ({ token }) => k.mysqlUser('ada', { password: token }) }],
  file: [
    ...oldText(`PASSWORD=${oldCanary}\n`, (file) =>
      k.file(file, { content: 'PORT=1\n', ...(file === path && { mode: 0o600 }) }),
    ),
    replaces(path, `PASSWORD=${oldCanary}\n`, () => k.file(path, { content: 'PORT=1\n' })),
    { title: 'a secret', create: ({ token }) => k.file(path, { content: token, mode: 0o640 }) },
    {
      title: 'a secret without a mode',
      create: ({ token }) => k.file(path, { content: token }),
      failsWith: 'every user can read',
    },
  ],
  envFile: [
    replaces(path, `PASSWORD=${oldCanary}\n`, () => k.envFile(path, { PORT: 1 }, { reader: 'systemd' })),
    { title: 'a secret', create: ({ token }) => k.envFile(path, { TOKEN: token }, { reader: 'systemd' }) },
  ],
  unit: [
    replaces('/etc/systemd/system/canary.service', `[Service]\nEnvironment=A=${oldCanary}\n`, () =>
      k.unit('canary.service', { content: '[Service]\n' }),
    ),
    {
      title: 'a secret',
      create: ({ token }) =>
        k.unit('canary.service', { content: secretText`[Service]\nEnvironment=A=${token}\n` as never }),
      failsWith: 'every user can read',
    },
  ],
  line: oldText(`A=${oldCanary}\nB=${oldCanary}\n`, (file) => k.line(file, { line: 'B=', match: /^B=/ })),
  block: oldText(blockFile, (file) => k.block(file, { name: 'a', content: 'B=' })),
  blockAbsent: oldText(blockFile, (file) => k.blockAbsent(file, 'a')),
  edit: oldText(`A=${oldCanary}\n`, (file) => k.edit(file, { name: 'a', each: (text) => text.replace(/^A/, 'B') })),
  ini: keys(k.ini, (value) => `password = ${value}\n`),
  iniSectionAbsent: oldText(`[a]\npassword = ${oldCanary}\n`, (file) => k.iniSectionAbsent(file, 'a')),
  jsonKeys: keys(k.jsonKeys, (value) => `{ "password": "${value}" }\n`),
  yamlKeys: keys(k.yamlKeys, (value) => `password: ${value}\n`),
  tomlKeys: keys(k.tomlKeys, (value) => `password = "${value}"\n`),
  authorizedKeys: oldText(keysFile, (file) => k.authorizedKeys('root', [publicKey(2)], { path: file })),
  authorizedKeysAbsent: oldText(keysFile, (file) => k.authorizedKeysAbsent('root', [publicKey(1)], { path: file })),
  mount: [replaces('/etc/fstab', fstab, () => k.mount('/etc/canary/mnt', { source: 'tmpfs', type: 'tmpfs' }))],
  mountAbsent: [replaces('/etc/fstab', fstab, () => k.mountAbsent('/mnt/a'))],
  swapOff: [replaces('/etc/fstab', `${fstab}/swapfile none swap sw 0 0\n`, () => k.swapOff())],
  sysctls: [replaces('/etc/sysctl.d/canary.conf', `# ${oldCanary}\n`, () => k.sysctls('canary.conf', { 'vm.a': 1 }))],
  kernelModule: [
    replaces('/etc/modules-load.d/canary.conf', `# ${oldCanary}\n`, () =>
      k.kernelModule('overlay', { persist: 'canary' }),
    ),
  ],
  packageRepo: [
    {
      ...replaces('/etc/apt/sources.list.d/canary.sources', `URIs: file:/${oldCanary}\n`, () =>
        k.packageRepo('canary', {
          deb: { uri: 'file:///nonexistent', suite: '/', key: { text: '-----BEGIN PGP PUBLIC KEY BLOCK-----' } },
        }),
      ),
      failsWith: 'repository canary',
    },
  ],
  cronJob: [
    replaces('/etc/cron.d/canary', `@daily root A=${oldCanary} true\n`, () =>
      acceptNotes(k.cronJob('canary', { schedule: '0 1 * * *', run: sh`:` }), 'cron-jobs-replaced'),
    ),
    refusesSecret((env) => k.cronJob('canary', { schedule: '0 1 * * *', run: sh`:`, env })),
  ],
  timer: [
    replaces('/etc/systemd/system/canary.timer', `# ${oldCanary}\n`, () =>
      k.timer('canary', { onCalendar: 'daily', run: sh`:` }),
    ),
    refusesSecret((env) => k.timer('canary', { onCalendar: 'daily', run: sh`:`, env })),
  ],
  takeover: [
    replaces(path, `PASSWORD=${oldCanary}\n`, () => {
      const config = k.file(path, { content: 'PORT=1\n', mode: 0o600, backup: true });
      return [k.takeover('canary', { of: [config], allow: true }), config];
    }),
  ],
  compose: [refusesSecret((env) => k.compose('canary', { dir: '/etc/canary', env }))],
  git: [refusesSecret((env) => k.git('/etc/canary/git', { repo: 'file:///nonexistent', ref: 'main', env }))],
  command: [
    {
      title: 'prints its secrets',
      create: ({ token }) => k.command('a', { ...printsSecrets(token), unless: sh`false` }),
      failsWith: '•••••',
    },
  ],
  commandOnce: [
    {
      title: 'prints its secrets',
      create: ({ token }) => k.commandOnce('a', { ...printsSecrets(token), once: '001' }),
      failsWith: '•••••',
    },
  ],
  output: [
    {
      title: 'prints its secrets',
      create: ({ token }) => k.output('a', { ...printsSecrets(token), parse: String }),
      failsWith: '•••••',
    },
  ],
  onChange: [
    {
      title: 'prints its secrets',
      create({ token }) {
        const config = k.file(path, { content: 'PORT=1\n' });
        return [config, k.onChange('a', { ...printsSecrets(token), of: [config] })];
      },
      failsWith: '•••••',
    },
  ],
  waitFor: [
    {
      title: 'prints its secret',
      create: ({ token }) =>
        k.waitFor('a', { env: { TOKEN: token }, until: sh`echo "$TOKEN"; false`, seconds: 1, fix: 'wait' }),
      failsWith: '•••••',
    },
  ],
  pip: [
    {
      title: 'a stub of Python prints its secret',
      file: ['/etc/canary/python', '#!/bin/sh\necho "token $TOKEN" >&2; exit 9\n', 0o755],
      create: ({ token }) =>
        k.pip('/etc/canary/venv', { packages: ['a'], python: '/etc/canary/python', env: { TOKEN: token } }),
      failsWith: 'token',
    },
  ],
  httpCheck: [
    {
      title: 'the server repeats a header',
      create: ({ token, url }) => k.httpCheck(url, { headers: { Token: token }, contains: 'other', seconds: 1 }),
      failsWith: 'other',
    },
  ],
  download: [
    {
      title: 'the server repeats a header',
      create: ({ token, url }) => k.download(path, { ...source(url), headers: { Token: token } }),
      failsWith: 'sha256',
    },
  ],
  postgresUser: [
    { title: 'a password', onPostgres: true, create: ({ token }) => k.postgresUser('ada', { password: token }) },
  ],
  user: [{ title: 'a password', create: ({ token }) => k.user('canary', { password: token, createHome: false }) }],
  manifest: [
    {
      title: 'replaces the value of a Secret',
      onApiServer: true,
      create: ({ token, kubeconfig }) =>
        k.manifest('old', {
          kubeconfig,
          documents: [
            {
              apiVersion: 'v1',
              kind: 'Secret',
              metadata: { name: 'old', namespace: 'default' },
              stringData: { token },
            },
          ],
        }),
    },
  ],
  helmRelease: [
    {
      title: 'a value reaches a Secret and a ConfigMap',
      onApiServer: true,
      create: ({ token, kubeconfig }) =>
        k.helmRelease('app', {
          kubeconfig,
          namespace: 'default',
          chart: { path: chart },
          values: { token },
          wait: false,
        }),
    },
  ],
  secretFileContent: [
    {
      title: 'is copied without a mode',
      file: [path, oldCanary, 0o600],
      create: async ({ context }) =>
        k.file('/etc/canary/copy', { content: (await context.read(k.secretFileContent(path))) ?? '' }),
      failsWith: 'every user can read',
    },
  ],
};

/** These take no secret and show no old text. secret-options.test.ts checks the first. */
export const withoutSecrets: readonly string[] = `acmeCertificate acmeCertificateAbsent certificate
  absent archive attributes composeAbsent cronJobAbsent directory disks fetch fileContent find firewallEnabled firewallRule
  firewallRuleAbsent group groupAbsent groupInfo helmReleaseAbsent hostname image locally loginCheck membershipAbsent mounts
  mysqlDatabase mysqlDatabaseAbsent mysqlGrant mysqlGrantAbsent mysqlUserAbsent
  noConflictingPackages packageRepoAbsent packageVersion pipAbsent pkg pkgAbsent pkgFile pkgUpgrade precondition reboot
  postgresDatabase postgresDatabaseAbsent postgresExtension postgresExtensionAbsent
  postgresGrant postgresGrantAbsent postgresUserAbsent
  removal service stat symlink timerAbsent timezone tree unarchive unitAbsent userAbsent userInfo withRollback`.split(
  /\s+/,
);
