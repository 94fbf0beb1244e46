import { expect, test } from 'vitest';
import { planRole } from '../../../entries/testing.ts';
import { kubePackages } from '../../../roles/kube-packages/index.ts';

const mirror = 'http://192.0.2.5:5080';
const deb = (url: string) => ({ uri: 'http://apt.test/deb/', suite: '/', key: { url } });

test.each([
  ['a bundle', { mirror }],
  ['a bundle beside a repository with a key over HTTPS', { mirror, deb: deb('https://apt.test/key') }],
])('%s may serve its key over HTTP', async (_, vars) => {
  expect((await planRole(kubePackages(vars))).resources).not.toEqual([]);
});

test.each([
  { mirror, deb: deb('http://apt.test/key') },
  { rpm: { baseurl: 'http://dnf.test/', key: { url: 'http://dnf.test/key' } } },
])('the repository of %j needs a verified key', async (vars) => {
  await expect(planRole(kubePackages(vars))).rejects.toThrow('nothing verifies the key');
});
