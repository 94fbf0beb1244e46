import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import * as konverge from '../../../entries/konverge.ts';
import * as kubernetes from '../../../entries/kubernetes.ts';
import { probeText } from '../../../lib/resources/handlers/former-probes.ts';
import { listStampKeys } from '../../../lib/resources/handlers/watch.ts';
import { fixture } from './fixtures.ts';
import { watchedResources } from './watched-resources.ts';

const resources = watchedResources(konverge, kubernetes);

describe.each(['982a50a9', '2bd74bb0', '45f33b85', 'c7a1e1a1', 'e6a9f0fa', 'f414ecc6'])(
  'handlers read the stamps of %s',
  (release) => {
    const keys: Record<string, string> = JSON.parse(readFileSync(fixture(`${release}/handler-keys.json`), 'utf8'));

    test.each(Object.entries(keys))('for %s', (name, key) => {
      const resource = resources[name]?.();
      expect(
        resource && listStampKeys(resource, { kind: 'onChange', id: 'any' }),
        'the text of this probe has changed: restore it in lib/resources/handlers/former-probes.ts',
      ).toContain(key);
    });
  },
);

test.each([
  [
    'a secret file',
    konverge.file('/a', { content: konverge.secret('a-secret-value'), mode: 0o640, group: 'ops' }),
    '38bb542c43cd3120',
  ],
  ['sysctls', konverge.sysctls('a.conf', { 'vm.a': 1 }), '0b42fe061233d6a9'],
  ["sshd's service", konverge.service('ssh', { running: true }), '0d6e69d856c8ce61'],
])('the probe of %s is identified as in 0.18.2', (_, { probe }, digest) => {
  expect(hash('sha256', probeText(probe)).slice(0, 16)).toBe(digest);
});
