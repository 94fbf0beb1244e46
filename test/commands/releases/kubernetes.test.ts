import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseDebIndex, parseRpmIndex } from '../../../commands/releases/kubernetes.ts';

const entry = fc.record({
  name: fc.constantFrom('kubeadm', 'kubeadm-debug', 'cri-tools'),
  version: fc.tuple(fc.nat(99), fc.constantFrom('', '~rc.1')).map(([patch, suffix]) => `1.36.${patch}${suffix}`),
});

test('both indexes give the releases of kubeadm, without other packages and pre-releases', async () => {
  const property = fc.property(fc.array(entry), (entries) => {
    const expected = entries.flatMap(({ name, version }) =>
      name === 'kubeadm' && !version.includes('~') ? version : [],
    );
    const deb = entries.map(({ name, version }) => `Package: ${name}\nVersion: ${version}-1.1\nDepends: kubeadm\n`);
    const rpm = entries.map(
      ({ name, version }) => `<package><name>${name}</name><version epoch="0" ver="${version}"/></package>`,
    );
    expect([parseDebIndex(deb.join('\n')), parseRpmIndex(rpm.join('\n'))]).toEqual([expected, expected]);
  });
  await fc.assert(property, { seed: 1, numRuns: 50 });
});
