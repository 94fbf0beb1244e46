import { spawn } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { secret } from '../../../../lib/core/secret.ts';
import type { Writer } from '../../../../lib/resources/contract.ts';
import { atomicWrite } from '../../../../lib/resources/files/atomic-write.ts';
import { file } from '../../../../lib/resources/files/file.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { converge, localWriter, noPriorChanges, probeOn, shells, tempDir } from '../../../support/resource-harness.ts';

const readMode = (path: string): number => statSync(path).mode & 0o7777;
const digests = { hello: '5891b5b522d5df086d0ff0b110fbd9d21bb4fc7163af34d08286a2e846f6be03' };

/** A diff shows old text only if every user can read it. */
async function publicDir(): Promise<string> {
  const folder = await tempDir();
  chmodSync(folder, 0o755);
  return folder;
}

describe.each(shells)('file, under %s', (shell) => {
  it('creates the file and its directory, and is idempotent', async () => {
    const path = join(await tempDir(), 'a folder/$new "it\'s".conf');
    const resource = file(path, { content: 'hello\n' });
    expect(await converge(shell, resource)).toEqual([
      { path: 'create file', to: '0644 root:root', text: { before: '', after: 'hello\n' } },
    ]);
    expect(readFileSync(path, 'utf8')).toBe('hello\n');
    expect(readMode(path)).toBe(0o644);
    expect(readMode(join(path, '..'))).toBe(0o755);
    expect(await converge(shell, resource)).toEqual([]);
    expect(readdirSync(join(path, '..'))).toEqual(['$new "it\'s".conf']);
  });

  it('replaces the content and reports a diff', async () => {
    const path = join(await publicDir(), 'conf');
    writeFileSync(path, 'old\ncontent\nold\n');
    expect(await converge(shell, file(path, { content: 'hello\n' }))).toEqual([
      {
        path: 'content',
        from: 'sha256 3d99522d6466',
        to: 'sha256 5891b5b522d5',
        text: { before: 'old\ncontent\nold\n', after: 'hello\n' },
      },
    ]);
    expect(readFileSync(path, 'utf8')).toBe('hello\n');
  });

  it.each([
    ['empty', Buffer.alloc(0), ''],
    ['binary', Buffer.from([0xff, 0, 0x80]), undefined],
    ['over the diff limit', Buffer.alloc(128 * 1024 + 1, 'x'), undefined],
    ['at the diff limit', Buffer.alloc(128 * 1024, 'x'), 'x'.repeat(128 * 1024)],
  ])('diffs old content that is %s only if it is small text', async (_, before, expected) => {
    const path = join(await publicDir(), 'conf');
    writeFileSync(path, before);
    const [change] = await converge(shell, file(path, { content: 'hello\n' }));
    expect(change?.text?.before).toBe(expected);
  });

  it('writes binary content without a diff', async () => {
    const path = join(await tempDir(), 'binary');
    const content = Buffer.from(Array.from({ length: 300_000 }, (_, i) => i % 256));
    expect(await converge(shell, file(path, { content }))).toEqual([{ path: 'create file', to: '0644 root:root' }]);
    expect(readFileSync(path).equals(content)).toBe(true);
  });

  it('sets mode and owner without touching the content', async () => {
    const path = join(await tempDir(), 'conf');
    writeFileSync(path, 'hello\n', { mode: 0o600 });
    const before = statSync(path);
    const resource = file(path, { content: 'hello\n', mode: 0o640, owner: 'daemon', group: '2' });
    expect(await converge(shell, resource)).toEqual([
      { path: 'mode', from: '0600', to: '0640' },
      { path: 'owner', from: 'root', to: 'daemon' },
      { path: 'group', from: 'root', to: '2' },
    ]);
    const after = statSync(path);
    expect([after.ino, after.mtimeMs, after.uid, after.gid]).toEqual([before.ino, before.mtimeMs, 1, 2]);
  });

  it('never reads back or shows a secret, and keeps its digest out of the probe', async () => {
    const path = join(await tempDir(), 'auth');
    const resource = file(path, { content: secret('auth_pass hello\n'), mode: 0o600 });
    expect(await converge(shell, resource)).toEqual([{ path: 'create file (secret)', to: '0600 root:root' }]);
    expect(readFileSync(path, 'utf8')).toBe('auth_pass hello\n');
    writeFileSync(path, 'auth_pass other\n');
    expect(JSON.stringify(await probeOn(shell, resource))).not.toContain('other');
    expect(await converge(shell, resource)).toEqual([{ path: 'content differs (secret)' }]);
    expect(resource.probe.script.text).not.toContain(resource.evidence?.digest);
    expect(await converge(shell, resource)).toEqual([]);
  });

  it('replaces a symlink without touching its target', async () => {
    const dir = await tempDir();
    writeFileSync(join(dir, 'real'), 'theirs\n');
    symlinkSync('real', join(dir, 'conf'));
    symlinkSync('nowhere', join(dir, 'dangling'));
    for (const [name, target] of [
      ['conf', 'real'],
      ['dangling', 'nowhere'],
    ] as const) {
      expect(await converge(shell, file(join(dir, name), { content: 'ours\n' }))).toEqual([
        { path: 'type', from: `symlink to ${target}`, to: 'file' },
      ]);
      expect(lstatSync(join(dir, name)).isFile()).toBe(true);
    }
    expect(readFileSync(join(dir, 'real'), 'utf8')).toBe('theirs\n');
  });

  it('refuses a directory', async () => {
    const dir = await tempDir();
    const resource = file(dir, { content: 'x' });
    expect(resource.diff(await probeOn(shell, resource), noPriorChanges)).toEqual([
      { path: 'type', from: 'directory', to: 'file' },
    ]);
    await expect(converge(shell, resource)).rejects.toMatchObject({
      code: 'CommandFailed',
      message: `${dir} is not a regular file`,
      details: { touched: false },
    });
  });

  it('leaves the file unchanged if validation fails, and reports the output', async () => {
    const path = join(await tempDir(), 'conf');
    writeFileSync(path, 'good\n', { mode: 0o600 });
    const validate = (candidate: string) => sh`grep -q good ${candidate} || { echo "bad line 1"; exit 3; }`;
    await expect(converge(shell, file(path, { content: 'bad\n', validate }))).rejects.toMatchObject({
      message: `validation failed; ${path} is unchanged`,
      details: { said: 'bad line 1', touched: false, ran: expect.stringMatching(/^grep -q good \S+\.konverge\.\w+ /) },
    });
    expect([readFileSync(path, 'utf8'), readMode(path)]).toEqual(['good\n', 0o600]);
    expect(readdirSync(join(path, '..'))).toEqual(['conf']);
    expect(await converge(shell, file(path, { content: 'good too\n', mode: 0o644, validate }))).toHaveLength(2);
  });

  it('keeps the old content with backup', async () => {
    const path = join(await tempDir(), 'conf');
    const resource = file(path, { content: 'new\n', backup: true });
    await converge(shell, resource);
    expect(readdirSync(join(path, '..'))).toEqual(['conf']);
    writeFileSync(path, 'old\n');
    await converge(shell, resource);
    const [, backup = ''] = readdirSync(join(path, '..'));
    expect(backup).toMatch(/^conf\.\d{8}T\d{6}Z~$/);
    expect(readFileSync(join(path, '..', backup), 'utf8')).toBe('old\n');
  });

  it.each([200, 216, 231, 233, 237, 238, 255])('writes and backs up a file with a name of %d bytes', async (length) => {
    const dir = await tempDir();
    const path = join(dir, `é${'n'.repeat(length - 2)}`);
    writeFileSync(path, 'old\n');
    const resource = file(path, { content: 'new\n', backup: true });
    await converge(shell, resource);
    expect(await converge(shell, resource)).toEqual([]);
    const texts = readdirSync(dir).map((name) => readFileSync(join(dir, name), 'utf8'));
    expect(texts.toSorted()).toEqual(['new\n', 'old\n']);
  });

  it('writes a bind-mounted file in place', async () => {
    const dir = await tempDir();
    const path = join(dir, 'hosts');
    writeFileSync(path, 'old\n');
    const inode = statSync(path).ino;
    const wrap = ['unshare', '-m', 'sh', '-c', 'mount --bind "$0" "$0" && exec "$@"', path];
    await converge(shell, file(path, { content: 'new\n', mode: 0o640 }), { wrap });
    expect([readFileSync(path, 'utf8'), readMode(path), statSync(path).ino]).toEqual(['new\n', 0o640, inode]);
    expect(readdirSync(dir)).toEqual(['hosts']);
  });

  it.each([
    ['a full disk', 'mount -t tmpfs -o size=16k none "$0"', /cannot write a temporary file/, /free space/],
    [
      'a read-only file system',
      'mount --bind "$0" "$0" && mount -o remount,ro,bind "$0"',
      /cannot write a temporary file/,
      /remount/,
    ],
  ])('suggests a fix for %s', async (_, mount, message, fix) => {
    const dir = await tempDir();
    const wrap = ['unshare', '-m', 'sh', '-c', `${mount} && exec "$@"`, dir];
    const resource = file(join(dir, 'conf'), { content: 'x'.repeat(60_000) });
    await expect(converge(shell, resource, { wrap })).rejects.toMatchObject({
      message: expect.stringMatching(message),
      details: { fix: expect.stringMatching(fix), touched: false },
    });
  });

  it('fails for an owner that does not exist', async () => {
    const path = join(await tempDir(), 'conf');
    await expect(converge(shell, file(path, { content: 'x', owner: 'no-such-user' }))).rejects.toMatchObject({
      message: `cannot set the owner or mode of ${path}`,
      details: { fix: expect.stringContaining('create the user') },
    });
    expect(existsSync(path)).toBe(false);
  });

  it('refuses a truncated upload', async () => {
    const path = join(await tempDir(), 'conf');
    writeFileSync(path, 'old\n');
    const host = localWriter(shell);
    const truncating: Writer = { ...host, run: (script, options) => host.run(script, { ...options, stdin: 'hel' }) };
    const request = { content: 'hello\n', mode: 0o644, owner: 'root', group: 'root' };
    await expect(atomicWrite(truncating, path, request)).rejects.toThrow('was incomplete');
    expect(readFileSync(path, 'utf8')).toBe('old\n');
  });

  it('removes temporary files of an interrupted run', async () => {
    const dir = await tempDir();
    writeFileSync(join(dir, '.conf.konverge.0123'), 'half');
    writeFileSync(join(dir, '.conf.other'), 'theirs');
    await converge(shell, file(join(dir, 'conf'), { content: 'x' }));
    expect(readdirSync(dir).toSorted()).toEqual(['.conf.other', 'conf']);
  });

  it('keeps the SELinux label of an existing file and restores it for a new one', async () => {
    const dir = await tempDir();
    const log = join(dir, 'log');
    const bin = join(dir, 'bin');
    mkdirSync(bin);
    for (const [name, body] of [
      ['selinuxenabled', ''],
      ['chcon', `echo chcon "$1" >>${log}`],
      ['restorecon', `echo restorecon "$1" >>${log}`],
    ] as const) {
      writeFileSync(join(bin, name), `#!/bin/sh\n${body}\n`);
      chmodSync(join(bin, name), 0o755);
    }
    const path = join(dir, 'conf');
    await converge(shell, file(path, { content: 'one\n' }), { path: [bin] });
    await converge(shell, file(path, { content: 'two\n' }), { path: [bin] });
    expect(readFileSync(log, 'utf8')).toBe(`restorecon ${path}\nchcon --reference=./conf\n`);
  });
});

