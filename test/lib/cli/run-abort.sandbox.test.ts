import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { run } from '../../../lib/cli/run.ts';
import { defineInventory, groupVars, play, playbook, tasks, z } from '../../../lib/index.ts';
import type { Stages } from '../../../lib/play/stages.ts';
import { sh } from '../../../lib/script/sh.ts';
import { tempDir } from '../../support/resource-harness.ts';

const book = playbook('site', ({ all }) => [play('Test', all, [tasks('nothing', async () => undefined)])]);
const stages: Stages<unknown> = {
  find: (context) => context.read('web', { script: sh`:`, parse: () => [] }),
  declared: () => [],
  describe: () => '',
};

test.each([
  ['node-ssh', 'the host'],
  ['openssh', 'the host'],
  ['node-ssh', 'a bastion'],
  ['openssh', 'a bastion'],
  ['node-ssh', 'the host of an upgrade'],
] as const)('an abort closes the pending login of %s to %s', async (transport, target) => {
  const silent = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await once(silent, 'listening');
  const { port } = z.object({ port: z.int() }).parse(silent.address());
  const project = await tempDir();
  mkdirSync(join(project, 'group_vars'));
  const jump = target === 'a bastion' && { jump: `jump@127.0.0.1:${port}` };
  const ssh = { transport, port, knownHosts: join(project, 'known_hosts'), ...jump };
  // The login would outlast the test.
  const hosts = { web: { address: '127.0.0.1', ssh, timeoutMultiplier: 100 } };
  const inventory = defineInventory({ vars: groupVars('group_vars', z.strictObject({})), hosts, groups: {} });
  const controller = new AbortController();
  const result = run(target.endsWith('upgrade') ? { ...book, stages } : book, {
    inventory,
    project,
    signal: controller.signal,
  });
  const [socket] = await Promise.race([
    once(silent, 'connection'),
    result.then((early) => expect.fail(JSON.stringify(early))),
  ]);
  await once(socket, 'data');
  controller.abort();
  await once(socket, 'close');
  expect(await result).toMatchObject({ exitCode: 130 });
});
