import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { connect, connectLocal, type Session } from '../../../lib/connection/index.ts';
import { createShell } from '../../../lib/connection/shell/shell.ts';
import { prepareUpload } from '../../../lib/connection/shell/upload.ts';
import { sh } from '../../../lib/script/sh.ts';
import { prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';

let sshd: Sshd;
let folder: string;
let session: Session;

beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd();
  folder = mkdtempSync(join(tmpdir(), 'konverge-upload-'));
  session = await connect(sshd.target({ user: users.trusted }));
}, 300_000);
afterAll(async () => {
  await session.close();
  await sshd.remove();
  rmSync(folder, { recursive: true });
});

const local = (name: string, bytes: Buffer): string => {
  writeFileSync(join(folder, name), bytes);
  return join(folder, name);
};
const sha256 = (file: string): string => createHash('sha256').update(readFileSync(file)).digest('hex');

describe('upload', () => {
  it.each([
    ['an empty file', 0],
    ['a byte', 1],
    ['a block', 65_536],
    ['20 MB', 20_000_003],
  ])('writes %s with owner root and mode 0600 for a non-root login', async (_, size) => {
    const from = local('from', randomBytes(size));
    const to = join(folder, `to ${size}`);
    await session.upload(from, to);
    expect(sha256(to)).toBe(sha256(from));
    expect([statSync(to).mode & 0o777, statSync(to).uid]).toEqual([0o600, 0]);
  });

  it('replaces a symlink instead of following it', async () => {
    const from = local('new', Buffer.from('new'));
    const victim = local('victim', Buffer.from('precious'));
    symlinkSync(victim, join(folder, 'link'));
    await session.upload(from, join(folder, 'link'));
    expect([readFileSync(victim, 'utf8'), readFileSync(join(folder, 'link'), 'utf8')]).toEqual(['precious', 'new']);
  });

  it('fails with the remote error output, and the session stays usable', async () => {
    const from = local('big', Buffer.alloc(3_000_000));
    await expect(session.upload(from, join(folder, 'no', 'such', 'folder'))).rejects.toMatchObject({
      code: 'CommandFailed',
      details: { said: expect.stringMatching(/cannot create|nonexistent|No such file/) },
    });
    expect(String((await session.run([sh`echo on`]))[0]?.stdout)).toBe('on\n');
  });

  it('fails when the remote disk is full', async () => {
    const mount = join(folder, 'small');
    const [mounted] = await session.run([sh`mkdir ${mount} && mount -t tmpfs -o size=1m none ${mount}`]);
    expect(mounted?.code).toBe(0);
    const from = local('big', Buffer.alloc(9_000_000));
    await expect(session.upload(from, join(mount, 'f'))).rejects.toMatchObject({
      code: 'CommandFailed',
      details: { said: expect.stringContaining('No space left') },
    });
    expect((await session.run([sh`umount ${mount}`]))[0]?.code).toBe(0);
  });

  it('rejects a missing local file', async () => {
    await expect(session.upload(join(folder, 'absent'), '/tmp/x')).rejects.toMatchObject({ code: 'BadInput' });
  });

  it('works in a local session', async () => {
    const self = await connectLocal();
    const from = local('self', randomBytes(300_000));
    await self.upload(from, join(folder, 'copy'));
    expect(sha256(join(folder, 'copy'))).toBe(sha256(from));
    await self.close();
  });

  it('detects a checksum mismatch', async () => {
    const upload = await prepareUpload('n1', local('checked', Buffer.from('x')), '/tmp/x');
    const result = { code: 0, stdout: Buffer.from('0000  -\n'), stderr: Buffer.alloc(0), ms: 1 };
    expect(() => upload.check(result)).toThrow(/checksum mismatch after uploading \/tmp\/x/);
  });

  it('closes the shell if the source is shorter than its declared size', async () => {
    let onStdout: (chunk: Buffer) => void = () => undefined;
    let destroyed = false;
    const shell = createShell(
      {
        write(bytes) {
          const marker = /printf '([0-9a-f]{32}):go/.exec(bytes.toString())?.[1];
          if (marker !== undefined) setImmediate(() => onStdout(Buffer.from(`${marker}:go;`)));
          return Promise.resolve();
        },
        end: () => undefined,
        destroy: () => {
          destroyed = true;
        },
        listen(stdout) {
          onStdout = stdout;
        },
        closed: new Promise(() => undefined),
      },
      { id: '1 1 1', maxOutput: 1000 },
    );
    const chunks = (async function* () {
      yield Buffer.from('ab');
    })();
    await expect(shell.run({ scripts: ['cat'], stdin: { size: 3, chunks } })).rejects.toThrow(
      /expected 3 bytes, read 2/,
    );
    expect(destroyed).toBe(true);
  });
});
