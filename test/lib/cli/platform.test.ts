import { readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { makeBundle } from '../../../commands/bundle/make.ts';
import { openStore } from '../../../commands/bundle/store.ts';
import type { System } from '../../../commands/bundle/systems.ts';
import { runForExitCode } from '../../../lib/cli/program.ts';
import { tempDir } from '../../support/resource-harness.ts';

afterEach(() => void vi.restoreAllMocks());

it('on Windows, a command does not start and names WSL', async () => {
  vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const command = vi.fn<() => Promise<number>>();
  expect(await runForExitCode(command, [], 'site.ts')).toBe(3);
  expect(command).not.toHaveBeenCalled();
  expect(write.mock.calls.join()).toContain('WSL');
});

it.each([
  ['darwin', 'debian', 'flock, apt-get, skopeo', 'Debian container'],
  ['linux', 'rhel', 'flock, dnf, rpmkeys, skopeo', 'apt-get install util-linux dnf rpm skopeo'],
] as const)('on %s, bundle names the missing programs before any download', async (platform, family, missing, fix) => {
  const folder = await tempDir();
  symlinkSync('/bin/sh', join(folder, 'sh'));
  vi.stubEnv('PATH', folder);
  vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
  const store = openStore(join(folder, 'bundle'), { warn: () => undefined });
  const needs = [{ files: [{ urls: [`file://${folder}/none`], sha256: '0'.repeat(64) }], images: async () => [] }];
  const sources = { override: '', pathOf: () => undefined, urlsOf: () => [], namesOf: () => [] };
  await expect(makeBundle(store, [{ system: { family } as System, needs }], sources)).rejects.toMatchObject({
    code: 'BadInput',
    message: expect.stringContaining(missing),
    details: { fix: expect.stringContaining(fix) },
  });
  expect(readdirSync(store.workDir)).toEqual([]);
});
