import { expect, test, vi } from 'vitest';
import { toFlagMap } from '../../commands/import-kubespray/converters.ts';
import { splitCertificates } from '../../kube/certificates/authorities.ts';
import { readPemBlocks } from '../../kube/certificates/pem.ts';
import { manifest } from '../../kube/manifests/manifest.ts';
import { parseConfig } from '../../lib/ansible/config.ts';
import { expandHosts } from '../../lib/ansible/host-range.ts';
import { parseIniInventory, parseIniValue } from '../../lib/ansible/ini.ts';
import { parseFlags } from '../../lib/cli/flags.ts';
import { parseJump } from '../../lib/connection/ssh/host.ts';
import { isEncrypted } from '../../lib/connection/ssh/key-file.ts';
import { globMatcher } from '../../lib/core/glob.ts';
import { redact, secret } from '../../lib/core/secret.ts';
import { parseStates } from '../../lib/engine/results.ts';
import { parseOverrides } from '../../lib/inventory/overrides.ts';
import { parseSshArgs } from '../../lib/inventory/ssh-args.ts';
import { parseVarsYaml } from '../../lib/inventory/yaml-tree.ts';
import { escapeMarkup } from '../../lib/report/escape.ts';
import { serializeEvent } from '../../lib/report/json.ts';
import { oneLine } from '../../lib/report/printable.ts';
import { displayWidth, truncateToWidth } from '../../lib/report/width.ts';
import { detectOs } from '../../lib/resources/facts/os.ts';
import { parseDnfExcludes } from '../../lib/resources/packages/dnf-excludes.ts';
import { meetsPin } from '../../lib/resources/packages/package-version.ts';
import { listPrefix } from '../../lib/resources/packages/repo-definition.ts';
import { selectHosts } from '../../lib/select/patterns.ts';

// The tests measure CPU time. Wall time can be much longer on a busy machine.
vi.setConfig({ testTimeout: 600_000 });

/** Backtracking is triggered by long input that almost matches: one of these repeated, then a different character. */
const fillers = [
  ...Array.from(' \t\n#[](}<:.,=!&*@%|-_/\\\'"`0a\u001b家'),
  ': ',
  '- ',
  '[]',
  '=a',
  '\\"',
  '\u001b]0;',
  '&#',
  '@[',
];

const long = 20_000;
const longSecret = 'pass words '.repeat(50);

const live = manifest('a', {
  kubeconfig: '/a',
  documents: [{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' } }],
});
const inventory = { hosts: ['a', 'b'], groups: new Map([['aa', ['a']]]) };
const ignoreErrors = async (work: () => unknown): Promise<void> => {
  try {
    await work();
  } catch {
    // Only the duration matters.
  }
};

test.each<readonly [string, readonly string[], (text: string) => unknown]>([
  ['flags', ['--'], (text) => parseFlags([text])],
  ['-e', ['', 'a='], (text) => parseOverrides([text], {})],
  ['vars', ['', 'a: "'], (text) => parseVarsYaml(text, 'v', {})],
  ['--limit', ['', 'a', 'aa[', '*'], (text) => selectHosts(text, inventory)],
  ['globs', ['*a', '['], (text) => globMatcher(text)('a'.repeat(253))],
  ['displayed text', ['', '\u001b]'], (text) => [oneLine(text), escapeMarkup(text), truncateToWidth(text, 200)]],
  ['the width of text', ['', '家'], (text) => displayWidth(text)],
  ['text in JSON', [''], (text) => serializeEvent({ type: 'note', host: 'a', role: 'r', text, at: 0 })],
  ['text with secrets', ['', 'pass', longSecret, btoa(longSecret).slice(0, 300)], (text) => redact(text)],
  [
    'kubectl output',
    ['asked', 'asked\n', 'asked\n\n#said 0\n'],
    (text) => parseStates([live], [{ code: 0, stdout: Buffer.from(text), stderr: Buffer.alloc(0), ms: 1 }]),
  ],
  ['SSH keys', ['', '-----BEGIN OPENSSH PRIVATE KEY-----'], (text) => isEncrypted(text)],
  ['bastions', ['', 'a@', '['], (text) => parseJump(text)],
  ['Ansible host ranges', ['', 'a[', '[::'], (text) => expandHosts(text)],
  ['INI values', ['', '[', "'a' "], (text) => parseIniValue(text, { file: 'f', line: 1, column: 1 })],
  ['INI inventories', ['', '[a:vars]\nx=', '[a]\nh '], (text) => parseIniInventory(text, 'f', {})],
  ['ssh arguments', ['', '-', "-o ProxyCommand='"], (text) => parseSshArgs(text)],
  ['ansible.cfg', ['', '[', '[defaults]\nremote_user = "'], (text) => parseConfig(text, 'f')],
  [
    'PEM text',
    ['-----BEGIN CERTIFICATE-----\n'],
    (text) => [splitCertificates, readPemBlocks].map((read) => read(`${text}\n-----END CERTIFICATE-----`)),
  ],
  ["Kubespray's flags", ['', '--a'], (text) => toFlagMap(text)],
  ['os-release', ['ID=', 'ID="'], (text) => detectOs(text)],
  ['dnf.conf', ['[', '[main]\nexclude='], (text) => parseDnfExcludes(text)('kubelet')],
  ['versions', ['1.'], (text) => meetsPin(text, '1')],
  ['repository URLs', ['http://a'], (text) => listPrefix(text, '/')],
])('processing time for %s grows linearly', async (_, prefixes, work) => {
  secret(longSecret);
  secret('pass \\\\\'\'"word" <&> with   blanks');
  const slow: string[] = [];
  for (const start of prefixes) {
    for (const filler of fillers) {
      const measure = (length: number) =>
        cpuTime(() => work(`${start}${filler.repeat(length / filler.length)}\u0001!`));
      const ms = await measure(long);
      // Ten times the input takes ten times as long if growth is linear, and a hundred times if it is quadratic.
      if (ms > 150 && ms > 40 * Math.max(2, await measure(long / 10)))
        slow.push(`${JSON.stringify(start + filler)}…: ${ms} ms`);
    }
  }
  expect(slow).toEqual([]);
});

/** Returns the CPU time in milliseconds, which other processes do not affect. */
async function cpuTime(work: () => unknown): Promise<number> {
  const startedAt = process.cpuUsage();
  await ignoreErrors(work);
  const { user, system } = process.cpuUsage(startedAt);
  return Math.round((user + system) / 1000);
}
