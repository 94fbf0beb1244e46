import { describe, expect, test } from 'vitest';
import { artifactSources, calicoManifest } from '../../../cluster/artifacts/sources.ts';
import { compareVersions, knownMinor, knownMinors, minorOf } from '../../../releases/index.ts';
import { baseVars, loadFixture, loadProblems } from '../../support/inventory.ts';

const start = baseVars.indexOf('versions:\n');
const rest = baseVars.slice(baseVars.indexOf('chrony:'));

/** The base with these versions and nothing else said of them. */
const only = (versions: string, more = '') => ({
  files: { 'all.yaml': `${baseVars.slice(0, start)}versions: { ${versions} }\n${rest}${more}` },
});

describe.each(knownMinors())('Kubernetes %s', (minor, { set, endOfLife, containerd, etcd }) => {
  test('one line chooses everything, for both architectures', async () => {
    const loaded = await loadFixture(only(`kubernetes: '${set.kubernetes}'`, 'buildkit: { enabled: true }\n'));
    expect(loaded.notes).toEqual([]);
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

  test('its facts are in order', () => {
    expect(minorOf(set.kubernetes)).toBe(minor);
    expect(Number.isNaN(Date.parse(endOfLife))).toBe(false);
    expect(containerd.length).toBeGreaterThan(0);
    expect(containerd.toSorted(compareVersions)).toEqual(containerd);
    expect(Object.keys(etcd).toSorted(compareVersions)).toEqual(Object.keys(etcd));
  });
});

const external = (versions: string) => {
  const given = only(versions, 'etcd: { quota: 1024 }\n');
  const text = given.files['all.yaml'].replace('cluster:\n', 'cluster:\n  etcd: external\n');
  return {
    files: { 'all.yaml': text },
    groups: { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01', 'wn02'], etcd: ['mn01', 'mn02', 'mn03'] },
  };
};

test.each([
  ['containerd 1.x with 1.36', only("kubernetes: '1.36.4', containerd: '1.7.34'"), 'is too old for Kubernetes 1.36'],
  ['an old patch of containerd', only("kubernetes: '1.34.11', containerd: '1.7.27'"), 'needs 1.7.28 or later'],
  ['a containerd before all', only("kubernetes: '1.33.13', containerd: '1.5.0'"), 'is too old for Kubernetes 1.33'],
  ['etcd 3.5.12 with 1.34', external("kubernetes: '1.34.11', etcd: '3.5.12'"), 'wants 3.5.24 or later'],
  ['etcd of an earlier patch', external("kubernetes: '1.31.14', etcd: '3.5.12'"), 'wants 3.5.24 or later'],
  [
    'a Kubernetes from before the catalogue',
    only(
      `kubernetes: '1.28.15', ${Object.entries(knownMinor('1.29.6')?.set ?? {})
        .slice(1)
        .map(([name, version]) => `${name}: '${version}'`)
        .join(', ')}`,
    ),
    'konverge has 1.29 and later',
  ],
  ['an unknown Kubernetes alone', only("kubernetes: '1.99.0'"), 'nothing is known of what goes with Kubernetes 1.99.0'],
])('refused: %s', async (_, given, message) => {
  expect((await loadProblems(given)).join('\n')).toContain(message);
});

test.each([
  ['etcd that the patch before took', external("kubernetes: '1.31.13', etcd: '3.5.12'"), undefined],
  [
    'a later containerd',
    only("kubernetes: '1.29.15', containerd: '2.3.4'"),
    '2.3.4 was not tested with Kubernetes 1.29',
  ],
  ['Calico that is too old', only("kubernetes: '1.34.11', calico: '3.28.0'"), 'is tested with Kubernetes 1.27 to 1.30'],
  ['Calico that is too new', only("kubernetes: '1.29.15', calico: '3.32.1'"), 'is tested with Kubernetes 1.34 to '],
  ['an old crictl', only("kubernetes: '1.34.11', crictl: '1.29.0'"), '1.29.0 is old for Kubernetes 1.34'],
  [
    'a buildkit with holes',
    only("kubernetes: '1.34.11', buildkit: '0.12.5'", 'buildkit: { enabled: true }\n'),
    'CVE-2026-33747',
  ],
  ['any buildkit where none is installed', only("kubernetes: '1.34.11', buildkit: '0.12.5'"), undefined],
])('noted, or not: %s', async (_, given, message) => {
  const notes = (await loadFixture(given)).notes.join('\n');
  expect(notes === '' ? undefined : notes.includes(message ?? 'nothing')).toBe(
    message === undefined ? undefined : true,
  );
});

test('a release that nobody knows works with its checksums', async () => {
  const sums = ['containerd-9.9.9', 'runc-9.9.9'].map((key) => `  ${key}: { amd64: ${'a'.repeat(64)} }\n`).join('');
  const loaded = await loadFixture(
    only("kubernetes: '1.34.11', containerd: '9.9.9', runc: '9.9.9'", `checksums:\n${sums}`),
  );
  expect(loaded.hosts[0]?.vars.versions.runc).toBe('9.9.9');
  expect(knownMinor('1.99.0')).toBeUndefined();
});