describe('file', () => {
  it('has its content as its restart trigger', () => {
    expect(file('/etc/x', { content: 'hello\n' }).evidence).toEqual({ paths: ['/etc/x'], digest: digests.hello });
  });

  it.each(['etc/x', '', '/etc/../x', '/etc/./x', '/etc/x\ny'])('refuses the path %j', (path) => {
    expect(() => file(path, { content: '' })).toThrow(
      path.includes('\n') ? 'a line break' : 'the path must be absolute',
    );
  });

  it('leaves either the old or the new content when the write is killed', async () => {
    const path = join(await tempDir(), 'conf');
    const old = Buffer.alloc(400_000, 'old\n');
    const updated = Buffer.alloc(500_000, 'fresh\n');
    let killed = 0;
    for (let ms = 0; ms < 24; ms += 2) {
      writeFileSync(path, old);
      killed += await writeAndKill(path, updated, ms);
      const current = readFileSync(path);
      expect(current.equals(old) || current.equals(updated)).toBe(true);
    }
    expect(killed).toBeGreaterThan(2);
    await converge('dash', file(path, { content: updated }));
    expect(readdirSync(join(path, '..'))).toEqual(['conf']);
  });
});

/** Starts a write and kills its process group after `ms`. Returns 1 if it was still running, otherwise 0. */
async function writeAndKill(path: string, content: Buffer, ms: number): Promise<number> {
  let died = 0;
  const killer: Writer = {
    host: 'local',
    upload: () => Promise.reject(new Error('not used')),
    run: (script) =>
      new Promise((resolve) => {
        const child = spawn('dash', ['-c', script.text], { detached: true });
        child.stdin.on('error', () => {});
        child.stdin.write(content.subarray(0, content.length / 2));
        setTimeout(() => child.stdin.end(content.subarray(content.length / 2)), 4);
        setTimeout(() => child.pid !== undefined && child.exitCode === null && process.kill(-child.pid, 'SIGKILL'), ms);
        child.on('close', (code) => {
          died = code === null ? 1 : 0;
          resolve({ code: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), ms });
        });
      }),
  };
  await atomicWrite(killer, path, { content, mode: 0o644, owner: 'root', group: 'root' });
  return died;
}

describe('file input validation', () => {
  it.each([
    [
      'a mode without 0o',
      () => file('/x', { content: '', mode: 644 }),
      /^644 is not a valid file mode/,
      'write it in octal: 0o644',
    ],
    [
      'a mode given as a string',
      () => file('/x', { content: '', mode: JSON.parse('"0644"') }),
      /^0644 is not a valid file mode/,
      'write it in octal: 0o644',
    ],
  ])('refuses %s', (_, make, message, fix) => {
    expect(make).toThrow(message);
    expect(make).toThrow(expect.objectContaining({ code: 'BadInput', details: expect.objectContaining({ fix }) }));
  });
  it.each(['/etc/undefined/x', '/etc/[object Object].conf', '/srv/NaN'])(
    'refuses the path %s, which was built from a missing value',
    (path) => expect(() => file(path, { content: '' })).toThrow(/from a missing value/),
  );
  it('accepts a path that merely contains such words', () =>
    expect(file('/srv/undefined-behaviour/null.conf', { content: '' }).id).toBe('/srv/undefined-behaviour/null.conf'));
});
