import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { commandOnce, play, playbook, type Step, sh, tasks } from '../../../lib/index.ts';
import { localProject } from '../../support/local-project.ts';
import { tempDir } from '../../support/resource-harness.ts';

beforeEach(resetProcessRun);
afterEach(() => vi.unstubAllEnvs());

async function createProject() {
  const folder = await tempDir();
  vi.stubEnv('XDG_STATE_HOME', join(folder, 'state'));
  const cli = localProject(folder, ['web1']);
  return (...roles: readonly Step[]) => {
    resetProcessRun();
    return cli(playbook('site', ({ all }) => [play('Test', all, roles)]));
  };
}

const once = (role: string, text: () => string) =>
  tasks(role, ({ ensure }) => ensure(commandOnce('seed', { run: sh`: ${text()}`, once: '1' })));

test('a script that differs in each pass over its role is one command', async () => {
  const run = await createProject();
  expect(await run(once('app', randomUUID))).toMatchObject({ code: 0 });
});

test('a role that has completed on cached probes keeps its script', async () => {
  const run = await createProject();
  const first = once('shop', () => 'shop');
  expect(await run(first)).toMatchObject({ code: 0 });

  const { code, stdout, stderr } = await run(
    first,
    once('blog', () => 'blog'),
  );
  expect([code, stdout + stderr]).toEqual([2, expect.stringContaining('two different commands seed')]);
});
