import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fakeHosts, host } from '../../entries/testing.ts';
import { file, type Step, takeover, tasks } from '../../lib/index.ts';
import { buildkit } from '../../roles/buildkit/index.ts';
import { containerd } from '../../roles/containerd/index.ts';
import { helm } from '../../roles/helm/index.ts';
import { runc } from '../../roles/runc/index.ts';
import { roleNames } from '../../scripts/roles.ts';

/** The roles that write whole files without `takeover`, by their reason. */
const exempt = {
  'its paths are named after konverge, or in its state directory': [
    'backup-schedule',
    'calico',
    'calico-images',
    'certificate-schedule',
    'coredns',
    'firewalld',
    'mirror',
    'network-manifest',
    'proxy-and-ca',
    'restore',
    'sysctl',
  ],
  'it changes only a member that konverge installed': ['restore-member'],
};

function readSource(role: string): string {
  const folder = join(import.meta.dirname, '../../roles', role);
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));
  return names.map((name) => readFileSync(join(folder, name), 'utf8')).join('\n');
}

test('each role that writes whole files uses takeover, or has a reason not to', () => {
  const unprotected = roleNames().filter((role) => {
    const source = readSource(role);
    // The `install` of a release includes its takeover.
    return (
      /(?<![.\w])(?:file|unit|download|archive|prepareRelease)\(/.test(source) &&
      !/takeover(?:AtLevel)?\(|\.install\(/.test(source)
    );
  });
  expect(unprotected.filter((role) => !Object.values(exempt).flat().includes(role))).toEqual([]);
});

const config = file('/etc/redis.conf', { content: '# Managed by konverge\nport 2\n' });
const redis = (allow: boolean) =>
  tasks('redis', ({ ensure }) => ensure(takeover('redis', { of: [config], allow }), config));
const source = { amd64: { urls: ['https://example.com/a'], sha256: 'a'.repeat(64) } };

function runWithFile(step: Step, path: string, content = 'by hand') {
  return fakeHosts({ hosts: [host('a', '192.0.2.1')], state: { files: { [path]: content } }, answer: () => '' }).run(
    step,
    'a',
  );
}

test.each([
  ['/etc/redis.conf', redis(false)],
  ['/usr/local/bin/runc', runc({ source })],
  ['/usr/bin/helm', helm({ source })],
  ['/etc/buildkit/buildkitd.toml', buildkit({ enabled: true, version: '0.12.5', source })],
  [
    '/etc/containerd/certs.d/quay.io/hosts.toml',
    containerd({ version: '2.1.4', source, registries: { 'quay.io': { mirrors: ['https://cache.example.com'] } } }),
  ],
])('a described host with a foreign %s is refused', async (path, step) => {
  await expect(runWithFile(step, path)).rejects.toThrow(`did not write: ${path}`);
});

test.each([
  [true, 'port 1', ['takeover redis', 'file /etc/redis.conf']],
  [false, '# Managed by konverge\nport 1', ['file /etc/redis.conf']],
])('with allow: %s, a described file %j is replaced', async (allow, content, changed) => {
  const { appliedChanges } = await runWithFile(redis(allow), '/etc/redis.conf', content);
  expect(appliedChanges.map(({ name }) => name)).toEqual(changed);
});
