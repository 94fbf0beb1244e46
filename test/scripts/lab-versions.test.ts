import { expect, test } from 'vitest';
import { listChangedVersions } from '../lab/expected-versions.ts';

test('a new minor version and a missing program are reported, and a new patch version is not', () => {
  expect(listChangedVersions('containerd_version=2.10.0\netcd_server_version=3.5.99\nCoreDNS-1.8.4\n')).toEqual([
    'containerd is 2.10.0, not 2.1',
    'containernetworking_plugins is missing, not 1.9',
  ]);
});
