/* evidence
needs: no lab
covers: [lib/connection, lib/core, lib/report, lib/secrets, lib/state]
proves:
  Secrets stay out of output and files: hosts without a cluster
*/

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ageBlock, createTestIdentity, type Identity } from '../../support/age-identities.ts';
import { spawnInTerminal } from '../../support/pseudo-terminal.ts';
import { password, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';
import { createVaultProject, type VaultProject } from '../../support/vault-project.ts';
import {
  type Canary,
  findCanaries,
  findReadableLeaks,
  isPrivate,
  listFiles,
  startLeakMonitor,
} from './leak-monitor.ts';

/** Creates a secret with characters that shells, JSON, URLs and HTML each escape differently. */
const canary = (name: string): Canary => ({ name, value: `c4n4ry-${randomBytes(6).toString('hex')} "'&+\\/é$x` });
const canaries = {
  plain: canary('plain'),
  value: canary('value'),
  inFile: canary('in-file'),
  extra: canary('extra'),
  /** Passed with `-e @file`. `-e key=value` is rejected, because it would expose the secret in konverge's argv. */
  typed: canary('typed'),
};
const login: Canary = { name: 'login', value: password };

let sshd: Sshd;
let project: VaultProject;
let mine: Identity;
let allCanaries: readonly Canary[];

beforeAll(async () => {
  prepareMachine();
  [sshd, mine] = [await startSshd({ ownRun: true }), await createTestIdentity()];
  project = createProject({ password });
  const key = { name: 'identity', value: mine.key };
  allCanaries = [...Object.values(canaries), login, key];
  const { plain, value, inFile, extra } = canaries;
  const yaml = (text: string): string => JSON.stringify(text);
  project.write(
    'group_vars/all.yaml',
    `vault:\n  folder: ${project.host}\n  plain: ${yaml(plain.value)}\n  value: ${ageBlock(await mine.encrypt(value.value), 4)}`,
  );
  project.write('group_vars/web.yaml.age', await mine.encrypt(`vault: { inFile: ${yaml(inFile.value)} }\n`));
  project.write('extra.yaml', `vault: { extra: ${yaml(extra.value)} }\n`);
  project.write('typed.yaml', `vault: { typed: ${yaml(canaries.typed.value)} }\n`);
  project.write('age.txt', `${mine.key}\n`);
}, 300_000);
afterAll(async () => {
  project.remove();
  await sshd.remove();
});

function createProject(secrets: { readonly password?: string }): VaultProject {
  const { port, knownHosts } = sshd;
  const created = createVaultProject({ ssh: { port, knownHosts, user: users.asking, ...secrets }, become: secrets });
  mkdirSync(join(created.folder, 'out'));
  return created;
}

const env = () => ({
  PATH: process.env['PATH'],
  HOME: project.folder,
  TMPDIR: join(project.folder, 'tmp'),
  KONVERGE_AGE_IDENTITY_FILE: join(project.folder, 'age.txt'),
});

/** Returns the flags that enable every report file. */
const outputs = (name: string): readonly string[] =>
  ['junit', 'report', 'log'].flatMap((kind) => [`--${kind}`, join(project.folder, 'out', `${name}.${kind}`)]);

interface RunResult {
  readonly code: number | null;
  readonly output: Buffer;
}

function run(args: readonly string[]): Promise<RunResult> {
  const [program = '', ...argv] = [...project.command, ...args];
  const child = spawn(program, argv, { cwd: project.folder, env: env(), stdio: ['ignore', 'pipe', 'pipe'] });
  const chunks: Buffer[] = [];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => chunks.push(chunk));
  return new Promise((resolve) => child.on('close', (code) => resolve({ code, output: Buffer.concat(chunks) })));
}

/** Returns the canaries to monitor. The test that puts one on the command line has to exclude it. */
const canariesFor = (test: string) => allCanaries.filter(({ name }) => test !== 'on-command-line' || name !== 'typed');

