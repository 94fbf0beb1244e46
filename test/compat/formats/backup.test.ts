import { execFileSync } from 'node:child_process';
import { createReadStream, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { plannedContent, planRole } from '../../../entries/testing.ts';
import { konvergeVersion } from '../../../lib/core/package-version.ts';
import { writeEncrypted } from '../../../lib/internal.ts';
import { backupSchedule } from '../../../roles/backup-schedule/index.ts';
import { resolveBackupFile, restore } from '../../../roles/restore/index.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { encryptedBackup, fixture, plainBackup, testIdentity } from './fixtures.ts';

/** Runs the first step of a restore offline. */
const validate = (file: string) => {
  const members = [{ name: 'host1', address: '192.0.2.11' }];
  return planRole(
    restore({ cluster: 'lab', members, external: true, id: 'one', step: 'stage', ...resolveBackupFile(file) }),
  );
};

const reason = 'written by konverge 9.0.0 in backup format 2';

/** A backup in format 2, with files of these sizes ahead of about.json. */
async function newerBackup(sizes: readonly number[] = []) {
  const folder = await tempDir();
  for (const [i, size] of sizes.entries()) writeFileSync(join(folder, `about.json${i}`), Buffer.alloc(size, '7'));
  writeFileSync(join(folder, 'about.json'), '{"schema":2,"konverge":"9.0.0","cluster":"lab"}\n');
  const names = [...sizes.map((_, i) => `about.json${i}`), 'about.json'];
  execFileSync('tar', ['-czf', 'backup.tgz', ...names], { cwd: folder });
  return join(folder, 'backup.tgz');
}

test('backups of c4248c2 are accepted, plain and encrypted', async () => {
  vi.stubEnv('KONVERGE_AGE_IDENTITY', testIdentity());
  await expect(validate(plainBackup)).resolves.toBeDefined();
  await expect(validate(encryptedBackup)).resolves.toBeDefined();
});

test('a newer format is refused before any host is contacted, plain and encrypted', async () => {
  vi.stubEnv('KONVERGE_AGE_IDENTITY', testIdentity());
  const plain = await newerBackup();
  const recipient = readFileSync(fixture('4f2525c/age-recipients'), 'utf8').trim();
  await writeEncrypted(`${plain}.age`, createReadStream(plain), [recipient]);
  await expect(validate(plain)).rejects.toThrow(reason);
  await expect(validate(`${plain}.age`)).rejects.toThrow(reason);
});

test('about.json is found at any position in the archive', async () => {
  const sizes = fc.array(fc.oneof(fc.nat(100_000), fc.constantFrom(0, 512, 15_360, 15_872)), { maxLength: 4 });
  const isRefused = fc.property(sizes, async (fileSizes) => {
    await expect(validate(await newerBackup(fileSizes))).rejects.toThrow(reason);
  });
  await fc.assert(isRefused, { seed: 1, numRuns: 25, examples: [[[15_360]], [[15_872]]] });
});

test('the backup script records both versions', async () => {
  const plan = await planRole(backupSchedule({ cluster: 'lab', versions: {}, keep: 1, schedule: '01:30' }));
  expect(plannedContent(plan, '/usr/local/sbin/konverge-backup')).toContain(
    `{"schema":1,"konverge":"${konvergeVersion}",`,
  );
});
