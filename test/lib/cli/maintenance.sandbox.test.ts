import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { statusSchema } from '../../../cluster/core/status.ts';
import { createReadCommand } from '../../../lib/cli/adhoc/read-command.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { backupPlaybook } from '../../../playbooks/backup.ts';
import { restoreCommand } from '../../../playbooks/restore.ts';
import { statusCommand } from '../../../playbooks/status.ts';
import { root } from '../../architecture/imports.ts';
import { runInProcess } from '../../support/in-process.ts';
import { type RejectingServer, startRejectingServer } from '../../support/rejecting-server.ts';

// Runs the maintenance commands up to their first connection, which the test server rejects.

let server: RejectingServer;
let folder: string;
beforeAll(async () => {
  server = await startRejectingServer();
  folder = server.createProject({});
  writeFileSync(join(folder, 'backup.tgz'), 'x');
});
afterAll(() => server.close());

const invocation = (file: string, args: readonly string[]) => ({
  folder,
  file: join(root, 'playbooks', file),
  args: ['-i', 'hosts.ts', ...args],
});

test('status reports each unreachable host in the documented format and exits with 4', async () => {
  const { code, stdout } = await runInProcess(createReadCommand(statusCommand), invocation('status.ts', ['--json']));
  const status = statusSchema.parse(JSON.parse(stdout));
  expect(status.findings.filter(({ area }) => area === 'host').map(({ host }) => host)).toHaveLength(5);
  expect({ code, reported: status.exitCode }).toEqual({ code: 4, reported: 4 });
  const table = await runInProcess(createReadCommand(statusCommand), invocation('status.ts', []));
  expect(table.stdout).toMatch(/^mn01 +unreachable/m);
  expect((await runInProcess(createReadCommand(statusCommand), invocation('status.ts', ['--help']))).stdout).toContain(
    '--drift',
  );
});

test('backup and restore pass validation, and restore requires confirmation', async () => {
  expect((await runInProcess(playbookCommand(backupPlaybook), invocation('backup.ts', []))).code).toBe(4);
  const restore = (...args: readonly string[]) =>
    runInProcess(playbookCommand(restoreCommand), invocation('restore.ts', args));
  expect((await restore('--from', 'backup.tgz', '--yes', 'kubernetes')).code).toBe(4);
  const before = server.connections();
  expect((await restore()).stderr).toContain('--from is required');
  expect((await restore('--from', 'nowhere.tgz', '--yes', 'kubernetes')).stderr).toContain('cannot be read');
  expect(await restore('--from', 'backup.tgz')).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('--yes kubernetes'),
  });
  expect(server.connections() - before).toBe(0);
});
