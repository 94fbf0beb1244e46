import { expect, test } from 'vitest';
import { parse } from 'yaml';
import {
  encryptionFlags,
  formatConfig,
  generateKey,
  identity,
  listKeyNames,
  type Providers,
  parseConfig,
  parseKeyTime,
} from '../../../kube/encryption/config.ts';
import { mergeProviders, planKeyChanges } from '../../../kube/encryption/plan.ts';
import { redact, reveal } from '../../../lib/index.ts';
import { withEncryptionFlags } from '../../../roles/restore/encryption.ts';

const oldKey = generateKey([], new Date('2026-01-02T03:04:05Z'));
const newKey = generateKey([oldKey[0]], new Date('2020-01-01T00:00:00Z'));
const [[older], [newer], keys] = [oldKey, newKey, new Map([oldKey, newKey])];
const format = (providers: Providers): string => reveal(formatConfig({ providers, keys }));

test('a new key is the newest even if the clock was set back, has 32 bytes, and is masked', () => {
  expect(listKeyNames([older, identity, newer])).toEqual([newer, older]);
  expect([older, newer, 'key1'].map((name) => parseKeyTime(name)?.toISOString())).toEqual([
    '2026-01-02T03:04:05.000Z',
    '2026-01-02T03:04:06.000Z',
    undefined,
  ]);
  const key = reveal(generateKey([])[1]);
  expect(Buffer.from(key, 'base64')).toHaveLength(32);
  expect(redact(key)).not.toContain(key);
});

test.each([
  [[identity], ['identity']],
  [[newer], ['secretbox']],
  [
    [identity, newer, older],
    ['identity', 'secretbox'],
  ],
  [
    [older, newer, identity],
    ['secretbox', 'identity'],
  ],
])('the file for %j is YAML with the providers %j, and is read back', (providers, kinds) => {
  const entries = kinds.map((kind) => ({ [kind]: expect.anything() }));
  expect(parse(format(providers))).toMatchObject({ resources: [{ resources: ['secrets'], providers: entries }] });
  expect(parseConfig(format(providers))?.providers).toEqual(providers);
});

test('a file that lost or changed any one line is not taken for the same keys', () => {
  const lines = format([newer, older, identity]).split('\n');
  for (const [i, line] of lines.entries()) {
    expect(parseConfig(lines.with(i, `${line}x`).join('\n'))).toBeUndefined();
    expect(parseConfig(lines.toSpliced(i, 1).join('\n'))?.providers).not.toEqual([newer, older, identity]);
  }
  expect(() => formatConfig({ providers: [newer], keys: new Map() })).toThrow(newer);
});

const toNodes = (files: readonly (Providers | undefined)[]) =>
  files.map((providers, i) => ({ name: `cp${i}`, isActive: true, providers }));

interface Model {
  readonly files: readonly Providers[];
  /** The providers that Secrets in etcd may need. */
  readonly stored: Providers;
}

/** Returns the cluster after each single write of a run. Clients store Secrets through every node meanwhile. */
function listStates(start: Model, target: string): readonly Model[] {
  let { files, stored } = start;
  return planKeyChanges(toNodes(files), target).flatMap(({ action, providers }) => {
    if (action === 'drop') stored = [];
    return files.map((_file, i) => {
      files = files.with(i, providers);
      stored = [...new Set([...stored, ...files.flatMap((file) => file.slice(0, 1))])].toSorted();
      return { files, stored };
    });
  });
}

test('after any number of interruptions and changes of target, every node can read every Secret', () => {
  const pending: Model[] = [{ files: [[identity], [identity], [identity]], stored: [identity] }];
  const seen = new Set<string>();
  for (const model of pending) {
    for (const file of model.files) expect(file).toEqual(expect.arrayContaining([...model.stored]));
    for (const target of [identity, older, newer]) {
      const states = listStates(model, target);
      expect((states.at(-1) ?? model).files).toEqual([[target], [target], [target]]);
      for (const state of states) if (seen.size < seen.add(JSON.stringify(state)).size) pending.push(state);
    }
  }
  expect(seen.size).toBeGreaterThan(50);
});

test.each([
  ['a rotation', [[older], [older]], ['add', 'use', 'drop']],
  [
    'an interrupted use',
    [
      [newer, older],
      [older, newer],
    ],
    ['use', 'drop'],
  ],
  ['an interrupted drop', [[newer], [newer, older]], ['drop']],
  ['a lost file', [[newer], undefined], ['add']],
  ['nothing to do', [[newer], [newer]], []],
])('%s takes only the steps that are left', (_title, files, actions) => {
  expect(planKeyChanges(toNodes(files), newer).map(({ action }) => action)).toEqual(actions);
});

test.each([
  [[[older], [newer]], /keys differ: cp0 .* cp1/],
  [[[newer], [identity, newer]], /keys differ: cp1 .* cp0/],
  [[undefined, undefined], /is missing/],
])('the files %j are refused', (files, message) => {
  expect(() => mergeProviders(toNodes(files))).toThrow(message);
});

const flagList = Object.entries(encryptionFlags).map(([name, value]) => ({ name, value }));

test.each([
  ['v1beta3', 'apiServer: {}', encryptionFlags],
  ['v1beta3', 'apiServer: { extraArgs: { v: "2" } }', { v: '2', ...encryptionFlags }],
  ['v1beta4', '', flagList],
  ['v1beta4', 'apiServer: { extraArgs: [{ name: v, value: "2" }] }', [{ name: 'v', value: '2' }, ...flagList]],
])('the flags are added once to a restored %s ClusterConfiguration with "%s"', (version, text, extraArgs) => {
  const updated = withEncryptionFlags(`apiVersion: kubeadm.k8s.io/${version}\n${text}\n`);
  expect(parse(updated)).toEqual({ apiVersion: `kubeadm.k8s.io/${version}`, apiServer: { extraArgs } });
  expect(withEncryptionFlags(updated)).toBe(updated);
});
