import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { verifyBundle } from '../../../commands/bundle/checksums.ts';
import { makeBundle } from '../../../commands/bundle/make.ts';
import { openStore } from '../../../commands/bundle/store.ts';
import { planRole } from '../../../entries/testing.ts';
import { konvergeVersion } from '../../../lib/core/package-version.ts';
import { bundleVerify } from '../../../roles/bundle-verify/index.ts';
import { probeOn, tempDir } from '../../support/resource-harness.ts';
import { fixture } from './fixtures.ts';

async function oldBundle() {
  const folder = await tempDir();
  cpSync(fixture('c4248c2/bundle'), folder, { recursive: true });
  return folder;
}

/** Returns the message with which the serving host refuses the bundle, if any. */
async function hostRefusal(folder: string) {
  const [check] = (await planRole(bundleVerify({ folder }))).resources;
  if (check?.refuse === undefined) throw new Error('the role checks nothing');
  return check.refuse(await probeOn('dash', check))?.message;
}

const open = (folder: string) => openStore(folder, { warn: () => undefined });

test('a bundle of c4248c2 is verified on the controller and on the host', async () => {
  const folder = await oldBundle();
  expect(await verifyBundle(folder)).toEqual([]);
  expect(await hostRefusal(folder)).toBeUndefined();
  writeFileSync(join(folder, 'github/example/tool'), 'changed');
  expect(await verifyBundle(folder)).toHaveLength(1);
  expect(await hostRefusal(folder)).toContain('is damaged: github/example/tool');
});

test('updating a bundle of c4248c2 reuses its files and records both versions', async () => {
  const folder = await oldBundle();
  const store = open(folder);
  await store.fetch({ path: 'github/example/tool', urls: [] });
  await makeBundle(store, [], { override: '', pathOf: () => undefined, urlsOf: () => [], namesOf: () => [] });
  const read = (name: string) => readFileSync(join(folder, name), 'utf8');
  expect(JSON.parse(read('konverge-bundle.json'))).toEqual({ schema: 1, konverge: konvergeVersion });
  expect(read('SHA256SUMS')).toMatch(/ github\/example\/tool\n.* konverge-bundle\.json\n$/);
  expect(await verifyBundle(folder)).toEqual([]);
  expect(await hostRefusal(folder)).toBeUndefined();
});

test('a newer format is not verified, served or overwritten', async () => {
  const folder = await oldBundle();
  writeFileSync(join(folder, 'konverge-bundle.json'), '{\n  "schema": 2,\n  "konverge": "9.0.0"\n}\n');
  const reason = 'written by konverge 9.0.0 in bundle format 2';
  await expect(verifyBundle(folder)).rejects.toThrow(reason);
  expect(() => open(folder)).toThrow(reason);
  expect(await hostRefusal(folder)).toContain(reason);
});
