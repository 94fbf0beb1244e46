import { mkdtempSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { connectLocal } from '../../../lib/connection/index.ts';
import { spawnLocalCommand } from '../../../lib/connection/local-transport.ts';
import { sh } from '../../../lib/script/sh.ts';
import { findPids, isRunning, kill } from '../../support/sshd.ts';

describe('a session with the controller itself', () => {
  it('runs scripts like any other', async () => {
    const session = await connectLocal({ name: 'controller' });
    expect(session.host).toBe('controller');
    const results = await session.run([sh`cat; echo err >&2; exit 3`, sh`pwd`], { stdin: Buffer.from('in\0') });
    expect(results.map((each) => [each.code, String(each.stdout), String(each.stderr)])).toEqual([
      [3, 'in\0', 'err\n'],
      [0, '/\n', ''],
    ]);
    await session.close();
  });

  it('stops what timed out, and nothing else', async () => {
    const session = await connectLocal();
    await expect(session.run([sh`sleep 27.18 & sleep 27.18`], { timeoutMs: 200 })).rejects.toMatchObject({
      code: 'TimedOut',
    });
    expect(isRunning('sleep 27.18')).toBe(false);
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
    await session.close();
  });

  it('gets a new shell when the old one dies, though something keeps its output open', async () => {
    const session = await connectLocal();
    await expect(session.run([sh`sleep 27.18 & kill -9 $$`])).rejects.toMatchObject({ code: 'ConnectionLost' });
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
    await session.close();
    for (const pid of findPids('sleep 27.18')) kill(pid);
  });

  it('stops on interrupt', async () => {
    const session = await connectLocal();
    const outcome = session.run([sh`sleep 27.19`]).catch((thrown: unknown) => thrown);
    await sleep(50);
    await session.interrupt();
    expect(await outcome).toMatchObject({ code: 'Interrupted' });
    expect(isRunning('sleep 27.19')).toBe(false);
    await session.close();
  });
});

it('programs start although the folder in which the first one started is gone', async () => {
  const ended = async () => (await (await spawnLocalCommand('exit 3')).closed).code;
  const [before, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), 'konverge-gone-'))];
  process.chdir(folder);
  try {
    expect(await ended()).toBe(3);
  } finally {
    process.chdir(before);
    rmdirSync(folder);
  }
  expect(await ended()).toBe(3);
});
