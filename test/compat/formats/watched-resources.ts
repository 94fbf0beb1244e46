// The resources behind handler-keys.json in test/fixtures/formats. Changing a case invalidates its recorded keys.

import type * as Konverge from '../../../entries/konverge.ts';
import type { AnyResource, Probe } from '../../../lib/index.ts';

/** @param k - the exports of a release. A case that this release lacks throws. */
export function watchedResources(k: typeof Konverge): Record<string, () => AnyResource> {
  const { sh } = k;
  const custom = (probe: Probe<unknown>): AnyResource => ({
    kind: 'custom',
    id: 'x',
    probe,
    diff: () => [],
    apply: () => Promise.resolve(),
  });
  const file = () => k.file('/etc/a', { content: 'a' });
  const command = (options = {}) => k.command('c', { run: sh`r`, unless: sh`test -e ${'a b'}`, ...options });
  const source = { urls: ['http://127.0.0.1:1/a'], sha256: 'a'.repeat(64) };
  const release = { kubeconfig: '/k', namespace: 'n' };
  const watched = () => [file(), command(), custom(k.stat('/a')), k.absent('/a/b')];
  return {
    stat: () => custom(k.stat('/srv/app')),
    'stat with quotes': () => custom(k.stat("/a b/it's $&", { follow: true })),
    find: () => custom(k.find('/a')),
    'find at any depth': () => custom(k.find('/a', { depth: Number.POSITIVE_INFINITY })),
    fileContent: () => custom(k.fileContent('/a/b')),
    secretFileContent: () => custom(k.secretFileContent('/a/b')),
    userInfo: () => custom(k.userInfo('ada')),
    groupInfo: () => custom(k.groupInfo(100)),
    disks: () => custom(k.disks()),
    mounts: () => custom(k.mounts()),
    packageVersion: () => custom(k.packageVersion('nginx')),
    'own probe': () => custom({ script: sh`cat /a`, parse: String }),
    'combined probes': () =>
      custom({
        script: sh`(${k.stat('/a').script}); (${k.find('/b').script}); ${k.groupInfo('g').script}`,
        parse: String,
      }),
    'probe of a file': () => custom(file().probe),
    command,
    'command with cwd and env': () => command({ cwd: '/a', env: { A: '1', LANG: 'C.UTF-8' } }),
    'command with user': () => command({ user: 'ada' }),
    output: () => k.output('o', { run: sh`r`, parse: String }),
    'output with unless': () => k.output('o', { run: sh`r`, unless: sh`u`, parse: String }),
    locally: () => k.locally('l', () => 1),
    service: () => k.service('s', { running: true }),
    'service with watches': () => k.service('s', { restartOn: watched(), reloadOn: [file()], validate: sh`v` }),
    'service of a user': () => k.service('s', { user: 'ada', restartOn: watched() }),
    onChange: () => k.onChange('n', { of: watched(), run: sh`x` }),
    packageRepo: () =>
      k.packageRepo('r', { deb: { uri: 'http://127.0.0.1:1/', suite: './', key: { url: 'http://127.0.0.1:1/k' } } }),
    image: () => k.image('example.com/a:1', {}),
    httpCheck: () => k.httpCheck('http://127.0.0.1:1/', {}),
    manifest: () =>
      k.manifest('m', {
        kubeconfig: '/k',
        documents: [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'a' } }],
      }),
    helmRelease: () =>
      k.helmRelease('h', { ...release, chart: { url: 'http://127.0.0.1:1/a.tgz', sha256: source.sha256 } }),
    helmReleaseAbsent: () => k.helmReleaseAbsent('h', release),
    pkg: () => k.pkg('nginx'),
    pkgAbsent: () => k.pkgAbsent('nginx'),
    pkgUpgrade: () => k.pkgUpgrade(),
    user: () => k.user('ada', {}),
    group: () => k.group('ops'),
    git: () => k.git('/srv/g', { repo: '/srv/r' }),
    directory: () => k.directory('/a/b'),
    absent: () => k.absent('/a/b'),
    edit: () => k.edit('/a/b', { name: 'n', each: (line) => line }),
    attributes: () => k.attributes('/a/b', { mode: 0o600 }),
    unarchive: () => k.unarchive('/a/b', source),
    swapOff: () => k.swapOff(),
    mountAbsent: () => k.mountAbsent('/mnt/a'),
  };
}
