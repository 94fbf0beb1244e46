import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { readEncrypted, writeEncrypted } from '../../../lib/secrets/encrypted-file.ts';
import { createTestIdentity } from '../../support/age-identities.ts';
import { tempDir } from '../../support/resource-harness.ts';

// These functions stream, because backups are too large to hold in memory.

const block = Buffer.from('the keys of the cluster\n'.repeat(10_000));
async function* generateBlocks(failsAt = Number.POSITIVE_INFINITY): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < 5; i++) {
    if (i === failsAt) throw new Error('the connection is lost');
    yield block;
  }
}

async function readText(file: string): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of await readEncrypted(file)) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

test('only a recipient can read an encrypted file, and a changed byte is detected', async () => {
  const [ours, theirs] = [await createTestIdentity(), await createTestIdentity()];
  const file = join(await tempDir(), 'backup.tgz.age');
  await writeEncrypted(file, generateBlocks(), [ours.recipient]);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(readFileSync(file, 'latin1')).not.toContain('keys of the cluster');

  vi.stubEnv('KONVERGE_AGE_IDENTITY', theirs.key);
  await expect(readText(file)).rejects.toThrow('no identity matched');
  vi.stubEnv('KONVERGE_AGE_IDENTITY', ours.key);
  expect(await readText(file)).toBe(block.toString().repeat(5));

  const bytes = readFileSync(file);
  bytes[bytes.length - 100] = (bytes[bytes.length - 100] ?? 0) ^ 1;
  writeFileSync(file, bytes);
  await expect(readText(file)).rejects.toThrow('invalid tag');
  vi.unstubAllEnvs();
});

test('a file without recipients has mode 600, and a failed write leaves no file', async () => {
  const folder = await tempDir();
  await writeEncrypted(join(folder, 'backup.tgz'), generateBlocks(), []);
  expect(await readText(join(folder, 'backup.tgz'))).toBe(block.toString().repeat(5));
  await expect(writeEncrypted(join(folder, 'other.tgz'), generateBlocks(3), [])).rejects.toThrow(
    'the connection is lost',
  );
  expect(readdirSync(folder)).toEqual(['backup.tgz']);
  expect(statSync(join(folder, 'backup.tgz')).mode & 0o777).toBe(0o600);
});
