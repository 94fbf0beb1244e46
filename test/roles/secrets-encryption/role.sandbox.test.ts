import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { encryptionFile, encryptionFlags, identity } from '../../../kube/encryption/config.ts';
import { assertSafeEncryptionChange, copyKeys, createFirstKey } from '../../../kube/encryption/node-setup.ts';
import { type Context, sh, tasks } from '../../../lib/index.ts';
import { resolveBackupFile, restore } from '../../../roles/restore/index.ts';
import { secretsEncryption } from '../../../roles/secrets-encryption/index.ts';
import { tempDir } from '../../support/resource-harness.ts';
import {
  configText,
  manifestPath,
  manifestWith,
  type NodeSetup,
  newKey,
  oldKey,
  storedWith,
  stubCluster,
} from './stub-cluster.ts';

const step = (name: 'prepare' | 'finish' | 'rotate', enabled = true, excluded: string[] = []) =>
  secretsEncryption({ step: name, enabled, excluded });
const onBoth = (id: string): readonly string[] => [`cp0 encryption-keys ${id}`, `cp1 encryption-keys ${id}`];
const switchSteps = [...onBoth('use'), 'cp0 secrets etcd', ...onBoth('drop')];
const encrypted: NodeSetup = { providers: [oldKey] };
const [plain, ours, own] = [manifestWith(), manifestWith(encryptionFile), manifestWith('/etc/own.yaml')];
const check = { check: true };

test('enabling makes the changes that --check listed, shows no key, and is done once', async () => {
  const cluster = await stubCluster([{}, {}]);
  expect(await cluster.run(step('prepare'), check)).toEqual(onBoth('add'));
  expect(await cluster.run(step('finish'), check)).toEqual(switchSteps);
  expect(await cluster.run(step('prepare'), { on: 'cp1' })).toEqual([]);
  expect(await cluster.run(step('prepare'))).toEqual(onBoth('add'));
  await expect(cluster.run(step('finish'))).rejects.toThrow('cp0, cp1 does not use');
  await cluster.putOnAll(manifestPath, ours);
  expect(await cluster.run(step('prepare'))).toEqual([]);
  expect(await cluster.run(step('finish'))).toEqual(switchSteps);

  const [[key = ''] = [], second] = await cluster.providers();
  expect(second).toEqual([key]);
  expect(cluster.read('secrets')).toBe(`default/a ${storedWith(key)}\n`);
  expect(await cluster.onAll(sh`stat -c %a ${encryptionFile}`)).toEqual(['600\n', '600\n']);
  const [value = ''] = await cluster.onAll(sh`sed -n 's/.*secret: //p' ${encryptionFile}`);
  const shown = cluster.hosts.appliedChanges.map(({ changes, ran }) => [changes, ran.map(({ text }) => text)]);
  expect(JSON.stringify([shown, cluster.hosts.notes])).not.toContain(value.trim());
  expect([...(await cluster.run(step('prepare'))), ...(await cluster.run(step('finish')))]).toEqual([]);
});

test('a rotation keeps the old key while a Secret needs it, and is resumed with the same new key', async () => {
  const cluster = await stubCluster([encrypted], `default/a ${storedWith(oldKey)}\nx/locked ${storedWith(oldKey)}\n`);
  const failure = { details: { said: expect.stringContaining(`x/locked ${oldKey}`) } };
  await expect(cluster.run(step('rotate'))).rejects.toMatchObject(failure);
  const [providers] = await cluster.providers();
  expect(providers).toEqual([expect.stringMatching(/^key-2/), oldKey]);
  await cluster.onAll(sh`sed -i /locked/d ${cluster.secretsFile}`);
  expect(await cluster.run(step('rotate'))).toEqual(['cp0 secrets etcd', 'cp0 encryption-keys drop']);
  expect(await cluster.providers()).toEqual([providers?.slice(0, 1)]);
});

test('disabling decrypts before the flag may go, and deletes the file only afterwards', async () => {
  const cluster = await stubCluster([encrypted], `default/a ${storedWith(oldKey)}\n`);
  await cluster.run(step('prepare', false));
  expect([cluster.read('secrets'), await cluster.providers()]).toEqual(['default/a k8sx\n', [[identity]]]);
  await expect(cluster.run(step('finish', false))).rejects.toThrow('still uses');
  await cluster.putOnAll(manifestPath, plain);
  expect(await cluster.run(step('prepare', false))).toEqual([]);
  expect(await cluster.run(step('finish', false))).toEqual([`cp0 absent ${encryptionFile}`]);
  expect(await cluster.run(step('finish', false))).toEqual([]);
});

test.each([
  ['an unreachable node', [encrypted, undefined], step('rotate'), 'cp1 cannot be reached'],
  ['--limit', [{}, {}], step('prepare', true, ['cp1']), '--limit excludes cp1'],
  ['different keys', [encrypted, { providers: [newKey] }], step('prepare'), 'keys differ'],
  ['lost keys', [{ manifest: ours }], step('prepare'), 'is missing'],
  ["the operator's own file", [{ manifest: own }], step('prepare'), '/etc/own.yaml'],
  ['a rotation without a cluster', [{ manifest: '' }], step('rotate'), 'has joined'],
  ['a rotation without the var', [encrypted], step('rotate', false), 'is off'],
])('%s is refused before any change', async (_title, nodes, refusedStep, message) => {
  const cluster = await stubCluster(nodes);
  await expect(cluster.run(refusedStep)).rejects.toThrow(message);
  expect(cluster.hosts.appliedChanges).toEqual([]);
});

