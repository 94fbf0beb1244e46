import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { verifyBundle, writeChecksums } from '../../../commands/bundle/checksums.ts';
import { openStore, type Store } from '../../../commands/bundle/store.ts';
import { type FileServer, type ServedFile, serve } from '../../support/file-server.ts';
import { useShortSleep } from '../../support/flaky-server.ts';
import { tempDir } from '../../support/resource-harness.ts';

const body = Buffer.from('konverge '.repeat(20_000));
const sha256 = createHash('sha256').update(body).digest('hex');

async function createStore(): Promise<Store & { readonly warnings: string[] }> {
  const warnings: string[] = [];
  return { ...openStore(await tempDir(), { warn: (line) => warnings.push(line), stallSeconds: 2 }), warnings };
}

const closedPortUrl = 'http://127.0.0.1:1/file';
const failures: readonly (readonly [string, ServedFile | undefined, RegExp])[] = [
  ['is down', undefined, /127\.0\.0\.1:1\/file: curl: \(7\)/],
  ['returns 404', { status: 404 }, /error: 404/],
  ['always truncates the response', { body, cutAt: 1000, cutAlways: true }, /curl: \(18\)/],
  ['stalls', { body, stallAt: 1000 }, /curl: \(28\) Operation too slow/],
  [
    'serves a different file',
    { body: Buffer.from('<html>please log in</html>') },
    new RegExp(`checksum mismatch: got [0-9a-f]{64}, expected ${sha256}`),
  ],
];

describe('failing sources', () => {
  it.each(failures)('warns and uses the next source if one %s', async (_, served, reason) => {
    const good = await serve({ '/file': { body } });
    const first = served === undefined ? closedPortUrl : `${(await serve({ '/file': served })).url}/file`;
    const { fetch, folder, lock, warnings } = await createStore();
    await fetch({ path: 'a/file', sha256, urls: [first, `${good.url}/file`] });
    expect(readFileSync(join(folder, 'a/file')).equals(body)).toBe(true);
    expect([...lock()]).toEqual([['a/file', sha256]]);
    expect(warnings).toEqual([expect.stringMatching(reason)]);
    expect(warnings[0]).toContain(`a/file: ${first}: `);
  });

  it('lists every error and leaves no file if all sources fail', async () => {
    await useShortSleep();
    const { url } = await serve({ '/other': { body: Buffer.from('other') } });
    const { fetch, folder } = await createStore();
    const failed = fetch({ path: 'file', sha256, urls: [closedPortUrl, `${url}/file`, `${url}/other`] });
    await expect(failed).rejects.toMatchObject({
      message: 'file: download failed from every source',
      details: { said: expect.stringMatching(/:1\/file: .*\n.*404\n.*other: checksum mismatch/) },
    });
    expect(existsSync(join(folder, 'file'))).toBe(false);
  });
});

it('rejects a path outside the bundle', async () => {
  const { fetch } = await createStore();
  await expect(fetch({ path: 'a/../../file', urls: [closedPortUrl] })).rejects.toThrow('is outside the bundle');
});

describe('an existing file', () => {
  async function fetchOnce(): Promise<{ server: FileServer; fetchFile: () => Promise<void>; folder: string }> {
    const server = await serve({ '/file': { body } });
    const { fetch, folder } = await createStore();
    const fetchFile = () => fetch({ path: 'file', sha256, urls: [`${server.url}/file`] });
    await fetchFile();
    return { server, fetchFile, folder };
  }

  it('is not downloaded again', async () => {
    const { server, fetchFile } = await fetchOnce();
    await fetchFile();
    expect(server.requests).toHaveLength(1);
  });

  it('is downloaded again if it is corrupt', async () => {
    const { server, fetchFile, folder } = await fetchOnce();
    writeFileSync(join(folder, 'file'), 'x');
    await fetchFile();
    expect(server.requests).toHaveLength(2);
    expect(readFileSync(join(folder, 'file')).equals(body)).toBe(true);
  });

  it('without a checksum is kept even if its source changes', async () => {
    const files: Record<string, ServedFile> = { '/InRelease': { body: Buffer.from('monday') } };
    const { url } = await serve(files);
    const { fetch, folder, lock } = await createStore();
    const file = { path: 'InRelease', urls: [closedPortUrl, `${url}/InRelease`] };
    await fetch(file);
    await writeChecksums(folder, lock());
    files['/InRelease'] = { body: Buffer.from('tuesday') };
    await fetch(file);
    expect(readFileSync(join(folder, 'InRelease'), 'utf8')).toBe('monday');
    // It is downloaded again only if it is corrupt.
    writeFileSync(join(folder, 'InRelease'), 'mondax');
    await openStore(folder, { warn: () => undefined }).fetch(file);
    expect(readFileSync(join(folder, 'InRelease'), 'utf8')).toBe('tuesday');
  });
});

it('verifyBundle lists corrupt and missing files, and rejects a folder without SHA256SUMS', async () => {
  const folder = await tempDir();
  await expect(verifyBundle(folder)).rejects.toThrow(/is not a complete bundle/);
  for (const name of ['a', 'b', 'c']) writeFileSync(join(folder, name), body);
  await writeChecksums(folder, new Map(['c', 'b', 'a'].map((name) => [name, sha256])));
  expect(await verifyBundle(folder)).toEqual([]);
  const flipped = Buffer.from(body);
  flipped[90_000] = 0;
  writeFileSync(join(folder, 'b'), flipped);
  await writeChecksums(folder, new Map(['a', 'b', 'c', 'd'].map((name) => [name, sha256])));
  expect(await verifyBundle(folder)).toEqual(['b has a wrong checksum', 'd is missing']);
});
