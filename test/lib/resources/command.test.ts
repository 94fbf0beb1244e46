import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { asKonvergeError, refused } from '../../../lib/core/errors.ts';
import { isSecret, redact, secret } from '../../../lib/core/secret.ts';
import { command } from '../../../lib/resources/command.ts';
import type { WriteOptions, Writer } from '../../../lib/resources/contract.ts';
import { output } from '../../../lib/resources/command.ts';
import { sh } from '../../../lib/script/sh.ts';
import {
  changedOnly,
  converge,
  localWriter,
  noPriorChanges,
  probeOn,
  shells,
  tempDir,
} from '../../support/resource-harness.ts';

describe.each(shells)('command, under %s', (shell) => {
  it('runs what is needed to make `unless` true', async () => {
    const path = join(await tempDir(), "it's");
    const wish = command('make it', { run: sh`echo x >>${path}`, unless: sh`test -e ${path} # is there?` });
    expect(await converge(shell, wish)).toEqual([{ path: 'command', to: 'make it' }]);
    expect(await converge(shell, wish)).toEqual([]);
    expect(readFileSync(path, 'utf8')).toBe('x\n');
  });

  it.each([
    ['exit 0', true],
    ['exit 7', false],
    ['no-such-program', false],
    ['cat; echo noise; echo noise >&2', true],
    ['cat <<END\nx\nEND', true],
  ])('asks `%s`', async (text, yes) => {
    const unless = { ...sh``, text };
    expect(await probeOn(shell, command('x', { run: sh`:`, unless }))).toEqual({ yes });
  });

  it('fails when it fails', async () => {
    const wish = command('break it', { run: sh`echo "no way" >&2; exit 3`, unless: sh`false`, what: 'breaking' });
    await expect(converge(shell, wish)).rejects.toMatchObject({
      message: expect.stringMatching(/^breaking failed \(exit 3, [\d.]+ s\)$/),
      details: { said: 'no way' },
    });
  });
});

describe('command', () => {
  it('shows the changes it was given, and hands on its time limit', async () => {
    const changes = [{ path: 'token', to: 'new' }];
    const { host, given } = recorder('');
    const wish = command('x', { run: sh`:`, unless: sh`false`, changes, timeout: 7, what: 'w' });
    expect(wish.diff({ yes: false }, noPriorChanges)).toEqual(changes);
    await wish.apply(host, { yes: false }, noPriorChanges);
    expect(given).toEqual([{ what: 'w', timeout: 7 }]);
  });
});

function recorder(stdout: string): { host: Writer; given: WriteOptions[] } {
  const given: WriteOptions[] = [];
  const host: Writer = {
    ...localWriter(),
    run(_, options = {}) {
      given.push(options);
      return Promise.resolve({ code: 0, stdout: Buffer.from(stdout), stderr: Buffer.alloc(0), ms: 0 });
    },
  };
  return { host, given };
}

describe('output', () => {
  const token = output('token', { run: sh`echo " 42 "`, parse: (text) => Number(text.trim()) });

  it.each(shells)('gives what was printed, under %s', async (shell) => {
    const state = await probeOn(shell, token);
    const changes = token.diff(state, noPriorChanges);
    expect(changes).toEqual([{ path: 'output', to: 'token' }]);
    expect(await token.apply(localWriter(shell), state, noPriorChanges)).toBe(42);
    // The engine says `changed` of what it has just applied.
    expect(token.diff(await probeOn(shell, token), changedOnly(token))).toEqual([]);
  });

  it('is not run when `unless` says so', async () => {
    const path = join(await tempDir(), 'x');
    const wish = output('x', { run: sh`touch ${path}`, unless: sh`true`, parse: String });
    expect(await converge('dash', wish)).toEqual([]);
    expect(existsSync(path)).toBe(false);
  });

  it.each([false, true])(
    'says so when nobody understands what was printed, and does not repeat it (a secret: %j)',
    async (hidden) => {
      const wish = output('t', {
        run: sh`echo '{"token": "abcd'`,
        parse: (text) => JSON.parse(text),
        secret: hidden,
      });
      const failure = await wish.apply(localWriter(), { yes: false }, noPriorChanges).catch(asKonvergeError);
      expect(failure).toMatchObject({
        code: 'CommandFailed',
        message: 't: it was run, but nobody here understands what it printed',
        details: { fix: expect.any(String), touched: true },
      });
      expect('cause' in Object(failure).details).toBe(!hidden);
    },
  );

  it('leaves a refusal of its parser as it is', async () => {
    const parse = (): never => {
      throw refused('too old');
    };
    const applied = output('t', { run: sh`:`, parse }).apply(localWriter(), { yes: false }, noPriorChanges);
    await expect(applied).rejects.toMatchObject({ code: 'Refused', message: 'too old' });
  });

  it('masks a secret from the moment it exists', async () => {
    const { host, given } = recorder('abcdef.0123456789\nsecond-line\n');
    const wish = output('t', { run: sh`:`, parse: (text) => secret(text), secret: true, timeout: 9 });
    const out = await wish.apply(host, { yes: false }, noPriorChanges);
    expect(isSecret(out)).toBe(true);
    expect(given).toEqual([{ what: 't', timeout: 9, secret: true }]);
    expect(redact('got abcdef.0123456789 and second-line')).toBe('got ••••• and •••••');
  });
});
