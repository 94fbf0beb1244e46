import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { statusSchema } from '../../../cluster/status/index.ts';
import { createReadCommand } from '../../../lib/cli/adhoc/read-command.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { backups } from '../../../playbooks/backup.ts';
import { restoring } from '../../../playbooks/restore.ts';
import { statusLook } from '../../../playbooks/status.ts';
import { root } from '../../architecture/imports.ts';
import { runInProcess } from '../../support/in-process.ts';
import { type RejectingServer, startRejectingServer } from '../../support/rejecting-server.ts';

// The programs for a cluster's care up to their first connection: at the hosts of these tests nobody is let in.

let door: RejectingServer;
let folder: string;
beforeAll(async () => {
  door = await startRejectingServer();
  folder = door.createProject({});
  writeFileSync(join(folder, 'backup.tgz'), 'x');
});
afterAll(() => door.close());

const at = (file: string, args: readonly string[]) => ({
  folder,
  file: join(root, 'playbooks', file),
  args: ['-i', 'hosts.ts', ...args],
});

test('status.ts where no host answers: it says so of each, in its documented shape, and ends with 4', async () => {
  const { code, stdout } = await runInProcess(createReadCommand(statusLook), at('status.ts', ['--json']));
  const status = statusSchema.parse(JSON.parse(stdout));
  expect(status.findings.filter(({ area }) => area === 'host').map(({ host }) => host)).toHaveLength(5);
  expect({ code, said: status.exitCode }).toEqual({ code: 4, said: 4 });
  const table = await runInProcess(createReadCommand(statusLook), at('status.ts', []));
  expect(table.stdout).toMatch(/^mn01 +silent/m);
  expect((await runInProcess(createReadCommand(statusLook), at('status.ts', ['--help']))).stdout).toContain('--drift');
});

test('backup.ts and restore.ts pass their rehearsal, and a restore is not begun unasked', async () => {
  expect((await runInProcess(playbookCommand(backups), at('backup.ts', []))).code).toBe(4);
  const restore = (...args: readonly string[]) => runInProcess(playbookCommand(restoring), at('restore.ts', args));
  expect((await restore('--from', 'backup.tgz', '--yes', 'kubernetes')).code).toBe(4);
  const before = door.connections();
  expect((await restore()).stderr).toContain('--from is needed');
  expect((await restore('--from', 'nowhere.tgz', '--yes', 'kubernetes')).stderr).toContain('cannot be read');
  expect(await restore('--from', 'backup.tgz')).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('--yes kubernetes'),
  });
  expect(door.connections() - before).toBe(0);
});
