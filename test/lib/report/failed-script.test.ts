import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { kubernetesHooks } from '../../../commands/hooks.ts';
import { asKonvergeError, commandFailed, type KonvergeError } from '../../../lib/core/errors.ts';
import { secret } from '../../../lib/core/secret.ts';
import { suggestScriptFix, withProgramFix } from '../../../lib/engine/results.ts';
import {
  findCause,
  formatFailure,
  formatFailureLine,
  selectRelevantLines,
  truncateMiddle,
} from '../../../lib/report/failure.ts';
import { serializeEvent } from '../../../lib/report/json.ts';
import { noPaint } from '../../../lib/report/paint.ts';
import { formatRecap } from '../../../lib/report/recap.ts';
import { command } from '../../../lib/resources/command.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { converge } from '../../support/resource-harness.ts';
import { failedRow } from './live-frame.ts';

/** The layout of kubeadm 1.34's preflight output. */
const preflight = (...errors: readonly string[]): string =>
  [
    '[preflight] Running pre-flight checks',
    'W1226 01:11:11.941228     688 checks.go:1046] [preflight] WARNING: failed to create new CRI runtime service',
    '\t[WARNING Firewalld]: no supported init system detected, skipping checking for services',
    '[preflight] Some fatal errors occurred:',
    ...errors.map((error) => `\t[ERROR ${error}`),
    'error: error execution phase preflight: preflight checks failed',
  ].join('\n');
const forwarding =
  'FileContent--proc-sys-net-ipv4-ip_forward]: /proc/sys/net/ipv4/ip_forward contents are not set to 1';

async function runFailing(run: Script, what: string): Promise<KonvergeError> {
  const outcome = await converge('dash', command('x', { run, what, unless: sh`false` })).catch(asKonvergeError);
  if (outcome instanceof Error) return withProgramFix(outcome, kubernetesHooks.suggestProgramFix);
  throw new Error('the script should have failed');
}

describe('a failed script', () => {
  const run = sh`: our own shell
printf '%s\n' ${preflight(forwarding, 'Port-6443]: Port 6443 is in use').split('\n')} >&2
exit 1`;

  it('is reported with its cause, a one-line command, the errors and their fixes', async () => {
    const text = formatFailure(await runFailing(run, 'kubeadm init'));
    expect(text.replace(/[\d.]+ s\)/, '0.1 s)')).toMatchInlineSnapshot(`
      "✖ command x: kubeadm init failed (exit 1, 0.1 s): /proc/sys/net/ipv4/ip_forward contents are not set to 1 (and 1 more error)
        command: kubeadm init (script of 3 lines, see --verbose)
        output:  [ERROR FileContent--proc-sys-net-ipv4-ip_forward]: /proc/sys/net/ipv4/ip_forward contents are not set to 1
                 [ERROR Port-6443]: Port 6443 is in use
                 (5 more lines, see --verbose)
        fix:     run \`npx konverge site --tags sysctl\`; if net.ipv4.ip_forward is still not 1, set it to 1 under \`sysctl\` in group_vars
                 stop the program that listens on port 6443; \`ss -ltnp 'sport = :6443'\` on the host names it"
    `);
  });

  it('has the script and the whole output in --verbose and in JSON', async () => {
    const error = await runFailing(run, 'kubeadm init');
    const text = formatFailure(error, { verbose: true });
    expect(text).toContain('\n  output:  [preflight] Running pre-flight checks\n');
    expect(text).toMatch(/\n {2}fix: [^]*\n {2}script: {2}: our own shell\n/);
    const { error: json } = JSON.parse(serializeEvent({ type: 'host-failed', host: 'a', at: 0, error }));
    expect(Object.keys(json)).toEqual(['code', 'message', 'place', 'ran', 'said', 'fix', 'mend', 'touched']);
    expect(json.ran).toBe(run.text);
  });

  it('shows its cause in the live view', async () => {
    const row = await failedRow({
      type: 'host-failed',
      host: 'a',
      at: 0,
      error: await runFailing(run, 'kubeadm init'),
    });
    expect(row?.detail).toContain('ip_forward contents are not set to 1');
  });

  it('names the missing command', async () => {
    const text = formatFailure(await runFailing(sh`no-such-program --version`, 'version check'));
    expect(text).toContain('\n  command: no-such-program --version\n');
    expect(text).toContain('\n  fix:     install no-such-program on the host');
  });

  it('is reported once for hosts on which it failed after different times', () => {
    const failures = ['0.1', '2.3'].map((seconds, i) =>
      commandFailed(`x failed (exit 1, ${seconds} s)`, { said: 'no', place: { host: `h${i}` } }),
    );
    const text = formatRecap(
      { recap: [], failures, notes: [], check: false, exitCode: 2, ms: 1 },
      { verbose: false, paint: noPaint },
    );
    expect(text.match(/^✖.*/gm)).toEqual(['✖ h0, h1: x failed (exit 1, 0.1 s): no']);
  });

  it('leaks no part of a secret in truncated lines or quoted words', () => {
    secret(`${'canary'.repeat(60)}: tail-of-secret`);
    const said = `sh: 1: ${'canary'.repeat(60)}: tail-of-secret: not found`;
    const error = commandFailed('x failed (exit 127)', { said, ran: said, fix: suggestScriptFix(127, said) });
    expect(formatFailure(error)).not.toMatch(/canary|tail-of/);
  });
});

