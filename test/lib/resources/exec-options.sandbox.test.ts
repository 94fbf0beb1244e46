import { describe, expect, it } from 'vitest';
import { secret } from '../../../lib/core/secret.ts';
import { command, output } from '../../../lib/resources/command.ts';
import type { ExecOptions } from '../../../lib/resources/exec-options.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { localWriter, noPriorChanges, probeOn, type Shell, shells } from '../../support/resource-harness.ts';

async function run(shell: Shell, script: Script, options: ExecOptions): Promise<{ out: string; sent: string }> {
  const writer = localWriter(shell);
  const resource = output('x', { run: script, parse: String, ...options });
  const out = await resource.apply(writer, { satisfied: false }, noPriorChanges);
  return { out, sent: [resource.probe.script, ...writer.scripts].map(({ text }) => text).join('\n') };
}

const awkward = 'a\\nb \'c\' "$d" `e` %s \\c é\n\n';

describe.each(shells)('under %s', (shell) => {
  it.each<[string, Script, ExecOptions, string]>([
    ['user', sh`echo "$(id -un) $(id -Gn) $USER $HOME"`, { user: 'daemon' }, 'daemon daemon daemon /usr/sbin\n'],
    ['cwd', sh`pwd`, { cwd: '/usr/share/' }, '/usr/share\n'],
    ['env', sh`printenv A N`, { env: { A: awkward, N: 0 } }, `${awkward}\n0\n`],
    ['a PATH that lacks the programs of root', sh`echo "$PATH"`, { user: 'daemon', env: { PATH: '/x' } }, '/x\n'],
    ['stdin', sh`cat`, { stdin: awkward, user: 'daemon' }, awkward],
    ['a Buffer after a secret variable', sh`cat`, { stdin: Buffer.from('in'), env: { A: secret('a') } }, 'in'],
    ['a secret variable without stdin', sh`cat; printenv A`, { env: { A: secret('') } }, '\n'],
    ['LANG', sh`locale charmap`, { env: { LANG: 'C.UTF-8' } }, 'UTF-8\n'],
    ['LC_CTYPE', sh`locale charmap`, { env: { LC_CTYPE: 'C.UTF-8' }, user: 'daemon' }, 'UTF-8\n'],
    ['LC_ALL before LANG', sh`locale charmap`, { env: { LC_ALL: 'C.UTF-8', LANG: 'C' }, shell: 'bash' }, 'UTF-8\n'],
    ['the C locale by default', sh`echo "$LC_ALL"`, { env: { A: 'a' } }, 'C\n'],
    [
      'variables that `user` sets too',
      sh`echo $HOME $USER $LOGNAME $SHELL $MAIL $SSH_AUTH_SOCK`,
      { user: 'daemon', env: { HOME: 'a', USER: 'b', LOGNAME: 'c', SHELL: 'd', MAIL: 'e', SSH_AUTH_SOCK: 'f' } },
      'a b c d e f\n',
    ],
  ])('applies %s', async (_, script, options, expected) => {
    expect((await run(shell, script, options)).out).toBe(expected);
  });

  it('gives `unless` the locale of `env`, whatever the login has set', async () => {
    const unless = sh`[ "$(locale charmap)" = UTF-8 ]`;
    const resource = command('x', { run: sh`:`, unless, env: { LANG: 'C.UTF-8' } });
    expect(await probeOn(shell, resource, { env: { LC_CTYPE: 'C' } })).toEqual({ satisfied: true });
  });

  it.each<ExecOptions>([{ user: 'daemon' }, { shell: 'bash' }, { user: 'daemon', shell: 'bash' }])(
    'runs a script that is longer than an argument may be, with %j',
    async (options) => {
      // Fewer characters than the limit, but more bytes.
      const script = sh`: ${'€'.repeat(70_000)}; echo "\${#A} \${#B} $S $(wc -c)"; exit 3`;
      const env = { A: 'a'.repeat(70_000), B: 'b'.repeat(70_000), S: secret('hunter-four') };
      const resource = output('x', { run: script, parse: String, okCodes: [3], stdin: 'in', env, ...options });
      expect(await resource.apply(localWriter(shell), { satisfied: false }, noPriorChanges)).toBe(
        '70000 70000 hunter-four 2\n',
      );
    },
  );

  it('passes secrets exactly, and not in the script', async () => {
    const env = { A: secret(`hunter-one${awkward}`), B: secret('hunter-two') };
    const options = { user: 'daemon', env, stdin: secret('hunter-three') };
    const { out, sent } = await run(shell, sh`printenv A B; cat`, options);
    expect(out).toBe(`hunter-one${awkward}\nhunter-two\nhunter-three`);
    expect(sent).not.toContain('hunter');
  });

  it.each<[ExecOptions, object]>([
    [{ user: 'daemon', cwd: '/usr', env: { A: 'a' } }, { satisfied: true }],
    [
      { user: 'no-such-user', cwd: '/usr', env: { A: 'a' } },
      { satisfied: false, checkOutput: 'user no-such-user does not exist' },
    ],
    [
      { user: 'daemon', cwd: '/no/such', env: { A: 'a' } },
      { satisfied: false, checkOutput: expect.stringContaining('/no/such') },
    ],
  ])('runs `unless` with %j', async (options, state) => {
    const unless = sh`[ "$(id -un) $PWD $A" = 'daemon /usr a' ]`;
    expect(await probeOn(shell, command('x', { run: sh`:`, unless, ...options }))).toEqual(state);
  });
});

it.each<ExecOptions>([{ user: 'no-such-user' }, { cwd: '/no/such' }])('does not run with %j', async (options) => {
  await expect(run('dash', sh`:`, options)).rejects.toMatchObject({ code: 'CommandFailed' });
});

it.each<ExecOptions>([
  { user: '' },
  { user: '-u' },
  { user: 'a:b' },
  { cwd: 'relative' },
  { env: { 'A B': 'x' } },
  { env: { A: 'x\0' } },
  { env: { A: Number.NaN } },
])('refuses %j', (options) => {
  expect(() => command('x', { run: sh`:`, unless: sh`:`, ...options })).toThrow(
    expect.objectContaining({ code: 'BadInput' }),
  );
});
