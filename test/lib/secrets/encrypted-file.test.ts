import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { readEncrypted, writeEncrypted } from '../../../lib/secrets/index.ts';
import { createTestIdentity } from '../../support/age-identities.ts';
import { tempDir } from '../../support/resource-harness.ts';

// Files as large as a backup, which nobody holds in memory as a whole.

const piece = Buffer.from('the keys of the cluster\n'.repeat(10_000));
async function* pieces(failsAt = Number.POSITIVE_INFINITY): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < 5; i++) {
    if (i === failsAt) throw new Error('the connection is lost');
    yield piece;
  }
}

async function contentOf(file: string): Promise<string> {
  const read: Uint8Array[] = [];
  for await (const each of await readEncrypted(file)) read.push(each);
  return Buffer.concat(read).toString();
}

test('what is sealed is for nobody but its recipients, and every byte of it counts', async () => {
  const [ours, theirs] = [await createTestIdentity(), await createTestIdentity()];
  const file = join(await tempDir(), 'backup.tgz.age');
  await writeEncrypted(file, pieces(), [ours.recipient]);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(readFileSync(file, 'latin1')).not.toContain('keys of the cluster');

  vi.stubEnv('KONVERGE_AGE_IDENTITY', theirs.key);
  await expect(contentOf(file)).rejects.toThrow('no identity matched');
  vi.stubEnv('KONVERGE_AGE_IDENTITY', ours.key);
  expect(await contentOf(file)).toBe(piece.toString().repeat(5));

  const bytes = readFileSync(file);
  bytes[bytes.length - 100] = (bytes[bytes.length - 100] ?? 0) ^ 1;
  writeFileSync(file, bytes);
  await expect(contentOf(file)).rejects.toThrow('invalid tag');
  vi.unstubAllEnvs();
});

test('without recipients it is for our user alone; what breaks off leaves no file', async () => {
  const folder = await tempDir();
  await writeEncrypted(join(folder, 'backup.tgz'), pieces(), []);
  expect(await contentOf(join(folder, 'backup.tgz'))).toBe(piece.toString().repeat(5));
  await expect(writeEncrypted(join(folder, 'other.tgz'), pieces(3), [])).rejects.toThrow('the connection is lost');
  expect(readdirSync(folder)).toEqual(['backup.tgz']);
  expect(statSync(join(folder, 'backup.tgz')).mode & 0o777).toBe(0o600);
});
