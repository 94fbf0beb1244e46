import { expect, it } from 'vitest';
import * as k from '../../../lib/index.ts';
import { restorablePaths } from '../../../lib/resources/handlers/rollback.ts';
import { changedFiles, hasFreeId } from '../../../lib/resources/handlers/watch.ts';
import { traitsOf } from '../../../lib/resources/traits.ts';

const site = k.file('/etc/site.conf', { content: 'a' });
const migrate = k.command('migrate', { run: k.sh`a`, unless: k.sh`b` });

it.each<[string, k.AnyResource]>([
  ['another kind', { ...site, kind: 'vhost' }],
  ['a further trait', { ...site, traits: { needsStamp: true } }],
  ['another kind and a further trait', { ...site, kind: 'vhost', traits: { needsStamp: true } }],
])('rolls back a copy of a file with %s', (_, copy) => {
  expect(restorablePaths(copy)).toEqual(['/etc/site.conf']);
});

it('lets a copy override one trait', () => {
  expect(traitsOf({ ...site, traits: { hasOneContent: false } })).toEqual({
    paths: 'write',
    probesPath: true,
    hasOneContent: false,
  });
});

it('keeps the handler keys that copies had in 0.16', () => {
  expect(hasFreeId({ ...migrate })).toBe(true);
  expect(hasFreeId({ ...migrate, kind: 'schema' })).toBe(false);
  expect(hasFreeId({ ...migrate, traits: { installsPackages: true } })).toBe(false);
  expect(changedFiles({ ...k.absent('/etc/a'), kind: 'vhostAbsent' })).toEqual(['/etc/a']);
});
