import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { asKonvergeError, refused } from '../../../lib/core/errors.ts';
import { isSecret, redact, secret } from '../../../lib/core/secret.ts';
import { command, output } from '../../../lib/resources/command.ts';
import type { WriteOptions, Writer } from '../../../lib/resources/contract.ts';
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
  it('runs the command once, until `unless` passes', async () => {
    const path = join(await tempDir(), "it's");
    const resource = command('make it', { run: sh`echo x >>${path}`, unless: sh`test -e ${path} # is there?` });
    expect(await converge(shell, resource)).toEqual([{ path: 'run command' }]);
    expect(await converge(shell, resource)).toEqual([]);
    expect(readFileSync(path, 'utf8')).toBe('x\n');
  });

  it.each([
    ['exit 0', true],
    ['exit 7', false],
    ['cat; echo noise; echo noise >&2', true],
    ['cat <<END\nx\nEND', true],
  ])('reports whether `%s` passes', async (text, satisfied) => {
    const unless = { ...sh``, text };
    expect(await probeOn(shell, command('x', { run: sh`:`, unless }))).toEqual({ satisfied });
  });

  it('fails with the exit code and output of the command', async () => {
    const resource = command('break it', { run: sh`echo "no way" >&2; exit 3`, unless: sh`false`, what: 'breaking' });
    await expect(converge(shell, resource)).rejects.toMatchObject({
      message: expect.stringMatching(/^breaking failed \(exit 3, [\d.]+ s\)$/),
      details: { said: 'no way' },
    });
  });
});

describe('command', () => {
  it('reports the given changes and passes the timeout on', async () => {
    expect(
      command('x', { run: sh`:`, unless: sh`false`, what: 'start x' }).diff({ satisfied: false }, noPriorChanges),
    ).toEqual([{ path: 'start x' }]);
    const changes = [{ path: 'token', to: 'new' }];
    const { host, calls } = recorder('');
    const resource = command('x', { run: sh`:`, unless: sh`false`, changes, timeout: 7, what: 'w' });
    expect(resource.diff({ satisfied: false }, noPriorChanges)).toEqual(changes);
    await resource.apply(host, { satisfied: false }, noPriorChanges);
    expect(calls).toEqual([{ what: 'w', timeout: 7, runsOnce: true }]);
  });
});

function recorder(stdout: string): { host: Writer; calls: WriteOptions[] } {
  const calls: WriteOptions[] = [];
  const host: Writer = {
    ...localWriter(),
    run(_, options = {}) {
      calls.push(options);
      return Promise.resolve({ code: 0, stdout: Buffer.from(stdout), stderr: Buffer.alloc(0), ms: 0 });
    },
  };
  return { host, calls };
}

describe('output', () => {
  const token = output('token', { run: sh`echo " 42 "`, parse: (text) => Number(text.trim()) });

  it.each(shells)('returns the parsed output under %s', async (shell) => {
    const state = await probeOn(shell, token);
    const changes = token.diff(state, noPriorChanges);
    expect(changes).toEqual([{ path: 'run command' }]);
    expect(await token.apply(localWriter(shell), state, noPriorChanges)).toBe(42);
    // The engine reports a resource as changed once it has applied it.
    expect(token.diff(await probeOn(shell, token), changedOnly(token))).toEqual([]);
  });

  it('does not run when `unless` passes', async () => {
    const path = join(await tempDir(), 'x');
    const resource = output('x', { run: sh`touch ${path}`, unless: sh`true`, parse: String });
    expect(await converge('dash', resource)).toEqual([]);
    expect(existsSync(path)).toBe(false);
  });

  it.each([false, true])(
    'fails on unparsable output, and omits the cause for a secret (secret: %j)',
    async (isHidden) => {
      const resource = output('t', {
        run: sh`echo '{"token": "abcd'`,
        parse: (text) => JSON.parse(text),
        secret: isHidden,
      });
      const failure = await resource.apply(localWriter(), { satisfied: false }, noPriorChanges).catch(asKonvergeError);
      expect(failure).toMatchObject({
        code: 'CommandFailed',
        message: expect.stringContaining('t: cannot parse'),
        details: { fix: expect.any(String), touched: true },
      });
      expect('cause' in Object(failure).details).toBe(!isHidden);
    },
  );

  it('propagates a Refused error from the parser', async () => {
    const parse = (): never => {
      throw refused('too old');
    };
    const applied = output('t', { run: sh`:`, parse }).apply(localWriter(), { satisfied: false }, noPriorChanges);
    await expect(applied).rejects.toMatchObject({ code: 'Refused', message: 'too old' });
  });

  it('redacts secret output as soon as it is received', async () => {
    const { host, calls } = recorder('abcdef.0123456789\nsecond-line\n');
    const resource = output('t', { run: sh`:`, parse: (text) => secret(text), secret: true, timeout: 9 });
    const out = await resource.apply(host, { satisfied: false }, noPriorChanges);
    expect(isSecret(out)).toBe(true);
    expect(calls).toEqual([{ what: 't', timeout: 9, secret: true, runsOnce: true }]);
    expect(redact('got abcdef.0123456789 and second-line')).toBe('got ••••• and •••••');
  });
});
