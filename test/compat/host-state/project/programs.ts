// The last release starts the work, and the checkout must continue as that release would have.

import { type ChildProcess, spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import * as k from 'konverge';
import { sh } from 'konverge';
import { ensures, interruption, type Program, served, unitIs } from './program.ts';

/** A user's resource. Its probe is built in, so konverge's scripts must not be part of its identity. */
const custom = <State>(path: string, probe: k.Probe<State | undefined>): k.Resource<State | undefined> => ({
  kind: 'marker',
  id: path,
  probe,
  diff: (found) => (found === undefined ? [{ path: 'create' }] : []),
  apply: async (host) => {
    await host.run(sh`echo created >${path}`);
  },
});

/** A user's resource that is made of the parts of a built-in one, without its evidence. */
const borrow = (resource: k.AnyResource): k.AnyResource => ({
  kind: `custom ${resource.kind}`,
  id: resource.id,
  probe: resource.probe,
  diff: (state, prior) => resource.diff(state, prior),
  apply: (host, state, prior) => resource.apply(host, state, prior),
});

const config = (content = 'new\n') => k.file('/srv/app.conf', { content });
const running = { files: { '/srv/app.conf': 'old\n' }, setup: unitIs('active') };
const interrupted = { failsWith: 'interruption failed' };

/** The previous run fails after it has changed the resource, and before the service has loaded it. */
const pending = (option: 'restartOn' | 'reloadOn', watched: () => k.AnyResource): Program => ({
  ...running,
  previous: interrupted,
  role: ensures(() => [watched()].map((each) => [each, interruption(), k.service('app', { [option]: [each] })])),
});

/** The same for a service that the last release has started. */
const pendingWithRecord = (option: 'restartOn' | 'reloadOn'): Program => ({
  ...pending(option, config),
  setup: unitIs('inactive'),
  previous: {
    ...interrupted,
    after: ensures(() => [config('old\n')].map((old) => [old, k.service('app', { running: true, [option]: [old] })])),
  },
});

const handled = (resource: k.AnyResource) =>
  k.onChange(`${resource.kind} ${resource.id}`, {
    of: [resource],
    run: sh`echo ${resource.kind} ${resource.id} >>/srv/handled`,
  });

/** The previous run fails after it has changed the resources, and before their handlers have run. */
const pendingHandlers = (watched: () => readonly k.AnyResource[]): Program => ({
  previous: interrupted,
  role: ensures(() => {
    const resources = watched();
    return [resources, interruption(), resources.map(handled)];
  }),
});

const builtIn = {
  files: {
    ...Object.fromEntries(
      ['line', 'block', 'edit', 'ini', 'absent', 'attributes'].map((name) => [`/srv/${name}`, 'a\n']),
    ),
    '/srv/role/files/static/page': 'page\n',
    '/etc/fstab': '',
    '/proc/sys/vm/swappiness': '60\n',
  },
  setup: `git init -q /srv/origin; git -C /srv/origin commit -qm first --allow-empty\n${unitIs('active')}`,
};
const privateFile = () => k.file('/srv/private', { content: k.secret('a secret text'), mode: 0o640, group: 'app' });
const builtInResources = () => [
  config(),
  k.directory('/srv/directory'),
  k.symlink('/srv/symlink', 'app.conf'),
  k.absent('/srv/absent'),
  k.attributes('/srv/attributes', { mode: 0o600 }),
  k.line('/srv/line', { line: 'b' }),
  k.block('/srv/block', { name: 'b', content: 'b\n' }),
  k.edit('/srv/edit', { name: 'b', each: () => 'b' }),
  k.ini('/srv/ini', { section: 'b', values: { b: 1 } }),
  k.tree('/srv/tree', { from: 'static' }),
  k.download('/srv/download', served('tool.zip')),
  k.archive('/srv/archive', { name: 'tool', ...served('tool.tar.gz'), members: { 'tool-1.0/bin/tool': 'tool' } }),
  k.unarchive('/srv/unarchive', served('tool.tar.gz')),
  k.unit('app.service', { content: '[Service]\nExecStart=/bin/true\n' }),
  k.timer('job', { every: 60, run: sh`true` }),
  k.cronJob('job', { schedule: '@daily', run: sh`true` }),
  k.sysctls('90-app.conf', { 'vm.swappiness': 10 }),
  k.mount('/srv/mount', { source: 'tmpfs', type: 'tmpfs', mounted: false }),
  k.group('team', { gid: 4301 }),
  k.user('app', { shell: '/bin/bash' }),
  k.git('/srv/git', { repo: 'file:///srv/origin' }),
  k.command('plain', { unless: sh`test -e /srv/plain`, run: sh`touch /srv/plain` }),
  k.command('as user', {
    user: 'app',
    cwd: '/srv/home/app',
    env: { A: 'b' },
    unless: sh`test -e done`,
    run: sh`touch done`,
  }),
  k.commandOnce('once', { once: '1', run: sh`echo ran >>/srv/once` }),
  k.output('output', { unless: sh`test -e /srv/output`, run: sh`touch /srv/output`, parse: String }),
];

const planned = ensures(() => [
  config(),
  k.ini('/srv/settings', { section: 'main', values: { port: 80 } }),
  k.command('once', { unless: sh`test -e /srv/done`, run: sh`touch /srv/done` }),
]);
const plan = (vars: string, ...flags: readonly string[]): Program => ({
  files: { '/srv/settings': '[main]\r\nport=1', '/srv/group_vars/all.yaml': vars },
  previous: { flags: [...flags, '--check', '--out', '/srv/plan.json'] },
  flags: [...flags, '--plan', '/srv/plan.json'],
  role: planned,
});

const withSecret = () => ({
  user: 'app',
  cwd: '/srv/home/app',
  shell: 'bash',
  env: { A: `it's "50%"`, TOKEN: k.secret('env-secret') },
});

const jobs = ensures(() => {
  const options = { user: 'app', cwd: '/srv/home/app', env: { A: `it's "50%"` } };
  const timing = { onCalendar: '02:30', persistent: false, randomizedDelay: 60, timeout: 600 };
  return [
    k.timer('job', {
      ...options,
      ...timing,
      envFile: '/srv/env',
      // One statement: the update rewrites a job with several, so that it stops at a failure.
      run: sh`printf '%s\n' "$A
$(date)"`,
    }),
    k.cronJob('short', { schedule: '@daily', user: 'app', mailTo: '', run: sh`date +%F` }),
    k.cronJob('long', { ...options, schedule: '@daily', run: sh`echo "$A"` }),
  ];
});

const repository = () =>
  k.packageRepo('sample', {
    deb: { uri: 'file:///srv/fixtures/deb/', suite: '/', key: { text: readFileSync('/srv/fixtures/key.asc', 'utf8') } },
  });
const heldPackage = ensures(() => [repository(), k.pkg('sample', { version: '1.0', hold: true })]);

const kubeconfig = '/srv/fixtures/admin.conf';

/** Tests share this machine's processes, so the user has a uid that no other test uses. */
const uid = (): number => 100_000 + Number.parseInt(hash('sha256', `${process.env['NAMESPACE']}`).slice(0, 5), 16);

let userProcess: ChildProcess | undefined;

/** Starts a process of the user, as a stub of a service. Returns the resource that stops it. */
function startService(): k.AnyResource {
  const service = userProcess ?? spawn('sleep', ['600'], { uid: uid(), stdio: 'ignore' });
  userProcess = service;
  return k.locally('stop the service', () => service.kill() && once(service, 'exit'));
}

const account = () => [
  k.command('add oldapp', { unless: sh`id oldapp`, run: sh`useradd -r -l -N -M -u ${uid()} oldapp` }),
  k.directory('/srv/home/oldapp', { owner: 'oldapp' }),
];

/** By their titles. */
export const programs: Readonly<Record<string, Program>> = {
  'a pending restart without a start record': pending('restartOn', config),
  'a pending reload without a start record': pending('reloadOn', () => k.line('/srv/app.conf', { line: 'b' })),
  'a pending restart with a start record': pendingWithRecord('restartOn'),
  'a pending reload with a start record': pendingWithRecord('reloadOn'),
  'a pending restart for a removed file': pending('restartOn', () => k.absent('/srv/app.conf')),
  'a pending restart for a command': pending('restartOn', () =>
    k.command('once', { unless: sh`test -e /srv/done`, run: sh`touch /srv/done` }),
  ),
  'a pending restart for a custom resource': pending('restartOn', () => custom('/srv/new', k.stat('/srv/new'))),
  'pending handlers of built-in resources': { ...builtIn, ...pendingHandlers(builtInResources) },
  'pending handlers of custom resources': pendingHandlers(() => [
    custom('/srv/stat', k.stat('/srv/stat')),
    custom('/srv/follow', k.stat('/srv/follow', { follow: true })),
    custom('/srv/content', k.fileContent('/srv/content')),
    custom('/srv/own', { script: sh`cat /srv/own; true`, parse: (out) => out.toString() || undefined }),
  ]),
  'pending handlers of custom resources with the probe of each built-in one': {
    ...builtIn,
    ...pendingHandlers(() => [privateFile(), ...builtInResources()].map(borrow)),
  },
  'a pending rollback': {
    ...running,
    previous: interrupted,
    role: ensures(() =>
      [config()].map((file) => [file, interruption(), k.service('app', { restartOn: [file], validate: sh`false` })]),
    ),
    failsWith: 'rolled back',
  },
  'a converged host runs no handler': {
    ...builtIn,
    previous: {},
    role: ensures(() => {
      const resources = [...builtInResources(), custom('/srv/stat', k.stat('/srv/stat'))];
      return [resources, resources.map(handled), k.service('app', { restartOn: resources })];
    }),
    changesNothing: true,
  },
  '--resume finishes the run of a journal': {
    previous: interrupted,
    flags: ['--resume'],
    role: ensures(() => [config(), interruption(), k.file('/srv/after', { content: '' })]),
  },
  'a saved plan': plan('greeting: hello\n'),
  'a saved plan of a cluster project': plan('versions: { kubernetes: "1.34.3" }\n', '--inventory', 'cluster-hosts.ts'),
  'a pending handler of scripts with secret variables': {
    previous: interrupted,
    role: ensures(() => {
      const watched = [
        k.command('seed', { ...withSecret(), unless: sh`test -e seeded`, run: sh`echo "$TOKEN" >>seeded` }),
        k.output('key', { ...withSecret(), unless: sh`test -e key`, run: sh`echo ran >>key`, parse: String }),
      ];
      return [watched, interruption(), watched.map(handled)];
    }),
  },
  'a restart after a manual edit is reverted': {
    files: running.files,
    setup: unitIs('inactive'),
    previous: {
      role: ensures(() => [config()].map((file) => [file, k.service('app', { running: true, restartOn: [file] })])),
    },
    async role({ ensure }) {
      await ensure(
        k.command('edit', { unless: sh`test -e /srv/edited`, run: sh`echo edited | tee /srv/edited >/srv/app.conf` }),
      );
      const file = config();
      await ensure(file, k.service('app', { running: true, restartOn: [file] }));
    },
  },
  'jobs with every option stay as they are': {
    setup: unitIs('active'),
    previous: {},
    role: jobs,
    changesNothing: true,
  },
  'cronJobAbsent removes a job': {
    previous: { role: jobs },
    setup: unitIs('active'),
    role: ensures(() => k.cronJobAbsent('long')),
  },
  'a held package stays as it is': {
    previous: {},
    role: heldPackage,
    inspect: "dpkg-query -W -f '${Version} ${Status}' sample",
  },
  'packageRepoAbsent removes a repository': {
    previous: { role: ensures(repository) },
    role: ensures(() => k.packageRepoAbsent('sample')),
  },
  'a Helm release gets no new revision': {
    needsApiServer: true,
    previous: {},
    role: ensures(() =>
      k.helmRelease('kept', {
        kubeconfig,
        namespace: `${process.env['NAMESPACE']}`,
        chart: { path: '/srv/fixtures/chart' },
        values: { greeting: 'no' },
        wait: false,
      }),
    ),
    inspect: `kubectl --kubeconfig ${kubeconfig} -n "$NAMESPACE" get configmaps,secrets -o custom-columns=:.kind,:.metadata.name,:.data.greeting`,
  },
  'a saved plan that first stops the service of a user, and then removes it': {
    previous: { after: ensures(account), flags: ['--check', '--out', '/run/plan.json'] },
    flags: ['--plan', '/run/plan.json'],
    role: ensures(() => [startService(), k.userAbsent('oldapp', { removeHome: true })]),
  },
};
