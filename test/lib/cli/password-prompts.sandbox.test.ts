import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { collectCredentials, type Prompter, rememberAnswers } from '../../../lib/cli/credentials.ts';
import { reveal, type Secret, secret } from '../../../lib/core/secret.ts';
import type { Host } from '../../../lib/inventory/types.ts';
import { spawnInTerminal } from '../../support/pseudo-terminal.ts';
import { password, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';
import { createVaultProject, type VaultProject } from '../../support/vault-project.ts';

const host = (name: string, overrides: Partial<Pick<Host, 'ssh' | 'become'>> = {}): Host => ({
  name,
  address: '127.0.0.1',
  groups: [],
  vars: {},
  ssh: {},
  become: { method: 'auto' },
  local: false,
  ...overrides,
});
const revealIfSet = (value: Secret<string> | undefined) => (value === undefined ? undefined : reveal(value));
const noHosts = new Set<string>();

/** A stub prompter that gives these answers and records the prompts. */
function stubPrompter(...answers: readonly string[]): Prompter & { readonly prompts: string[] } {
  const prompts: string[] = [];
  return {
    prompts,
    isInteractive: () => true,
    ask(prompt) {
      prompts.push(prompt);
      return Promise.resolve(secret(answers[prompts.length - 1] ?? ''));
    },
  };
}

describe('password prompts', () => {
  const withPasswords = host('own', {
    ssh: { password: secret('own-ssh') },
    become: { method: 'sudo', password: secret('own-sudo') },
  });

  it('appear once and apply to the hosts without a password', async () => {
    const prompter = stubPrompter('asked-ssh', 'asked-sudo');
    const { hosts } = await collectCredentials(
      [host('a'), withPasswords, host('b')],
      noHosts,
      { askPass: true, askBecomePass: true },
      prompter,
    );
    expect(hosts.map(({ ssh, become }) => [revealIfSet(ssh.password), revealIfSet(become.password)])).toEqual([
      ['asked-ssh', 'asked-sudo'],
      ['own-ssh', 'own-sudo'],
      ['asked-ssh', 'asked-sudo'],
    ]);
    expect(prompter.prompts).toHaveLength(2);
  });

  it('are not repeated for the later stages of a command', async () => {
    const stub = stubPrompter('wrong', 'right');
    const prompter = rememberAnswers(stub);
    const askTwice = async ({ ask }: Prompter) => [
      reveal(await ask('Passphrase: ')),
      reveal(await ask('Passphrase: ')),
    ];
    expect([await askTwice(prompter()), await askTwice(prompter())].flat()).toEqual([
      'wrong',
      'right',
      'wrong',
      'right',
    ]);
    expect(stub.prompts).toHaveLength(2);
  });

  it('reuse the SSH password for sudo if the second answer is empty', async () => {
    const { hosts } = await collectCredentials(
      [host('a')],
      noHosts,
      { askPass: true, askBecomePass: true },
      stubPrompter('one', ''),
    );
    expect(revealIfSet(hosts[0]?.become.password)).toBe('one');
  });

  it('-K alone sets only the sudo password, and rejects an empty one', async () => {
    const { hosts } = await collectCredentials(
      [host('a')],
      noHosts,
      { askPass: false, askBecomePass: true },
      stubPrompter('sudo-only'),
    );
    expect([revealIfSet(hosts[0]?.ssh.password), revealIfSet(hosts[0]?.become.password)]).toEqual([
      undefined,
      'sudo-only',
    ]);
    const none = collectCredentials([host('a')], noHosts, { askPass: false, askBecomePass: true }, stubPrompter(''));
    await expect(none).rejects.toMatchObject({ code: 'BadInput', message: expect.stringContaining('no password') });
  });

  it.each([
    [{ askPass: true, askBecomePass: false }, /^--ask-pass requires a terminal/, /ssh\.password/],
    [{ askPass: false, askBecomePass: true }, /^--ask-become-pass requires a terminal/, /become\.password/],
  ])('require a terminal: %j', async (flags, message, fix) => {
    const prompter = { ...stubPrompter(), isInteractive: () => false };
    await expect(collectCredentials([host('a')], noHosts, flags, prompter)).rejects.toMatchObject({
      code: 'BadInput',
      message: expect.stringMatching(message),
      details: { fix: expect.stringMatching(fix) },
    });
  });
});

describe('with a real sshd', () => {
  let sshd: Sshd;
  let projects: VaultProject[] = [];
  const vars = (folder: string): string =>
    `vault: { folder: ${folder}, plain: pppppppp, value: vvvvvvvvv, inFile: ffffffff, extra: eeeeeeee, typed: tttttttt }\n`;
  const projectFor = (user: string, identity: object = {}): VaultProject => {
    const { port, knownHosts } = sshd;
    const project = createVaultProject({ ssh: { port, knownHosts, user, ...identity } });
    project.write('group_vars/all.yaml', vars(project.host));
    projects = [...projects, project];
    return project;
  };

  beforeAll(async () => {
    prepareMachine();
    sshd = await startSshd({ ownRun: true });
    spawnSync('cp', [sshd.key, join(sshd.folder, 'locked')]);
    spawnSync('ssh-keygen', ['-p', '-P', '', '-N', 'open-sesame', '-f', join(sshd.folder, 'locked')]);
  }, 300_000);
  afterAll(async () => {
    for (const project of projects) project.remove();
    await sshd.remove();
  });
  const env = () => ({ ...process.env, SSH_AUTH_SOCK: '' });

  it('-k and -K prompt once without echo, and Enter reuses the SSH password', async () => {
    const { folder, host: hostDir, command } = projectFor(users.asking);
    const terminal = spawnInTerminal([...command, '-k', '-K', '--plain'], { cwd: folder, env: env() });
    await terminal.waitFor('SSH password: ');
    terminal.type(`${password}\r`);
    await terminal.waitFor('reuse the SSH password): ');
    terminal.type('\r');
    expect([await terminal.ended, terminal.screen()]).toEqual([0, expect.stringContaining('1 host')]);
    expect(terminal.screen()).not.toContain('Horse');
    expect(readFileSync(join(hostDir, 'plain'), 'utf8')).toBe('pppppppp');
  });

  it('a wrong key passphrase is prompted for again, without echo', async () => {
    const { folder, host: hostDir, command } = projectFor('root', { identity: join(sshd.folder, 'locked') });
    const terminal = spawnInTerminal([...command, '--plain'], { cwd: folder, env: env() });
    await terminal.waitFor(`Passphrase for key ${join(sshd.folder, 'locked')}`);
    terminal.type('open-sesam\r');
    await terminal.waitFor('Incorrect passphrase.');
    terminal.type('open-sesame\r');
    expect([await terminal.ended, terminal.screen()]).toEqual([0, expect.stringContaining('1 host')]);
    expect(terminal.screen()).not.toContain('sesam');
    expect(existsSync(join(hostDir, 'login'))).toBe(true);
  });

  it('without a terminal, -k exits 3 and an encrypted key exits 4', async () => {
    const { folder, command } = projectFor('root', { identity: join(sshd.folder, 'locked') });
    const run = (...flags: string[]) => {
      const [program = '', ...args] = [...command, ...flags];
      const child = spawn(program, args, { cwd: folder, env: env(), stdio: ['ignore', 'pipe', 'pipe'] });
      let output = '';
      for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += String(chunk)));
      return new Promise((resolve) => child.on('close', (code) => resolve({ code, output })));
    };
    // These can run concurrently because none of them takes the host's lock.
    const [asking, listing, connecting] = await Promise.all([run('-k'), run('-k', '--list-hosts'), run()]);
    expect(asking).toEqual({ code: 3, output: expect.stringContaining('--ask-pass requires a terminal') });
    expect(listing).toMatchObject({ code: 0 });
    expect(connecting).toEqual({
      code: 4,
      output: expect.stringContaining('is encrypted'),
    });
  });

  it('Ctrl-C at the prompt exits before any host is contacted', async () => {
    const { folder, command, host: hostDir } = projectFor(users.asking);
    const terminal = spawnInTerminal([...command, '-k'], { cwd: folder, env: env() });
    await terminal.waitFor('SSH password: ');
    terminal.type('half\x03');
    expect(await terminal.ended).toBe(130);
    expect(existsSync(join(hostDir, 'plain'))).toBe(false);
  });
});