it.each([
  ['Reading package lists...\nW: cannot lock\nE: Unable to locate package x', 'E: Unable to locate package x'],
  ['crd/a applied\nError from server (Forbidden): no\ncrd/b applied', 'Error from server (Forbidden): no'],
  ['starting\ncp: cannot stat x: No such file or directory', 'cp: cannot stat x: No such file or directory'],
  ['error execution phase preflight:\n\t[ERROR Mem]: too little RAM', 'too little RAM'],
  ['the only line.', 'the only line'],
  ['one\ntwo', undefined],
])('finds the cause in %j', (said, cause) => {
  expect(findCause(said.split('\n'))).toBe(cause);
  expect(formatFailureLine(commandFailed('x failed (exit 1)', { said }))).toBe(
    `x failed (exit 1)${cause ? `: ${cause}` : ''}`,
  );
});

it.each([
  ['NumCPU', 'at least 2 CPUs'],
  ['Mem', '1700 MB'],
  ['Port-10250', "ss -ltnp 'sport = :10250'"],
  ['FileExisting-conntrack', 'install conntrack on the host'],
  ['DirAvailable--var-lib-etcd', 'npx konverge reset'],
  ['FileContent--proc-sys-net-bridge-bridge-nf-call-iptables', 'net.bridge.bridge-nf-call-iptables to 1'],
  ['ImagePull', 'image registry'],
  ['NewCheck', 'add NewCheck to kubeadm.ignorePreflightErrors'],
])('the preflight check %s has one fix, however often it fails', (check, fix) => {
  const fixes = kubernetesHooks.suggestProgramFix(preflight(`${check}]: a`, `${check}]: b`))?.split('\n');
  expect(fixes).toEqual([expect.stringContaining(fix)]);
});

it("a resource's own fix takes precedence over that of the preflight check", () => {
  const error = commandFailed('x failed (exit 1)', { said: preflight('Mem]: a'), fix: 'ask the owner' });
  expect(withProgramFix(error, kubernetesHooks.suggestProgramFix).details.fix).toBe('ask the owner');
});

it('an error in the middle of a long output is shown', () => {
  const lines = Array.from({ length: 100 }, (_, i) => (i === 40 ? 'error: it broke' : `line ${i}`));
  expect(selectRelevantLines(lines).slice(2, 6)).toEqual([
    'line 2',
    '(37 more lines, see --verbose)',
    'error: it broke',
    '(43 more lines, see --verbose)',
  ]);
});

it('every output line is either shown or counted, within the limits', async () => {
  const line = fc.oneof(fc.string(), fc.constantFrom('error: x', '[ERROR A]: x', 'x'.repeat(2000)));
  await fc.assert(
    fc.property(fc.array(line, { maxLength: 80, size: 'max' }), (lines) => {
      const selected = selectRelevantLines(lines);
      const omitted = selected.flatMap((text) => /^\((\d+) more lines?, see/.exec(text)?.[1] ?? []).map(Number);
      expect(selected.length - omitted.length).toBeLessThanOrEqual(20);
      expect(omitted.reduce((sum, n) => sum + n, selected.length - omitted.length)).toBe(lines.length);
      expect(selected.filter((text) => text.length > 300)).toEqual([]);
    }),
    { seed: 1 },
  );
});

it('truncateMiddle keeps both ends and does not split characters', () => {
  expect(truncateMiddle(`pull ${'x'.repeat(100)} refused`, 21)).toBe('pull xxxx … x refused');
  expect(truncateMiddle('😀'.repeat(20), 13)).toBe('😀😀 … 😀😀');
});
