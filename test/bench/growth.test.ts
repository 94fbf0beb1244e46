import { expect, test, vi } from 'vitest';
import { expandHosts } from '../../lib/ansible/host-range.ts';
import { parseIniInventory } from '../../lib/ansible/ini.ts';
import { parseIniValue } from '../../lib/ansible/python-syntax.ts';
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
import { manifest } from '../../lib/resources/index.ts';
import { parseDnfExcludes } from '../../lib/resources/packages/dnf-excludes.ts';
import { meetsPin } from '../../lib/resources/packages/package-version.ts';
import { listPrefix } from '../../lib/resources/packages/repo-definition.ts';
import { selectHosts } from '../../lib/select/patterns.ts';

// It is the processor's time that is measured; the clock's is longer where others work on the same one.
vi.setConfig({ testTimeout: 600_000 });

/** What expressions stumble over is long and nearly right: the same sign again and again, and then another one. */
const pumps = [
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
const world = { hosts: ['a', 'b'], groups: new Map([['aa', ['a']]]) };
const quietly = async (work: () => unknown): Promise<void> => {
  try {
    await work();
  } catch {
    // Only the time is looked at here.
  }
};

test.each<readonly [string, readonly string[], (text: string) => unknown]>([
  ['flags', ['--'], (text) => parseFlags([text])],
  ['-e', ['', 'a='], (text) => parseOverrides([text], {})],
  ['vars', ['', 'a: "'], (text) => parseVarsYaml(text, 'v', {})],
  ['--limit', ['', 'a', 'aa[', '*'], (text) => selectHosts(text, world)],
  ['globs', ['*a', '['], (text) => globMatcher(text)('a'.repeat(253))],
  ['text that is shown', ['', '\u001b]'], (text) => [oneLine(text), escapeMarkup(text), truncateToWidth(text, 200)]],
  ['the width of text', ['', '家'], (text) => displayWidth(text)],
  ['text in JSON', [''], (text) => serializeEvent({ type: 'note', host: 'a', role: 'r', text, at: 0 })],
  ['text with secrets', ['', 'pass', longSecret, btoa(longSecret).slice(0, 300)], (text) => redact(text)],
  [
    'what kubectl says',
    ['asked', 'asked\n', 'asked\n\n#said 0\n'],
    (text) => parseStates([live], [{ code: 0, stdout: Buffer.from(text), stderr: Buffer.alloc(0), ms: 1 }]),
  ],
  ['keys of SSH', ['', '-----BEGIN OPENSSH PRIVATE KEY-----'], (text) => isEncrypted(text)],
  ['bastions', ['', 'a@', '['], (text) => parseJump(text)],
  ['hosts of an Ansible inventory', ['', 'a[', '[::'], (text) => expandHosts(text)],
  ['values of an INI', ['', '[', "'a' "], (text) => parseIniValue(text, { file: 'f', line: 1, column: 1 })],
  ['an INI', ['', '[a:vars]\nx=', '[a]\nh '], (text) => parseIniInventory(text, 'f', {})],
  ['arguments of ssh', ["-o ProxyCommand='"], (text) => parseSshArgs(text)],
  ['os-release', ['ID=', 'ID="'], (text) => detectOs(text)],
  ['dnf.conf', ['[', '[main]\nexclude='], (text) => parseDnfExcludes(text)('kubelet')],
  ['versions', ['1.'], (text) => meetsPin(text, '1')],
  ['addresses of repositories', ['http://a'], (text) => listPrefix(text, '/')],
])('the time for %s grows with their length and no faster', async (_, starts, work) => {
  secret(longSecret);
  secret('pass \\\\\'\'"word" <&> with   blanks');
  const slow: string[] = [];
  for (const start of starts) {
    for (const pump of pumps) {
      const timeOf = (length: number) => cpuTime(() => work(`${start}${pump.repeat(length / pump.length)}\u0001!`));
      const ms = await timeOf(long);
      // Ten times the length takes ten times the time, or a hundred times where it grows with the square.
      if (ms > 150 && ms > 40 * Math.max(2, await timeOf(long / 10)))
        slow.push(`${JSON.stringify(start + pump)}…: ${ms} ms`);
    }
  }
  expect(slow).toEqual([]);
});

/** Milliseconds; of the processor, as others work on the same machine. */
async function cpuTime(work: () => unknown): Promise<number> {
  const began = process.cpuUsage();
  await quietly(work);
  const { user, system } = process.cpuUsage(began);
  return Math.round((user + system) / 1000);
}
