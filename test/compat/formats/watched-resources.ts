// The resources behind handler-keys.json in test/fixtures/formats. Changing a case invalidates its recorded keys.

import type * as Konverge from '../../../entries/konverge.ts';
import type * as Kubernetes from '../../../entries/kubernetes.ts';
import type { AnyResource, Probe } from '../../../lib/index.ts';

/** Takes the exports of a release. A case that this release lacks throws. */
export function watchedResources(k: typeof Konverge, kube: typeof Kubernetes): Record<string, () => AnyResource> {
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
  const api = { address: '127.0.0.1', port: 6443 };
  const rollout = { namespace: 'n', workloads: ['daemonset/a', 'deployment/b'], seconds: 1, fix: 'f' };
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
    waitForRollout: () => kube.waitForRollout(rollout, api),
    'waitForRollout with failed hosts': () => kube.waitForRollout({ ...rollout, failedHosts: ['h'] }, api),
    'helmRelease with quotes': () => k.helmReleaseAbsent('h', { ...release, kubeconfig: "/it's $&" }),
    'recursive attributes': () => k.attributes('/a/b', { mode: 0o600, recursive: true }),
    'probe of authorized keys': () => custom(k.authorizedKeys('ada', []).probe),
    'probe of a download': () => custom(k.download('/a/b', source).probe),
    'probe of an archive': () => custom(k.archive('/a', { ...source, name: 'n', members: { b: 'b' } }).probe),
    'command with user and a probe': () => command({ user: 'ada', unless: sh`(${file().probe.script}) | grep -q a` }),
    'probe of a secret file': () => custom(k.file('/etc/a', { content: k.secret('a secret') }).probe),
    authorizedKeys: () => k.authorizedKeys('ada', []),
    compose: () => k.compose('shop', { dir: '/srv/shop' }),
    composeAbsent: () => k.composeAbsent('shop'),
    cronJob: () => k.cronJob('job', { schedule: '@daily', run: sh`r` }),
    firewallRule: () => k.firewallRule('80/tcp', { from: '10.0.0.0/24' }),
    firewallRuleAbsent: () => k.firewallRuleAbsent('80/tcp'),
    ini: () => k.ini('/a/b', { section: 's', values: { a: 1 } }),
    jsonKeys: () => k.jsonKeys('/a/b', { values: { a: 1 } }),
    tomlKeys: () => k.tomlKeys('/a/b', { values: { a: 1 } }),
    yamlKeys: () => k.yamlKeys('/a/b', { values: { a: 1 } }),
    kernelModule: () => k.kernelModule('overlay'),
    pip: () => k.pip('/srv/venv', { packages: ['a==1'] }),
    pipAbsent: () => k.pipAbsent('/srv/venv', { packages: ['a'] }),
    sysctls: () => k.sysctls('90-a.conf', { 'vm.swappiness': 1 }),
    timer: () => k.timer('job', { every: 60, run: sh`r` }),
  };
}
