import { expect, test } from 'vitest';
import {
  type EncryptionSnapshot,
  encryptionFindings,
  probeEncryption,
  toEncryptionSection,
} from '../../../cluster/features/security/status.ts';
import { encryptionFile } from '../../../kube/encryption/config.ts';
import { encryptionStateProbe } from '../../../kube/encryption/state.ts';
import { probeFailed } from '../../../lib/core/errors.ts';
import { firstHost, hostSet, type Probe } from '../../../lib/index.ts';
import { loadFixture } from '../../support/inventory.ts';

const key = 'key-20260102T030405Z-1a2b';
const flag = (path: string): string => `joined\n- --encryption-provider-config=${path}\n`;
const node = (providers: readonly string[], hash = 'a', mode = 'private'): string =>
  `${flag(encryptionFile)}sha256 ${hash.repeat(64)}\n${mode}\n${providers.map((name) => `provider ${name}\n`).join('')}`;
const on = node([key]);

interface Answers {
  readonly nodes: readonly string[];
  readonly load?: string;
  readonly stored?: string | Error;
}

/** Answers the state probe of each node, and the later probes in their order. */
async function probe({ nodes, load = 'loaded', stored = `${key} 3\n` }: Answers): Promise<EncryptionSnapshot> {
  const { hosts } = await loadFixture();
  const controlPlanes = hosts.slice(0, 2);
  const asked = new Set<string>();
  async function read<T>(name: string, asking: Probe<T>): Promise<T> {
    const isState = asking.script.text === encryptionStateProbe().script.text;
    const later = asked.has(name) ? stored : load;
    if (!isState) asked.add(name);
    const answer = isState ? (nodes[controlPlanes.findIndex((host) => host.name === name)] ?? '') : later;
    if (answer instanceof Error) throw answer;
    return asking.parse(Buffer.from(answer));
  }
  return probeEncryption({ read, inventory: hosts }, controlPlanes, () => true);
}

test('an encrypted cluster shows its key, the age of the key, and the Secrets in etcd', async () => {
  expect(toEncryptionSection(await probe({ nodes: [on, on] }))).toEqual({
    state: 'on',
    key,
    keyCreatedAt: '2026-01-02T03:04:05.000Z',
    nodes: ['mn01', 'mn02'].map((host) => ({ host, providers: [key], loaded: true })),
    secrets: { [key]: 3 },
  });
});

test.each<[Answers, boolean | undefined, string | undefined, readonly RegExp[]]>([
  [{ nodes: [] }, true, undefined, []],
  [{ nodes: ['joined'] }, undefined, 'off', [/^warning.*are not encrypted/]],
  [{ nodes: ['joined'] }, false, 'off', []],
  [{ nodes: [flag('/etc/own.yaml')] }, undefined, 'custom', []],
  [{ nodes: [flag('/etc/own.yaml')] }, false, 'custom', []],
  [{ nodes: ['joined'] }, true, 'off', [/^warning.*not in use/]],
  [{ nodes: [on, on], load: 'pending' }, true, 'on', []],
  [{ nodes: [on] }, undefined, 'on', []],
  [{ nodes: [on] }, false, 'on', [/^warning.*still encrypted/]],
  [{ nodes: [on], load: '' }, true, 'on', [/^error mn01.*not loaded/]],
  [{ nodes: [node([key], 'a', '')] }, true, 'on', [/^warning mn01.*0600/]],
  [{ nodes: [on], stored: 'identity 2\nkey-0 1\n' }, true, 'on', [/^error.*plain text: 2/, /^error.*key-0: 1/]],
  [{ nodes: [on], stored: probeFailed('etcd is down') }, true, 'on', [/^warning.*etcd is down/]],
  [{ nodes: [on, node([key, 'identity'], 'b')] }, true, 'changing', [/^warning.*not finished/]],
  [{ nodes: [on, node([key], 'b')] }, true, 'changing', [/^error.*differs/]],
  [{ nodes: [on, node(['key-0'], 'b')] }, true, 'changing', [/^error.*keys differ/]],
  [{ nodes: [on, flag(encryptionFile)] }, true, 'changing', [/not finished/, /^error mn02.*missing/]],
])('the state and findings of case %#', async (answers, encryption, state, expected) => {
  const snapshot = await probe(answers);
  const { hosts } = await loadFixture();
  const vars = { ...firstHost(hostSet(hosts)).vars, security: { encryption } };
  expect(toEncryptionSection(snapshot)?.state).toBe(state);
  expect(encryptionFindings(snapshot, vars).map(({ severity, message }) => `${severity} ${message}`)).toEqual(
    expected.map((pattern) => expect.stringMatching(pattern)),
  );
});
