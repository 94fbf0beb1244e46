import { mkdtempSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { connectLocal } from '../../../lib/connection/index.ts';
import { spawnLocalCommand } from '../../../lib/connection/local-transport.ts';
import { sh } from '../../../lib/script/sh.ts';
import { findPids, isRunning, kill } from '../../support/sshd.ts';

describe('a local session', () => {
  it('runs scripts like an SSH session', async () => {
    const session = await connectLocal({ name: 'controller' });
    expect(session.host).toBe('controller');
    const results = await session.run([sh`cat; echo err >&2; exit 3`, sh`pwd`], { stdin: Buffer.from('in\0') });
    expect(results.map((result) => [result.code, String(result.stdout), String(result.stderr)])).toEqual([
      [3, 'in\0', 'err\n'],
      [0, '/\n', ''],
    ]);
    await session.close();
  });

  it('kills a command that times out, and stays usable', async () => {
    const session = await connectLocal();
    await expect(session.run([sh`sleep 27.18 & sleep 27.18`], { timeoutMs: 200 })).rejects.toMatchObject({
      code: 'TimedOut',
    });
    expect(isRunning('sleep 27.18')).toBe(false);
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
    await session.close();
  });

  it('replaces a dead shell even if a child keeps its output open', async () => {
    const session = await connectLocal();
    await expect(session.run([sh`sleep 27.18 & kill -9 $$`])).rejects.toMatchObject({ code: 'ConnectionLost' });
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
    await session.close();
    for (const pid of findPids('sleep 27.18')) kill(pid);
  });

  it('stops on interrupt', async () => {
    const session = await connectLocal();
    const outcome = session.run([sh`sleep 27.19`]).catch((error: unknown) => error);
    await sleep(50);
    await session.interrupt();
    expect(await outcome).toMatchObject({ code: 'Interrupted' });
    expect(isRunning('sleep 27.19')).toBe(false);
    await session.close();
  });
});

it('local commands start after the working directory was deleted', async () => {
  const runCommand = async () => (await (await spawnLocalCommand('exit 3')).closed).code;
  const [before, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), 'konverge-gone-'))];
  process.chdir(folder);
  try {
    expect(await runCommand()).toBe(3);
  } finally {
    process.chdir(before);
    rmdirSync(folder);
  }
  expect(await runCommand()).toBe(3);
});
