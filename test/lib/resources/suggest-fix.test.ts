import { describe, expect, it } from 'vitest';
import { secret } from '../../../lib/core/secret.ts';
import { runWithExitCodes } from '../../../lib/resources/exit-codes.ts';
import { suggestFix } from '../../../lib/resources/suggest-fix.ts';
import { sh } from '../../../lib/script/sh.ts';
import { localWriter } from '../../support/resource-harness.ts';

describe('explain', () => {
  it.each([
    ['cat: write error: No space left on device', 'free space'],
    ['cat: write error: Disk quota exceeded', 'quota'],
    ['dash: cannot create /x: Read-only file system', 'read-only'],
    ['chown: /etc/x: Operation not permitted', 'immutable'],
    ['touch: /etc/x: Permission denied', 'SELinux'],
    ['chown: unknown user etcd', 'make that user'],
    ["chown: invalid group: 'root:etcd'", 'make that group'],
    ['mktemp: File name too long', 'shorter'],
    ["mv: cannot move 'a' to 'b': Device or resource busy", 'mounted there'],
    ["mv: cannot overwrite directory 'b' with non-directory", 'move it away'],
    ["mkdir: cannot create directory '/x': File exists", 'a part of the path'],
    ["mkdir: cannot create directory '/x/y': Not a directory", 'a part of the path'],
    ['tar (child): xz: Cannot exec: No such file or directory', 'install that program'],
    ['sh: 3: tar: not found', 'install that program'],
  ])('%s', (said, fix) => {
    expect(suggestFix(said)).toContain(fix);
  });

  it('leaves alone what it does not know', () => {
    expect(suggestFix('it broke')).toBeUndefined();
  });
});

describe('runStaged', () => {
  it('gives the result when no stage failed', async () => {
    const { stdout } = await runWithExitCodes(localWriter(), sh`echo out`, { 64: { message: 'x' } }, {});
    expect(stdout.toString()).toBe('out\n');
  });

  it('says what a stage says, and masks secrets in what was said', async () => {
    secret('hunter22');
    const stages = { 64: { message: 'half way', ran: 'x -y', touched: true } };
    await expect(runWithExitCodes(localWriter(), sh`echo hunter22 >&2; exit 64`, stages, {})).rejects.toMatchObject({
      message: 'half way',
      details: { said: '•••••', ran: 'x -y', touched: true },
    });
  });

  it('says nothing of what it does not know', async () => {
    const error: unknown = await runWithExitCodes(localWriter(), sh`exit 64`, { 64: { message: 'm' } }, {}).catch(
      (thrown: unknown) => thrown,
    );
    expect(error).toHaveProperty('details', {});
  });

  it('leaves other codes to the writer', async () => {
    await expect(runWithExitCodes(localWriter(), sh`exit 3`, {}, { what: 'w' })).rejects.toThrow('w failed (exit 3)');
  });
});
