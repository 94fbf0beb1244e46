import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { verifyBundle } from '../../../commands/bundle/checksums.ts';
import { makeBundle } from '../../../commands/bundle/make.ts';
import { openStore } from '../../../commands/bundle/store.ts';
import { pkg } from '../../../lib/resources/packages/package.ts';
import { packageRepo } from '../../../lib/resources/packages/package-repo.ts';
import { dateIn, expiringKey } from '../../support/expiring-key.ts';
import { debRepository } from '../../support/package-fixtures.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { stopGpgAgent } from '../../support/signing.ts';

// These tests run real gpg and apt.
let upstream: string;
let keys: Record<'expired' | 'expiring' | 'extended' | 'other', string>;

beforeAll(async () => {
  upstream = mkdtempSync(join(tmpdir(), 'kb-'));
  const home = mkdtempSync(join(upstream, 'g'));
  const signer = expiringKey(home, 'ours', 'ed25519');
  keys = {
    expired: signer.expiringIn(-2),
    expiring: signer.expiringIn(3),
    extended: signer.expiringIn(700),
    other: expiringKey(home, 'other', 'ed25519').expiringIn(700),
  };
  const deb = await debRepository(upstream, [{ name: 'one', version: '1.0-1' }]);
  signer.clearSign(join(deb, 'Release'), join(deb, 'InRelease'));
  await stopGpgAgent(home);
});
afterAll(() => rmSync(upstream, { recursive: true }));

/** Creates a bundle for two architectures from two sources that serve these keys. Returns its warnings. */
async function bundle(folder: string, first: string, second = first, fallback = ''): Promise<string> {
  writeFileSync(join(upstream, 'other.asc'), keys.other);
  writeFileSync(join(upstream, 'later.asc'), fallback);
  writeFileSync(join(upstream, 'key.asc'), first);
  writeFileSync(join(upstream, 'key.asc.second'), second);
  const base = `file://${upstream}`;
  const repository = packageRepo('own', { deb: { uri: `${base}/deb`, suite: '/', key: { url: `${base}/key.asc` } } });
  const needs = [repository, pkg('one')].flatMap((resource) => resource.needs ?? []);
  const warnings: string[] = [];
  await makeBundle(
    openStore(folder, { warn: (line) => warnings.push(line) }),
    (['amd64', 'arm64'] as const).map((arch) => ({ system: { family: 'debian', arch, archives: [] }, needs })),
    {
      override: '',
      pathOf: (url) => url.slice(base.length + 1),
      urlsOf: (path) => [`${base}/${path}`, `${base}/${path}.second`],
      keyFallbacksOf: () => ['missing', 'other', 'later'].map((name) => `${base}/${name}.asc`),
      namesOf: (ref) => [ref],
    },
  );
  return warnings.join('\n');
}

const readBundledKey = (folder: string) => readFileSync(join(folder, 'key.asc'), 'utf8');

test('an expiring key is reported, and renewed by the same fingerprint only', async () => {
  const folder = await tempDir();
  expect(await bundle(folder, keys.expiring)).toContain(`expires on ${dateIn(3)}, and no source has an extended copy`);
  await expect(bundle(folder, keys.other)).rejects.toThrow('has another fingerprint');
  expect(readBundledKey(folder)).toBe(keys.expiring);
  expect(await bundle(folder, keys.expired, keys.extended)).toContain(`it now expires on ${dateIn(700)}`);
  expect(readBundledKey(folder)).toBe(keys.extended);
  expect(await verifyBundle(folder)).toEqual([]);
  expect(await bundle(folder, keys.other)).toBe('');
  expect(readBundledKey(folder)).toBe(keys.extended);
});

test('an expired key fails the bundle until it is extended', async () => {
  const folder = await tempDir();
  await expect(bundle(folder, keys.expired)).rejects.toMatchObject({
    message: 'the key of a repository has expired, and no source has an extended copy',
    details: { fix: expect.stringContaining('kubernetesKeyUrl') },
  });
  await bundle(folder, keys.extended);
  expect(readBundledKey(folder)).toBe(keys.extended);
});

test('an expired key is renewed from the repository of a later version', async () => {
  const folder = await tempDir();
  expect(await bundle(folder, keys.expired, keys.expired, keys.extended)).toMatch(/^.*renewed from \S+later\.asc.*$/);
  expect(readBundledKey(folder)).toBe(keys.extended);
});
