import { describe, expect, test } from 'vitest';
import { artifactSources, calicoManifest } from '../../../cluster/core/sources.ts';
import { knownMinor, knownMinors } from '../../../kube/releases/index.ts';
import { compareVersions, minorVersion } from '../../../lib/internal.ts';
import { baseVars, loadFixture, loadProblems } from '../../support/inventory.ts';

const start = baseVars.indexOf('versions:\n');
const rest = baseVars.slice(baseVars.indexOf('chrony:'));

/** Returns the base vars with only these versions set. */
const withVersions = (versions: string, more = '') => ({
  files: { 'all.yaml': `${baseVars.slice(0, start)}versions: { ${versions} }\n${rest}${more}` },
});

describe.each(knownMinors())('Kubernetes %s', (minor, { set, endOfLife, containerd, etcd }) => {
  test('versions.kubernetes alone selects all versions, with checksums for both architectures', async () => {
    const loaded = await loadFixture(withVersions(`kubernetes: '${set.kubernetes}'`, 'buildkit: { enabled: true }\n'));
    // No release of Calico is tested with 1.38 yet.
    expect(loaded.notes.join()).toMatch(minor === '1.38' ? /Calico 3\.33\.1 is tested with/ : /^$/);
    const [host] = loaded.hosts;
    expect(host?.vars.versions).toEqual(set);
    if (host === undefined) return;
    for (const name of ['containerd', 'runc', 'cniPlugins', 'crictl', 'nerdctl', 'buildkit', 'etcd'] as const) {
      expect([name, ...Object.keys(artifactSources(name, host.vars))]).toEqual([name, 'amd64', 'arm64']);
    }
    for (const variant of ['typha', 'plain'] as const) {
      const calico = { ...host.vars.calico, variant };
      expect(calicoManifest({ ...host.vars, calico }).sha256).toMatch(/^[0-9a-f]{64}$/);
    }
  });

  test('the catalogue entry is consistent and sorted', () => {
    expect(minorVersion(set.kubernetes)).toBe(minor);
    expect(Number.isNaN(Date.parse(endOfLife))).toBe(false);
    expect(containerd.length).toBeGreaterThan(0);
    expect(containerd.toSorted(compareVersions)).toEqual(containerd);
    expect(Object.keys(etcd).toSorted(compareVersions)).toEqual(Object.keys(etcd));
  });
});

const withExternalEtcd = (versions: string) => {
  const fixture = withVersions(versions, 'etcd: { quota: 1024 }\n');
  const text = fixture.files['all.yaml'].replace('cluster:\n', 'cluster:\n  etcd: external\n');
  return {
    files: { 'all.yaml': text },
    groups: { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01', 'wn02'], etcd: ['mn01', 'mn02', 'mn03'] },
  };
};

test.each([
  [
    'containerd without CRI v1',
    withVersions("kubernetes: '1.33.13', containerd: '1.5.0'"),
    'is too old for Kubernetes 1.33',
  ],
  ['etcd 3.5.12 with 1.34', withExternalEtcd("kubernetes: '1.34.11', etcd: '3.5.12'"), 'requires 3.5.24 or later'],
  [
    'etcd that only earlier patch releases accept',
    withExternalEtcd("kubernetes: '1.31.14', etcd: '3.5.12'"),
    'requires 3.5.24 or later',
  ],
  [
    'a Kubernetes older than the catalogue',
    withVersions(
      `kubernetes: '1.28.15', ${Object.entries(knownMinor('1.29.6')?.set ?? {})
        .slice(1)
        .map(([name, version]) => `${name}: '${version}'`)
        .join(', ')}`,
    ),
    'konverge supports 1.29 and later',
  ],
  [
    'an unknown Kubernetes without other versions',
    withVersions("kubernetes: '1.99.0'"),
    'Kubernetes 1.99.0 is not in the catalogue',
  ],
])('refused: %s', async (_, fixture, message) => {
  expect((await loadProblems(fixture)).join('\n')).toContain(message);
});

test.each([
  [
    'containerd 1.x with 1.36',
    withVersions("kubernetes: '1.36.4', containerd: '1.7.34'"),
    '1.7.34 is not supported upstream with Kubernetes 1.36',
  ],
  ['an old containerd patch release', withVersions("kubernetes: '1.34.11', containerd: '1.7.27'"), '1.7.28 or later'],
  ['containerd 1.6.33 with 1.32', withVersions("kubernetes: '1.32.3', containerd: '1.6.33'"), '1.6.36 or later'],
  [
    'a later containerd',
    withVersions("kubernetes: '1.29.15', containerd: '2.3.4'"),
    '2.3.4 was not tested with Kubernetes 1.29',
  ],
  [
    'Calico that is too old',
    withVersions("kubernetes: '1.34.11', calico: '3.28.0'"),
    'is tested with Kubernetes 1.27 to 1.30',
  ],
  [
    'Calico that is too new',
    withVersions("kubernetes: '1.29.15', calico: '3.32.1'"),
    'is tested with Kubernetes 1.34 to ',
  ],
  ['an old crictl', withVersions("kubernetes: '1.34.11', crictl: '1.29.0'"), '1.29.0 is outdated for Kubernetes 1.34'],
  [
    'a vulnerable buildkit',
    withVersions("kubernetes: '1.34.11', buildkit: '0.12.5'", 'buildkit: { enabled: true }\n'),
    'CVE-2026-33747',
  ],
  [
    'a vulnerable buildkit that is not enabled',
    withVersions("kubernetes: '1.34.11', buildkit: '0.12.5'"),
    'has no effect',
  ],
])('accepted with a note: %s', async (_, fixture, message) => {
  expect((await loadFixture(fixture)).notes).toEqual([expect.stringContaining(message)]);
});

test.each([['etcd 3.5.12 with 1.31.13', withExternalEtcd("kubernetes: '1.31.13', etcd: '3.5.12'")]])(
  'accepted without a note: %s',
  async (_, fixture) => {
    expect((await loadFixture(fixture)).notes).toEqual([]);
  },
);

test('a version outside the catalogue is accepted with checksums', async () => {
  const sums = ['containerd-9.9.9', 'runc-9.9.9'].map((key) => `  ${key}: { amd64: ${'a'.repeat(64)} }\n`).join('');
  const loaded = await loadFixture(
    withVersions("kubernetes: '1.34.11', containerd: '9.9.9', runc: '9.9.9'", `checksums:\n${sums}`),
  );
  expect(loaded.hosts[0]?.vars.versions.runc).toBe('9.9.9');
  expect(knownMinor('1.99.0')).toBeUndefined();
});

test.each([
  ['kubelet: { cgroupDriver: systemd }', /^$/],
  ['kubelet: { featureGates: { NodeSwap: true } }', /NodeSwap/],
])('Kubernetes 1.38 with %s has the problems %s', async (setting, problems) => {
  const fixture = withVersions("kubernetes: '1.38.0'", `kubeadm: { ${setting} }\n`);
  const found = await loadFixture(fixture).then(
    ({ notes }) => notes.filter((note) => !note.includes('Calico')),
    () => loadProblems(fixture),
  );
  expect(found.join()).toMatch(problems);
});
