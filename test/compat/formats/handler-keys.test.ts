import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import * as konverge from '../../../entries/konverge.ts';
import * as kubernetes from '../../../entries/kubernetes.ts';
import { listStamps } from '../../../lib/resources/handlers/watch.ts';
import { fixture } from './fixtures.ts';
import { watchedResources } from './watched-resources.ts';

const resources = watchedResources(konverge, kubernetes);

const readKeys = (release: string): Record<string, string> =>
  JSON.parse(readFileSync(fixture(`${release}/handler-keys.json`), 'utf8'));

const keysOf = (name: string) => listStamps(resources[name](), { kind: 'onChange', id: 'any' }).map(({ key }) => key);

describe.each(['982a50a9', '2bd74bb0', '45f33b85', 'c7a1e1a1', 'e6a9f0fa', 'f414ecc6'])(
  'handlers read the stamps of %s',
  (release) => {
    test.each(Object.entries(readKeys(release)))('for %s', (name, key) =>
      expect(keysOf(name), 'this probe has changed: see "Stored data" in docs/internals.md').toContain(key),
    );
  },
);

test.each(Object.entries(readKeys('f414ecc6')))('the stamp of %s has the name that it had in f414ecc6', (name, key) =>
  expect(keysOf(name)[0]).toBe(key),
);