test.each([
  ['edited', 's/\\[secrets/&, configmaps/', 'was edited'],
  ['given another value', `s/secret: .*/secret: ${'A'.repeat(43)}=/`, 'another value'],
])('a file that was %s on one node is refused', async (_title, edit, message) => {
  const cluster = await stubCluster([encrypted, { ...encrypted, manifest: `${ours}#edit\n` }]);
  await cluster.onAll(sh`! grep -q edit ${manifestPath} || sed -i ${edit} ${encryptionFile}`);
  await expect(cluster.run(step('prepare'))).rejects.toThrow(message);
});

test('an encrypted cluster tolerates a lost first node, and a lost file or mode is corrected', async () => {
  expect(await (await stubCluster([undefined, encrypted])).run(step('finish'), { on: 'cp1' })).toEqual([]);
  const cluster = await stubCluster([encrypted, { manifest: ours }]);
  await cluster.onAll(sh`chmod 644 ${encryptionFile}`);
  expect(await cluster.run(step('prepare'))).toEqual([`cp0 command mode of ${encryptionFile}`, onBoth('add')[1]]);
  expect(await cluster.providers()).toEqual([[oldKey], [oldKey]]);
});

const body = (run: (context: Context) => Promise<void>) => tasks('test', run);
const settings = { apiServer: { extraArgs: encryptionFlags, extraVolumes: [] } };

test.each([
  ['a new cluster', {}, false, [expect.stringMatching(/^key-2/)]],
  ['a resumed init without a key', {}, true, [expect.stringMatching(/^key-2/), identity]],
  ['a resumed init', encrypted, true, [oldKey]],
])('%s has its key before kubeadm runs, and a joining node gets it', async (_title, first, isResumed, providers) => {
  const cluster = await stubCluster([first, { manifest: '' }]);
  const copy = body(async (context) => copyKeys(context, await context.on('cp0'), settings));
  expect(await cluster.run(copy, { on: 'cp1', check: true })).toEqual(['cp1 encryption-keys copy']);
  await cluster.run(body((context) => createFirstKey(context, settings, isResumed)));
  await cluster.run(copy, { on: 'cp1' });
  expect(await cluster.providers()).toEqual([providers, providers]);
});

test.each([
  ['the var is removed', encrypted, ours, plain, false, 'would lose'],
  ['the role was skipped', encrypted, ours, plain, true, 'would lose'],
  ["the operator's own file replaces it", encrypted, ours, own, false, 'would lose'],
  ['the Secrets are decrypted', { providers: [identity] }, ours, plain, true, 'allowed'],
  ['the keys are missing', {}, plain, ours, false, 'are missing'],
  ["it replaces the operator's own file", encrypted, own, ours, false, 'its own'],
  ['the keys are there', encrypted, plain, ours, false, 'allowed'],
])('a change of the flag when %s', async (_title, node, current, desired, decrypts, result) => {
  const cluster = await stubCluster([node]);
  const run = cluster.run(body((context) => assertSafeEncryptionChange(context, { current, desired }, decrypts)));
  expect(await run.then(() => 'allowed', String)).toContain(result);
});

/** Returns the steps of a restore from a backup that has only this encryption.yaml. */
async function restoreSteps(config: string | undefined) {
  const folder = await tempDir();
  const files = Object.entries({ ...(config !== undefined && { 'encryption.yaml': config }), 'snapshot.db': '' });
  for (const [name, text] of files) writeFileSync(join(folder, name), text);
  execFileSync('tar', ['-czf', 'backup.tgz', ...files.map(([name]) => name)], { cwd: folder });
  const vars = { cluster: 'lab', id: 'one', external: false, members: [{ name: 'cp0', address: '192.0.2.1' }] };
  return (name: 'stage' | 'serve' | 'secrets') =>
    restore({ ...vars, ...resolveBackupFile(join(folder, 'backup.tgz')), step: name });
}

test.each([
  ['from before a rotation', { providers: [newKey] }, oldKey, newKey],
  ['from before enabling', { providers: [newKey] }, identity, newKey],
  ['from before disabling', {}, oldKey, identity],
  ['whose keys the nodes have lost', { manifest: ours }, oldKey, oldKey],
])('a backup %s is readable at once, and ends up stored as the cluster was', async (_title, node, from, to) => {
  const value = (provider: string): string => `default/a ${provider === identity ? 'k8sx' : storedWith(provider)}\n`;
  const cluster = await stubCluster([node], value(from));
  const steps = await restoreSteps(from === identity ? undefined : configText([from]));
  await cluster.onAll(
    sh`mkdir -p /etc/kubernetes/konverge/parked && mv ${manifestPath} /etc/kubernetes/konverge/parked`,
  );
  const predicted = await cluster.run(steps('secrets'), check);
  await cluster.run(steps('serve'));
  expect(await cluster.providers()).toEqual([[...new Set([to, from])]]);
  expect(
    await cluster.onAll(sh`grep -c -e ${`^    - --encryption-provider-config=${encryptionFile}$`} ${manifestPath}`),
  ).toEqual(['1\n']);
  expect(await cluster.run(steps('secrets'))).toEqual(expect.arrayContaining([...predicted]));
  expect([cluster.read('secrets'), await cluster.providers()]).toEqual([value(to), [[to]]]);
  expect(cluster.read('stored')).toContain(encryptionFile);
});

test.each([
  ['the backup', encrypted, 'kind: EncryptionConfiguration\n'],
  ['the cluster', { manifest: own }, configText([oldKey])],
])("a restore is refused at once if only %s has the operator's own configuration", async (_title, node, config) => {
  const cluster = await stubCluster([node]);
  await expect(cluster.run((await restoreSteps(config))('stage'))).rejects.toThrow("not konverge's");
  expect(cluster.hosts.appliedChanges).toEqual([]);
});
