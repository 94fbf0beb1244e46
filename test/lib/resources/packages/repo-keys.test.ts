import { expect, test } from 'vitest';
import { kubePackages } from '../../../../entries/roles.ts';
import { packageRepo } from '../../../../lib/index.ts';
import { planRole } from '../../../../lib/testing/plan.ts';

test.each([
  [{ url: 'http://repo.test/key' }, 1],
  [{ url: 'http://127.0.0.1.repo.test/key' }, 1],
  [{ url: 'http://repo.test/key', sha256: 'a'.repeat(64) }, 0],
  [{ url: 'https://repo.test/key', fallbackUrl: 'http://repo.test/key' }, 0],
  [{ url: 'file:///srv/key' }, 0],
  [{ url: 'http://127.0.0.1:8080/key' }, 0],
  [{ url: 'http://[::1]/key' }, 0],
  [{ text: '-----BEGIN PGP PUBLIC KEY BLOCK-----' }, 0],
])('the key %j has %i faults', (key, count) => {
  expect(packageRepo('a', { rpm: { baseurl: 'http://repo.test', key } }).faults ?? []).toHaveLength(count);
});

test('the Kubernetes packages may come from a mirror without TLS', async () => {
  const plan = await planRole(kubePackages({ kubernetes: '1.36.4', mirror: 'http://192.0.2.1:5080' }));
  expect(JSON.stringify(plan)).toContain('packageRepo');
});
