import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { execCommand } from '../../../commands/exec/command.ts';
import { factsCommand } from '../../../commands/facts/command.ts';
import { root } from '../../architecture/imports.ts';
import { callCommand, createLoopbackInventory } from '../../support/loopback.ts';
import { spawnInTerminal, type Terminal } from '../../support/pseudo-terminal.ts';
import { password, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';

let sshd: Sshd;
let inventory: ReturnType<typeof createLoopbackInventory>;
let locked: string;

// p1 and p2 use one password for both SSH and sudo. The key of `keyed` is encrypted.
beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd();
  const { port, knownHosts } = sshd;
  locked = join(sshd.folder, 'locked');
  spawnSync('cp', [sshd.key, locked]);
  // One KDF round instead of sixteen keeps the test fast.
  spawnSync('ssh-keygen', ['-p', '-a', '1', '-P', '', '-N', 'open-sesame', '-f', locked]);
  inventory = createLoopbackInventory([
    { name: 'p1', groups: ['asking'], user: users.asking, port, knownHosts },
    { name: 'p2', groups: ['asking'], user: users.asking, port, knownHosts },
    { name: 'keyed', groups: [], user: 'root', port, knownHosts, identity: locked },
  ]);
}, 300_000);
afterAll(async () => {
  inventory.remove();
  await sshd.remove();
});

const env = () => ({ ...process.env, SSH_AUTH_SOCK: '', NO_COLOR: '1' });
const startInTerminal = (playbook: string, ...args: readonly string[]): Terminal =>
  spawnInTerminal(
    [process.execPath, '--import', 'tsx', join(root, 'playbooks', playbook), '-i', inventory.file, ...args],
    {
      cwd: root,
      env: env(),
    },
  );

async function answerPasswords(terminal: Terminal): Promise<void> {
  await terminal.waitFor('SSH password: ');
  terminal.type(`${password}\r`);
  await terminal.waitFor('reuse the SSH password): ');
  terminal.type('\r');
}

describe('-k and -K', () => {
  it('exec prompts once for all hosts, without echo', async () => {
    const terminal = startInTerminal('exec.ts', '-l', 'asking', '-k', '-K', '--', 'id', '-un');
    await answerPasswords(terminal);
    expect([await terminal.ended, terminal.screen()]).toEqual([0, expect.stringContaining('2 hosts, exit 0')]);
    expect(terminal.screen()).toContain('p1 | root');
    expect(terminal.screen()).toContain('p2 | root');
    expect(terminal.screen().match(/SSH password: /g)).toHaveLength(1);
    expect(terminal.screen()).not.toContain(password);
  });

  it('facts prompts without echo', async () => {
    const terminal = startInTerminal('facts.ts', '-l', 'p1', '-k', '-K', '--json');
    await answerPasswords(terminal);
    expect([await terminal.ended, terminal.screen()]).toEqual([0, expect.stringContaining('{"p1":{')]);
    expect(terminal.screen()).not.toContain(password);
  });

  it.each([
    ['exec.ts', execCommand(), ['--', 'true']],
    ['facts.ts', factsCommand(), []],
  ] as const)(
    '%s: requires a terminal, and does not print a password given as an argument',
    async (playbook, command, extraArgs) => {
      const noTerminal = await callCommand(command, ['-i', inventory.file, '-K', ...extraArgs], playbook);
      expect(noTerminal).toMatchObject({ code: 3, stdout: '' });
      expect(noTerminal.stderr).toContain('--ask-become-pass requires a terminal');
      const withArgument = await callCommand(command, ['-i', inventory.file, '-k', 'hunter2', ...extraArgs], playbook);
      expect(withArgument).toMatchObject({ code: 3, stdout: '' });
      expect(withArgument.stderr).toContain('-k and -K without a value');
      expect(withArgument.stderr).not.toContain('hunter2');
    },
  );
});

describe('the passphrase of an encrypted key', () => {
  it.each([
    ['exec.ts', ['--', 'id', '-un'], 'keyed | root'],
    ['facts.ts', [], 'hostname'],
  ])('is requested by %s', async (playbook, command, expected) => {
    const terminal = startInTerminal(playbook, '-l', 'keyed', ...command);
    await terminal.waitFor(`Passphrase for key ${locked}`);
    terminal.type('open-sesame\r');
    expect([await terminal.ended, terminal.screen()]).toEqual([0, expect.stringContaining(expected)]);
    expect(terminal.screen()).not.toContain('open-sesame');
  });

  it('is not requested if no selected host uses the key, or without a terminal', async () => {
    const terminal = startInTerminal('exec.ts', '-l', 'p1', '-k', '-K', '--', 'true');
    await answerPasswords(terminal);
    expect(await terminal.ended).toBe(0);
    expect(terminal.screen()).not.toContain('Passphrase');
    vi.stubEnv('SSH_AUTH_SOCK', '');
    const { code, stderr } = await callCommand(execCommand(), ['-i', inventory.file, '-l', 'keyed', '--', 'true']);
    expect(code).toBe(4);
    expect(stderr).toContain('is encrypted and no passphrase was given');
  });
});
