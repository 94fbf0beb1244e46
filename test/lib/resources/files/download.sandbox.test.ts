import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { secret } from '../../../../lib/core/secret.ts';
import { download } from '../../../../lib/resources/files/download.ts';
import { fetchScript } from '../../../../lib/resources/files/fetch.ts';
import { lines, sh } from '../../../../lib/script/sh.ts';
import { serve } from '../../../support/file-server.ts';
import { serveFlaky, shortSleep, transientFaults } from '../../../support/flaky-server.ts';
import {
  converge,
  localWriter,
  noPriorChanges,
  probeOn,
  type RunEnvironment,
  runOn,
  type Shell,
  tempDir,
} from '../../../support/resource-harness.ts';

const body = Buffer.alloc(200_000, 'konverge ');
const sha256 = createHash('sha256').update(body).digest('hex');
const part = `.tool.konverge.${sha256.slice(0, 12)}.part`;

const bins: string[] = [];
afterAll(() => Promise.all(bins.map((bin) => rm(bin, { recursive: true }))));

/** Returns an environment whose PATH has only the given download tools. `sleep` is a stub. */
function onlyTools(...tools: readonly string[]): RunEnvironment {
  const bin = mkdtempSync(join(tmpdir(), 'konverge-bin-'));
  bins.push(bin);
  for (const name of 'bash busybox cat chmod chown cut dash date df find grep head mkdir mount mv rm sed sh sha256sum stat sync tail touch tr unshare wc'.split(
    ' ',
  )) {
    symlinkSync(join(existsSync(join('/bin', name)) ? '/bin' : '/usr/sbin', name), join(bin, name));
  }
  for (const tool of tools) symlinkSync(tool, join(bin, tool.replace(/.*\//, '').replace('busybox', 'wget')));
  writeFileSync(join(bin, 'sleep'), `#!/bin/sh\n${shortSleep}\n`, { mode: 0o755 });
  return { env: { PATH: bin } };
}

// Some builds of busybox sh prefer their built-in wget over PATH. Here, both are the same.
const toolVariants: readonly (readonly [string, Shell, readonly string[]])[] = [
  ['curl', 'dash', ['/usr/bin/curl']],
  ['curl', 'bash --posix', ['/usr/bin/curl']],
  ['curl', 'busybox sh', ['/usr/bin/curl']],
  ['wget', 'dash', ['/usr/bin/wget']],
  ["busybox's wget", 'dash', ['/bin/busybox']],
  ["busybox's wget", 'busybox sh', ['/bin/busybox']],
];

describe.each(toolVariants)('download with %s, under %s', (_tool, shell, tools) => {
  it('downloads the file, sets the mode and is idempotent', async () => {
    const path = join(await tempDir(), 'bin/tool');
    const { url, requests } = await serve({ '/tool': { body } });
    const environment = onlyTools(...tools);
    const resource = download(path, { urls: [`${url}/tool`], sha256, mode: 0o755 });
    expect(await converge(shell, resource, environment)).toEqual([
      { path: 'download file', to: `0755 root:root sha256 ${sha256.slice(0, 12)}` },
    ]);
    expect(await converge(shell, resource, environment)).toEqual([]);
    expect([statSync(path).mode & 0o7777, readFileSync(path).equals(body)]).toEqual([0o755, true]);
    expect([readdirSync(join(path, '..')), requests]).toEqual([['tool'], ['GET /tool']]);
  });

  it('without a checksum, downloads only a missing file and keeps no partial data', async () => {
    const dir = await tempDir();
    const { url } = await serve({ '/tool': { body }, '/cut': { body, cutAt: 10, cutAlways: true } });
    const from = (name: string) =>
      converge(shell, download(join(dir, 'tool'), { urls: [`${url}/${name}`], sha256: false }), onlyTools(...tools));
    writeFileSync(join(dir, '.tool.konverge.unverified.part'), 'of another version');
    for (const name of ['missing', 'cut']) await expect(from(name)).rejects.toMatchObject({ code: 'CommandFailed' });
    expect(await from('tool')).toHaveLength(1);
    expect(await from('tool')).toEqual([]);
    expect([readdirSync(dir), readFileSync(join(dir, 'tool')).equals(body)]).toEqual([['tool'], true]);
  });

  it('retries each kind of transient failure', async () => {
    const dir = await tempDir();
    writeFileSync(join(dir, 'source'), body);
    const { url } = await serveFlaky(dir, (_, count) => [...transientFaults, 503][count]);
    await converge(shell, download(join(dir, 'tool'), { urls: [`${url}/source`], sha256 }), onlyTools(...tools));
    expect(readFileSync(join(dir, 'tool')).equals(body)).toBe(true);
  });

  it('continues while data arrives', async () => {
    const { url, requests } = await serve({ '/tool': { body, cutAt: 17_000, cutAlways: true } });
    await converge(
      shell,
      download(join(await tempDir(), 'tool'), { urls: [`${url}/tool`], sha256 }),
      onlyTools(...tools),
    );
    expect(requests).toHaveLength(12);
  });

  it('resumes an interrupted download', async () => {
    const dir = await tempDir();
    const { url, requests } = await serve({ '/tool': { body } });
    writeFileSync(join(dir, part), body.subarray(0, 150_000));
    writeFileSync(join(dir, '.tool.konverge.old.part'), 'of another version');
    await converge(shell, download(join(dir, 'tool'), { urls: [`${url}/tool`], sha256 }), onlyTools(...tools));
    expect([readdirSync(dir), requests]).toEqual([['tool'], ['GET /tool bytes=150000-']]);
  });

  it('does not download a file again that an interrupted run has finished', async () => {
    const dir = await tempDir();
    const { url, requests } = await serve({ '/tool': { body } });
    writeFileSync(join(dir, part), body);
    await converge(shell, download(join(dir, 'tool'), { urls: [`${url}/tool`], sha256 }), onlyTools(...tools));
    expect([readdirSync(dir), requests]).toEqual([['tool'], []]);
  });

  it.each([
    ['has different content', Buffer.alloc(1000, 'x'), true],
    ['is as long as the file', Buffer.alloc(body.length, 'x'), true],
    ['the server cannot resume', body.subarray(0, 1000), false],
  ])('restarts with a partial file that %s', async (_, old, ranges) => {
    const dir = await tempDir();
    const { url } = await serve({ '/tool': { body, ranges } });
    writeFileSync(join(dir, part), old);
    const environment = onlyTools(...tools);
    await converge(shell, download(join(dir, 'tool'), { urls: [`${url}/tool`], sha256 }), environment);
    expect(readdirSync(dir)).toEqual(['tool']);
  });

  it('falls back to the next source and reports why each one failed', async () => {
    const dir = await tempDir();
    const { url, requests } = await serve({
      '/liar': { body: Buffer.from('lies') },
      '/broken': { status: 500 },
      '/tool': { body },
    });
    const urls = ['http://127.0.0.1:1/refused', `${url}/none`, `${url}/broken`, `${url}/liar`];
    const environment = onlyTools(...tools);
    const path = join(dir, 'tool');
    const error: unknown = await converge(shell, download(path, { urls, sha256 }), environment).catch(
      (thrown: unknown) => thrown,
    );
    expect(error).toMatchObject({
      message: expect.stringContaining('download tool: no source provided'),
      details: { touched: false, fix: expect.stringContaining('run again later') },
    });
    const output = (error as { details: { said: string } }).details.said;
    expect(output).toMatch(
      /^http:\S+\/refused: [^]*(?:refused|connect to server)[^]*\/none: [^]*404[^]*\/broken: [^]*500[^]*\/liar: checksum mismatch: got [0-9a-f]{64}, expected/,
    );
    expect(readdirSync(dir)).toEqual([]);
    expect(output).toMatch(/gave up after \d+ attempts: the source keeps failing/);
    expect(requests.splice(0).filter((request) => request !== 'GET /broken')).toEqual(['GET /none', 'GET /liar']);
    await converge(shell, download(path, { urls: [...urls, `${url}/tool`], sha256 }), environment);
    expect(readdirSync(dir)).toEqual(['tool']);
    expect(requests).toEqual(['GET /none', 'GET /broken', 'GET /liar', 'GET /tool']);
  });

  it('shows no token of a URL, and leaves no process', async () => {
    const dir = await tempDir();
    const { url } = await serve({ '/tool': { body } });
    const fetch = fetchScript({ urls: [`${url}/none?token=s3cret`, `${url}/tool`], sha256 });
    const listUsers = sh`cd / && for cwd in /proc/[0-9]*/cwd; do [ ! "$cwd" -ef ${dir} ] || echo "$cwd"; done`;
    const environment = onlyTools(...tools);
    rmSync(join(environment.env?.['PATH'] ?? '', 'sleep'));
    symlinkSync('/bin/sleep', join(environment.env?.['PATH'] ?? '', 'sleep'));
    const script = lines(sh`trap 'exit 143' TERM; cd ${dir}; part=./tool`, fetch, listUsers);
    const { code, stdout, stderr } = await runOn(shell, script, environment);
    expect([code, stdout.toString()]).toEqual([0, '']);
    expect(stderr.toString()).toMatch(/^http:\S+\/none\?hidden: .*404.*\n$/);
    expect(stderr.toString()).not.toContain('s3cret');
  });

  it('reports a full disk', async () => {
    const dir = await tempDir();
    const { url } = await serve({ '/tool': { body } });
    const wrap = ['/usr/bin/unshare', '-m', '/bin/sh', '-c', 'mount -t tmpfs -o size=64k none "$0" && exec "$@"', dir];
    const resource = download(join(dir, 'tool'), { urls: [`${url}/tool`, `${url}/tool`], sha256 });
    await expect(converge(shell, resource, { ...onlyTools(...tools), wrap })).rejects.toMatchObject({
      message: expect.stringContaining('download tool: no space left'),
    });
  });

  it('without a checksum, reports a full disk for a file that fits into the write buffer', async () => {
    const dir = await tempDir();
    const { url } = await serve({ '/tool': { body: body.subarray(0, 100) } });
    const fill = 'mount -t tmpfs -o size=4k none "$0" && head -c 4096 /dev/zero >"$0/other" && exec "$@"';
    const wrap = ['/usr/bin/unshare', '-m', '/bin/sh', '-c', fill, dir];
    const resource = download(join(dir, 'tool'), { urls: [`${url}/tool`], sha256: false });
    await expect(converge(shell, resource, { ...onlyTools(...tools), wrap })).rejects.toMatchObject({
      message: expect.stringContaining('download tool: no space left'),
    });
  });
});

describe('download', () => {
  it('resumes immediately after a dropped connection with curl', async () => {
    const dir = await tempDir();
    const { url, requests } = await serve({ '/tool': { body, cutAt: 120_000 } });
    await converge('dash', download(join(dir, 'tool'), { urls: [`${url}/tool`], sha256 }));
    expect(requests).toEqual(['GET /tool', 'GET /tool bytes=120000-']);
  });

  it('reports how much has arrived', async () => {
    const { url } = await serve({ '/slow': { body, stallAt: 100 }, '/tool': { body } });
    const fetch = fetchScript({ urls: [`${url}/slow`, `${url}/tool`], sha256 }, 1);
    const path = join(await tempDir(), 'tool');
    writeFileSync(path, body.subarray(0, 4096));
    const { stderr } = await runOn('dash', lines(sh`part=${path}`, fetch), onlyTools('/usr/bin/curl'));
    expect(stderr.toString()).toContain('downloading: 4 KiB received');
  });

  it('fails if neither curl nor wget is installed', async () => {
    const resource = download(join(await tempDir(), 'tool'), { urls: ['http://127.0.0.1:1/'], sha256 });
    await expect(converge('dash', resource, onlyTools())).rejects.toThrow('neither curl nor wget');
  });

  it('changes only the mode without downloading', async () => {
    const path = join(await tempDir(), 'tool');
    writeFileSync(path, body, { mode: 0o600 });
    const resource = download(path, { urls: ['http://127.0.0.1:1/'], sha256, mode: 0o644 });
    expect(await converge('dash', resource)).toEqual([{ path: 'mode', from: '0600', to: '0644' }]);
  });

  it('replaces other content and symlinks, and refuses a directory', async () => {
    const dir = await tempDir();
    const path = join(dir, 'tool');
    const { url } = await serve({ '/tool': { body } });
    const resource = download(path, { urls: [`${url}/tool`], sha256 });
    writeFileSync(path, 'hello\n');
    expect(await converge('dash', resource)).toEqual([
      { path: 'sha256', from: '5891b5b522d5', to: sha256.slice(0, 12) },
    ]);
    symlinkSync('tool', join(dir, 'link'));
    const overLink = download(join(dir, 'link'), { urls: [`${url}/tool`], sha256 });
    expect(await converge('dash', overLink)).toEqual([{ path: 'type', from: 'symlink to tool', to: 'file' }]);
    mkdirSync(join(dir, 'dir'));
    const overDirectory = download(join(dir, 'dir'), { urls: [`${url}/tool`], sha256 });
    expect(await probeOn('dash', overDirectory)).toMatchObject({ type: 'directory' });
    await expect(converge('dash', overDirectory)).rejects.toThrow('is not a regular file');
  });

  it.each([
    [{ urls: [], sha256 }, 'urls is empty'],
    [{ urls: ['ftp://x/y'], sha256 }, 'is not an http or https URL'],
    [{ urls: ['https://x/y z'], sha256 }, 'is not an http or https URL'],
    [{ urls: ['https://x/y'], sha256: 'abc' }, 'is not a sha256'],
  ])('refuses %j', (options, message) => {
    expect(() => download('/x', options)).toThrow(message);
  });

  it('has the file as its restart trigger', () => {
    expect(download('/x', { urls: ['https://x/y'], sha256 }).evidence).toEqual({ paths: ['/x'], digest: sha256 });
  });
});

it('sends a secret header, which is in no script', async () => {
  const path = join(await tempDir(), 'tool');
  const { url } = await serve({ '/tool': { body, login: 'ada:download-token', cutAt: 1000 } });
  const token = btoa('ada:download-token');
  const options = {
    urls: [`${url}/tool`],
    sha256,
    headers: { Accept: '*/*', Authorization: secret(`Basic ${token}`) },
  };
  const resource = download(path, options);
  await expect(converge('dash', resource, onlyTools('/usr/bin/wget'))).rejects.toThrow('headers need curl');
  const writer = localWriter();
  await resource.apply(writer, { type: 'absent' }, noPriorChanges);
  expect(readFileSync(path).equals(body)).toBe(true);
  expect(writer.scripts.map(({ text }) => text).join()).not.toContain(token);
  expect(() => download(path, { ...options, headers: { A: 'a\nB: b' } })).toThrow('header "A" is not valid');
});