describe('secrets do not leak', () => {
  const extra = ['-e', '@extra.yaml', '-e', 'vault.watched=true'];
  const typed = ['-e', '@typed.yaml'];
  const onCommandLine = ['-e', `vault.typed=${JSON.stringify(canaries.typed.value)}`];
  const failing = ['-e', 'vault.fails=true'];

  // The processes that the monitor must have seen on the host.
  const loginProcesses = /^sudo -S[^]*^timeout 10 .*scan-requested$/m;
  const onlySshd = /^\S*sshd\b[^\n]*$/;

  it.each<readonly [string, number, RegExp, RegExp, readonly string[]]>([
    [
      'check',
      0,
      /plain: would change: create file \(secret\)/,
      loginProcesses,
      ['--check', '--diff', '--verbose', '--plain', '--profile'],
    ],
    ['apply', 0, /"text":"plain is •••••,/, loginProcesses, ['--verbose', '--json', '--diff', '--profile']],
    ['again', 0, /^n1 +4 +0 +0 /m, loginProcesses, ['--verbose', '--plain', '--diff']],
    [
      'failing',
      2,
      /^ {2}output: {2}refused: '•••••'$/m,
      loginProcesses,
      ['--verbose', '--plain', '--diff', ...failing],
    ],
    ['failing-json', 2, /"line":"trying •••••"/, loginProcesses, ['--verbose', '--json', ...failing]],
    ['vars', 0, /^vault\.value: "•••••" +# group_vars\/all\.yaml:4:3 \(!age\)$/m, onlySshd, ['--show-vars', 'n1']],
    ['refused', 3, /vault\.plain: must be a string/, onlySshd, ['-e', 'vault={ plain: [1] }', '-e', 'vault.value=']],
    ['on-command-line', 3, /^ *-e vault\.typed {2}vault\.typed: is a secret/m, onlySshd, onCommandLine],
  ])(
    '%s',
    async (name, code, expectedOutput, expectedProcesses, flags) => {
      const monitor = startLeakMonitor({ canaries: canariesFor(name), sshd: sshd.pid, folder: project.host });
      const result = await run([...typed, ...flags, ...extra, ...outputs(name)]);
      const { leaks, hostCommands, scans } = await monitor.stop();
      expect([result.code, result.output.toString()]).toEqual([code, expect.stringMatching(expectedOutput)]);
      expect(findCanaries(result.output, allCanaries)).toEqual([]);
      expect(leaks).toEqual([]);
      expect(scans).toBeGreaterThan(20);
      expect([...hostCommands].join('\n')).toMatch(expectedProcesses);
    },
    300_000,
  );

  it('with passwords entered at the prompt and the live view', async () => {
    const passwordless = createProject({});
    writeFileSync(join(project.folder, 'login.json'), readFileSync(join(passwordless.folder, 'login.json')), {
      mode: 0o600,
    });
    passwordless.remove();
    const monitor = startLeakMonitor({ canaries: allCanaries, sshd: sshd.pid, folder: project.host });
    const flags = ['-kK', '--verbose', '--diff', ...failing, ...extra, '-e', '@typed.yaml', ...outputs('live')];
    const terminal = spawnInTerminal([...project.command, ...flags], { cwd: project.folder, env: env() });
    await terminal.waitFor('SSH password: ');
    terminal.type(`${password}\r`);
    await terminal.waitFor('sudo password');
    terminal.type(`${password}\r`);
    expect(await terminal.ended).toBe(2);
    expect(terminal.screen()).toContain('exit 7');
    expect(findCanaries(Buffer.from(terminal.screen()), allCanaries)).toEqual([]);
    expect((await monitor.stop()).leaks).toEqual([]);
  });

  it('secrets appear only in the expected files, all with mode 600', () => {
    const withSecrets = listFiles(project.folder).filter(
      (file) => findCanaries(readFileSync(file), allCanaries).length > 0,
    );
    const names = withSecrets.map((file) => file.slice(project.folder.length + 1)).toSorted();
    expect(names).toEqual([
      'age.txt',
      'extra.yaml',
      'group_vars/all.yaml',
      'host/all.conf',
      'host/plain',
      'typed.yaml',
    ]);
    expect(withSecrets.filter((file) => !isPrivate(file))).toEqual([]);
    expect(readFileSync(join(project.host, 'plain'), 'utf8')).toBe(canaries.plain.value);
    const written = ['check', 'apply', 'again', 'failing', 'failing-json', 'live'].flatMap((name) =>
      ['junit', 'report', 'log'].map((kind) => join(project.folder, 'out', `${name}.${kind}`)),
    );
    expect(written.filter((file) => !existsSync(file))).toEqual([]);
    const inHost = (path: string): string => `/proc/${sshd.pid}/root${path}`;
    const elsewhereOnHost = [inHost('/run'), inHost('/var/lib/konverge'), sshd.folder].flatMap(listFiles);
    expect(elsewhereOnHost).toContain(inHost('/run/konverge.lock'));
    expect(elsewhereOnHost.filter((file) => findCanaries(readFileSync(file), allCanaries).length > 0)).toEqual([]);
  });
});

describe('the leak monitor detects a secret', () => {
  const one: Canary = { name: 'one', value: 'c4n4ry-0123456789 "quoted" é' };

  it.each([
    ['in plain text', (text: string) => text],
    ['in JSON', (text: string) => JSON.stringify({ text })],
    ['in a URL', encodeURIComponent],
    ['in base64', (text: string) => Buffer.from(text).toString('base64')],
    ['inside longer base64', (text: string) => Buffer.from(`x${text}yz`).toString('base64')],
    ['in HTML', (text: string) => text.replaceAll('"', '&quot;')],
  ])('%s', (_, encode) => {
    expect(findCanaries(Buffer.from(`before ${encode(one.value)} after`), [one])).not.toEqual([]);
    expect(findCanaries(Buffer.from(`before ${encode('innocent')} after`), [one])).toEqual([]);
  });

  it('in a command line, in an environment, in a file that others can read', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'konverge-leak-'));
    const monitor = startLeakMonitor({ canaries: [one], sshd: process.pid, folder });
    const child = spawn('sleep', ['1.3'], { argv0: `sleep ${one.value}`, env: { LEAK: one.value } });
    writeFileSync(join(folder, 'open'), one.value, { mode: 0o644 });
    writeFileSync(join(folder, 'closed'), one.value, { mode: 0o600 });
    await new Promise((resolve) => child.on('close', resolve));
    const { leaks, hostCommands } = await monitor.stop();
    expect(leaks.filter((leak) => leak.startsWith(`argv of ${child.pid} sleep`))).not.toEqual([]);
    expect(leaks.filter((leak) => leak.startsWith(`environment of ${child.pid} sleep`))).not.toEqual([]);
    expect(leaks.some((leak) => leak.startsWith(`${folder}/open (mode 644): one`))).toBe(true);
    expect([...hostCommands].some((argv) => argv.includes('1.3'))).toBe(true);
    expect(findReadableLeaks(folder, [one]).filter((leak) => leak.includes('closed'))).toEqual([]);
    rmSync(folder, { recursive: true });
  });
});
