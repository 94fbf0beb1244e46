import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { verifyBundle, writeChecksums } from '../../../lib/bundle/checksums.ts';
import { openStore, type Store } from '../../../lib/bundle/store.ts';
import { type FileServer, type ServedFile, serve } from '../../support/file-server.ts';
import { tempDir } from '../../support/resource-harness.ts';

const body = Buffer.from('konverge '.repeat(20_000));
const sha256 = createHash('sha256').update(body).digest('hex');

async function store(): Promise<Store & { readonly said: string[] }> {
  const said: string[] = [];
  return { ...openStore(await tempDir(), { warn: (line) => said.push(line), stallSeconds: 2 }), said };
}

const nobody = 'http://127.0.0.1:1/file';
const bad: readonly (readonly [string, ServedFile | undefined, RegExp])[] = [
  ['is down', undefined, /127\.0\.0\.1:1\/file: curl: \(7\)/],
  ['has no such file', { status: 404 }, /error: 404/],
  ['cuts it off, each time', { body, cutAt: 1000, cutAlways: true }, /curl: \(18\)/],
  ['stands still', { body, stallAt: 1000 }, /curl: \(28\) Operation too slow/],
  [
    'has another file',
    { body: Buffer.from('<html>please log in</html>') },
    /its sha256 is [0-9a-f]{64}, not the wished/,
  ],
];

describe('a source that', () => {
  it.each(bad)('%s: the next one is asked, and it is named', async (_, served, reason) => {
    const good = await serve({ '/file': { body } });
    const first = served === undefined ? nobody : `${(await serve({ '/file': served })).url}/file`;
    const { fetch, folder, lock, said } = await store();
    await fetch({ path: 'a/file', sha256, urls: [first, `${good.url}/file`] });
    expect(readFileSync(join(folder, 'a/file')).equals(body)).toBe(true);
    expect([...lock()]).toEqual([['a/file', sha256]]);
    expect(said).toEqual([expect.stringMatching(reason)]);
    expect(said[0]).toContain(`a/file: ${first}: `);
  });

  it('none has it: all are named, and nothing has the name of the file', async () => {
    const { url } = await serve({ '/other': { body: Buffer.from('other') } });
    const { fetch, folder } = await store();
    const failed = fetch({ path: 'file', sha256, urls: [nobody, `${url}/file`, `${url}/other`] });
    await expect(failed).rejects.toMatchObject({
      message: 'file: no source gave it',
      details: { said: expect.stringMatching(/:1\/file: .*\n.*404\n.*other: its sha256 is/) },
    });
    expect(existsSync(join(folder, 'file'))).toBe(false);
  });
});

it('a file that a list places outside of the bundle is not fetched', async () => {
  const { fetch } = await store();
  await expect(fetch({ path: 'a/../../file', urls: [nobody] })).rejects.toThrow('outside of the bundle');
});

describe('what is there already', () => {
  async function fetched(): Promise<{ server: FileServer; again: () => Promise<void>; folder: string }> {
    const server = await serve({ '/file': { body } });
    const { fetch, folder } = await store();
    const again = () => fetch({ path: 'file', sha256, urls: [`${server.url}/file`] });
    await again();
    return { server, again, folder };
  }

  it('is not fetched again', async () => {
    const { server, again } = await fetched();
    await again();
    expect(server.requests).toHaveLength(1);
  });

  it('unless a byte has changed', async () => {
    const { server, again, folder } = await fetched();
    writeFileSync(join(folder, 'file'), 'x');
    await again();
    expect(server.requests).toHaveLength(2);
    expect(readFileSync(join(folder, 'file')).equals(body)).toBe(true);
  });

  it('a file that nobody told the sum of stays as it was first seen, whatever its source has today', async () => {
    const files: Record<string, ServedFile> = { '/InRelease': { body: Buffer.from('monday') } };
    const { url } = await serve(files);
    const { fetch, folder, lock } = await store();
    const wanted = { path: 'InRelease', urls: [nobody, `${url}/InRelease`] };
    await fetch(wanted);
    writeChecksums(folder, lock());
    files['/InRelease'] = { body: Buffer.from('tuesday') };
    await fetch(wanted);
    expect(readFileSync(join(folder, 'InRelease'), 'utf8')).toBe('monday');
    // Only a damaged one is fetched anew.
    writeFileSync(join(folder, 'InRelease'), 'mondax');
    await openStore(folder, { warn: () => undefined }).fetch(wanted);
    expect(readFileSync(join(folder, 'InRelease'), 'utf8')).toBe('tuesday');
  });
});

it('a changed byte and a missing file are named; without a lock it is no bundle', async () => {
  const folder = await tempDir();
  await expect(verifyBundle(folder)).rejects.toThrow(/is no finished bundle/);
  for (const name of ['a', 'b', 'c']) writeFileSync(join(folder, name), body);
  writeChecksums(folder, new Map(['c', 'b', 'a'].map((name) => [name, sha256])));
  expect(await verifyBundle(folder)).toEqual([]);
  const flipped = Buffer.from(body);
  flipped[90_000] = 0;
  writeFileSync(join(folder, 'b'), flipped);
  writeChecksums(folder, new Map(['a', 'b', 'c', 'd'].map((name) => [name, sha256])));
  expect(await verifyBundle(folder)).toEqual(['b is not what was put there', 'd is missing']);
});
