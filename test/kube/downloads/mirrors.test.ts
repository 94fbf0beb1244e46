import { expect, test } from 'vitest';
import { withLayoutHint } from '../../../kube/downloads/layout-hint.ts';
import {
  dnsImageOnMirror,
  imageOnMirror,
  mirrorVar,
  namedMirrors,
  resolveMirror,
} from '../../../kube/downloads/mirrors.ts';
import { calicoRegistries } from '../../../kube/downloads/sources.ts';
import { resolveKubernetes } from '../../../kube/kubeadm/defaults.ts';
import { knownMinors } from '../../../kube/releases/index.ts';
import { KonvergeError } from '../../../lib/index.ts';
import { appendVars } from '../../cluster/checks/invalid-case.ts';
import { loadProblems } from '../../support/inventory.ts';

const resolve = (mirror: unknown) => resolveMirror({ mirror: mirrorVar.parse(mirror) });
const required = { kubernetesPackages: 'https://m.test', releases: 'https://m.test', imageRepository: 'm.test' };

test.each(['upstream', 'aliyun'] as const)('a map that only extends %s equals it', (name) => {
  expect(resolve({ extends: name })).toEqual({ ...namedMirrors[name], extends: name });
  const mirror = mirrorVar.parse({ extends: name });
  expect(mirrorVar.parse(mirror)).toEqual(mirror);
  for (const [, { set: versions }] of knownMinors())
    expect(calicoRegistries({ versions, mirror })).toEqual(calicoRegistries({ versions, mirror: name }));
});

test('a map that replaces Debian inherits Rocky Linux, but not the security archive', () => {
  expect(resolve({ extends: 'aliyun', packageMirror: { debian: 'https://m.test' } }).packageMirror).toEqual({
    debian: 'https://m.test',
    rocky: 'https://mirrors.aliyun.com/rockylinux',
    frozen: false,
  });
});

test.each([
  [{}, 'coredns', 'dns/cache'],
  [{ imageRepository: namedMirrors.aliyun.imageRepository }, 'coredns', 'dns/cache'],
  [{ extends: 'aliyun' }, 'coredns', 'dns/cache'],
  [{ extends: 'upstream' }, 'coredns', 'dns/cache'],
  [{ imageLayout: 'flat' }, 'coredns', 'cache'],
  [{ imageLayout: 'upstream' }, 'coredns/coredns', 'dns/cache'],
])('a repository with %j has %s and %s', (keys, coredns, cache) => {
  const mirror = resolve({ ...required, ...keys });
  expect(['coredns/coredns', 'dns/cache'].map((path) => imageOnMirror(mirror, `registry.k8s.io/${path}:1`))).toEqual(
    [coredns, cache].map((path) => `${mirror.imageRepository}/${path}:1`),
  );
});

test.each(['upstream', 'aliyun', 'http://192.0.2.1:5080', required])("%j adds nothing to kubeadm's dns", (mirror) => {
  expect(dnsImageOnMirror(resolve(mirror), {})).toEqual({});
});

test.each([
  [{ dns: {} }, 'm.test/coredns'],
  [{ dns: { imageRepository: 'own.test' } }, 'own.test'],
  [{ dns: {}, imageRepository: 'own.test' }, undefined],
])('a single role with %j has CoreDNS in %s', (vars, expected) => {
  const mirror = mirrorVar.parse({ ...required, imageLayout: 'upstream' });
  for (const [, { set: versions }] of knownMinors())
    expect(resolveKubernetes(vars, { mirror, versions, checksums: {} }).dns.imageRepository).toBe(expected);
});

test.each([
  ['{ releases: "https://m.test" }', /mirror.imageRepository: is missing.*mirror.extends/s],
  ['{ extends: aliyum }', /mirror.extends: .*not one of upstream, aliyun/],
  ['{ extends: upstream, imageLayout: flat }', /mirror.imageLayout: registry.k8s.io has the layout upstream/],
  ['{ extends: aliyun, imageLayout: upstream }', /mirror.imageLayout: .* has the layout flat/],
])('%s is refused', async (map, message) => {
  expect((await loadProblems(appendVars(`mirror: ${map}\n`))).join('\n')).toMatch(message);
});

test.each([
  ['cannot pull m.test:5000/k8s/coredns:v1', 'm.test:5000/k8s/coredns/coredns, set mirror.imageLayout to upstream'],
  ['cannot pull m.test/coredns/coredns:v1', 'm.test/coredns, set mirror.imageLayout to flat'],
  [
    'ImagePullBackOff "m.test/metrics-server/metrics-server:v1"',
    'm.test/metrics-server, set mirror.imageLayout to flat',
  ],
  ['ErrImagePull "m.test/k8s-dns-node-cache:1"', 'm.test/dns/k8s-dns-node-cache, set mirror.imageLayout to upstream'],
])('the failure `%s` names the other layout', (message, hint) => {
  expect(withLayoutHint(new KonvergeError('CommandFailed', message, { fix: 'look' }))).toMatchObject({
    details: { fix: `if the mirror has ${hint}; otherwise look` },
  });
});

test.each([
  'cannot pull m.test/pause:3',
  'cannot pull registry.k8s.io/coredns/coredns:v1',
  'cannot pull registry.aliyuncs.com/google_containers/coredns:v1',
  'cannot pull m.test/coredns:v1: containerd is not running',
  'ErrImagePull "docker.io/bitnami/metrics-server:1"',
  'CrashLoopBackOff m.test/metrics-server:v1',
])('the failure `%s` keeps its hint', (message) => {
  const error = new KonvergeError('CommandFailed', message);
  expect(withLayoutHint(error)).toBe(error);
});
