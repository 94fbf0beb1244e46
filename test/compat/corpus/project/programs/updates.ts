// An earlier release starts the work, and the checkout must continue as that release would have.

import * as k from 'konverge';
import { sh } from 'konverge';
import { ensures, interruption, type Program, type Programs, served, unitIs } from '../program.ts';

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

/** The same for a service that the earlier release has started. */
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

export const updates: Programs = {
  'update: a pending restart without a start record': pending('restartOn', config),
  'update: a pending reload without a start record': pending('reloadOn', () => k.line('/srv/app.conf', { line: 'b' })),
  'update: a pending restart with a start record': pendingWithRecord('restartOn'),
  'update: a pending reload with a start record': pendingWithRecord('reloadOn'),
  'update: a pending restart for a removed file': pending('restartOn', () => k.absent('/srv/app.conf')),
  'update: a pending restart for a command': pending('restartOn', () =>
    k.command('once', { unless: sh`test -e /srv/done`, run: sh`touch /srv/done` }),
  ),
  'update: a pending restart for a custom resource': pending('restartOn', () => custom('/srv/new', k.stat('/srv/new'))),
  'update: pending handlers of built-in resources': { ...builtIn, ...pendingHandlers(builtInResources) },
  'update: pending handlers of custom resources': pendingHandlers(() => [
    custom('/srv/stat', k.stat('/srv/stat')),
    custom('/srv/follow', k.stat('/srv/follow', { follow: true })),
    custom('/srv/content', k.fileContent('/srv/content')),
    custom('/srv/own', { script: sh`cat /srv/own; true`, parse: (out) => out.toString() || undefined }),
  ]),
  'update: pending handlers of custom resources with the probes of files': {
    ...builtIn,
    ...pendingHandlers(() =>
      [
        k.file('/srv/private', { content: k.secret('a secret text'), mode: 0o640, group: 'app' }),
        ...builtInResources().filter(({ kind }) =>
          /^(file|directory|line|tree|download|(un)?archive|sysctls|mount|user|group)$/.test(kind),
        ),
      ].map(borrow),
    ),
  },
  // Since this release, no change of a probe's text can lose a handler.
  'update: pending handlers of custom resources with the probe of each built-in one': {
    since: 'c7a1e1a1',
    ...builtIn,
    ...pendingHandlers(() => builtInResources().map(borrow)),
  },
  'update: a pending rollback': {
    ...running,
    previous: interrupted,
    role: ensures(() =>
      [config()].map((file) => [file, interruption(), k.service('app', { restartOn: [file], validate: sh`false` })]),
    ),
    failsWith: 'rolled back',
  },
  'update: a converged host runs no handler': {
    ...builtIn,
    previous: {},
    role: ensures(() => {
      const resources = [...builtInResources(), custom('/srv/stat', k.stat('/srv/stat'))];
      return [resources, resources.map(handled), k.service('app', { restartOn: resources })];
    }),
    changesNothing: true,
  },
  'update: --resume finishes the run of a journal': {
    previous: interrupted,
    flags: ['--resume'],
    role: ensures(() => [config(), interruption(), k.file('/srv/after', { content: '' })]),
  },
  'update: a saved plan': plan('greeting: hello\n'),
  'update: a saved plan of a cluster project': plan(
    'versions: { kubernetes: "1.34.3" }\n',
    '--inventory',
    'cluster-hosts.ts',
  ),
};
