import { describe, expect, it } from 'vitest';
import { secret } from '../../../lib/core/secret.ts';
import { runWithExitCodes } from '../../../lib/resources/exit-codes.ts';
import { suggestFix } from '../../../lib/resources/suggest-fix.ts';
import { sh } from '../../../lib/script/sh.ts';
import { localWriter } from '../../support/resource-harness.ts';

describe('suggestFix', () => {
  it.each([
    ['cat: write error: No space left on device', 'free space'],
    ['cat: write error: Disk quota exceeded', 'quota'],
    ['dash: cannot create /x: Read-only file system', 'remount'],
    ['chown: /etc/x: Operation not permitted', 'immutable'],
    ['touch: /etc/x: Permission denied', 'SELinux'],
    ['chown: unknown user etcd', 'create the user'],
    ["chown: invalid group: 'root:etcd'", 'create the group'],
    ['mktemp: File name too long', 'shorter'],
    ["mv: cannot move 'a' to 'b': Device or resource busy", 'findmnt'],
    ["mv: cannot overwrite directory 'b' with non-directory", 'move the directory'],
    ["mkdir: cannot create directory '/x': File exists", 'a component of the path'],
    ["mkdir: cannot create directory '/x/y': Not a directory", 'a component of the path'],
    ['tar (child): xz: Cannot exec: No such file or directory', 'install the missing program'],
    ['sh: 3: tar: not found', 'install the missing program'],
  ])('suggests a fix for: %s', (output, fix) => {
    expect(suggestFix(output)).toContain(fix);
  });

  it('returns undefined for an unknown error', () => {
    expect(suggestFix('it broke')).toBeUndefined();
  });
});

describe('runWithExitCodes', () => {
  it('returns the result on success', async () => {
    const { stdout } = await runWithExitCodes(localWriter(), sh`echo out`, { 64: { message: 'x' } }, {});
    expect(stdout.toString()).toBe('out\n');
  });

  it('throws the error for the exit code and redacts secrets in the output', async () => {
    secret('hunter22');
    const errors = { 64: { message: 'half way', ran: 'x -y', touched: true } };
    await expect(runWithExitCodes(localWriter(), sh`echo hunter22 >&2; exit 64`, errors, {})).rejects.toMatchObject({
      message: 'half way',
      details: { said: '•••••', ran: 'x -y', touched: true },
    });
  });

  it('omits details that are unknown', async () => {
    const error: unknown = await runWithExitCodes(localWriter(), sh`exit 64`, { 64: { message: 'm' } }, {}).catch(
      (thrown: unknown) => thrown,
    );
    expect(error).toHaveProperty('details', {});
  });

  it('leaves other exit codes to the writer', async () => {
    await expect(runWithExitCodes(localWriter(), sh`exit 3`, {}, { what: 'w' })).rejects.toThrow('w failed (exit 3)');
  });
});
