import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createWorkspace, runProgram } from '../../../../lib/ansible/steps/program.ts';
import { tempDir } from '../../../support/resource-harness.ts';

test('an Ansible that misses SIGTERM is killed', async () => {
  const folder = await tempDir();
  const stub = `#!/bin/sh\ntrap '' TERM\necho $$ >${folder}/pid\nexec sleep 40\n`;
  writeFileSync(join(folder, 'ansible-playbook'), stub, { mode: 0o755 });
  vi.stubEnv('PATH', `${folder}:${process.env['PATH']}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const workspace = createWorkspace(folder);
  const stop = new AbortController();
  const input = { playbook: workspace.playbook, hooks: {}, args: [], env: {} };
  const running = runProgram(workspace, { ...input, cwd: folder, signal: stop.signal, onEvent: () => {} });
  const readPid = () => Number(readFileSync(join(folder, 'pid'), 'utf8'));
  await vi.waitFor(() => expect(readPid()).toBeGreaterThan(0), 10_000);

  stop.abort();
  await expect(running).rejects.toThrow('aborted');
  await vi.waitFor(() => expect(() => process.kill(readPid(), 0)).toThrow('ESRCH'), 15_000);
});
