import { hash, randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { assert, expect, onTestFinished, test, vi } from 'vitest';
import { connect, type RunOptions } from '../../../lib/connection/index.ts';
import type { BecomeSettings, ContainerSettings } from '../../../lib/index.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { consoleOf, filesOf, page, repository, runIn } from '../../docs/pages.ts';
import { podmanMachine, testImage } from '../resources/podman.ts';

const open = (container: Partial<ContainerSettings> = {}, become: BecomeSettings = { method: 'auto' }) =>
  connect(
    { name: 'web1', address: 'web1', ssh: {}, become, container: { engine: 'podman', name: 'web', ...container } },
    { reconnectTimeoutMs: 600 },
  );

async function start() {
  const host = await podmanMachine();
  vi.stubEnv('PATH', host.controllerPath);
  onTestFinished(() => void vi.unstubAllEnvs());
  return host;
}

test('a session in a container carries binary input, holds the lock, kills on timeout and reconnects', async () => {
  const host = await start();
  await expect(open()).rejects.toMatchObject({ code: 'Unreachable', message: 'web1: there is no container web' });
  await host.sh(sh`podman run --detach --name web --network none ${testImage} sleep infinity`);
  const session = await open();
  const run = async (script: Script, options?: RunOptions) =>
    (await session.run([script], options))[0]?.stdout.toString().trim();
  const stdin = Buffer.concat([Buffer.from([0x10, 0x11]), randomBytes(2_000_000)]);
  expect(await run(sh`sha256sum`, { stdin })).toBe(`${hash('sha256', stdin)}  -`);

  await session.lock('first run');
  const other = await open();
  await expect(other.lock('second run')).rejects.toThrow('locked by another run: first run');
  await other.close();

  await expect(run(sh`sleep 4321`, { timeoutMs: 300 })).rejects.toMatchObject({ code: 'TimedOut' });
  expect(await run(sh`ps | grep -c 'sleep 432[1]'`)).toBe('0');

  await host.sh(sh`podman restart --time 0 web`);
  expect(await run(sh`id -un`, { repeatable: true })).toBe('root');

  const asAda = await open({ user: 'ada' }, { method: 'none' });
  expect((await asAda.run([sh`id -un`]))[0]?.stdout.toString()).toBe('ada\n');
  await asAda.close();
  await expect(open({ user: 'bob' })).rejects.toThrow('cannot start a shell in the container web');

  await host.sh(sh`podman pause web`);
  await expect(open()).rejects.toMatchObject({ details: { fix: 'run `podman unpause web`' } });
  await host.sh(sh`podman unpause web; podman stop --time 0 web`);
  await expect(run(sh`:`, { repeatable: true })).rejects.toThrow('the container web is not running');
  await session.close();
  vi.stubEnv('PATH', '/nonexistent');
  await expect(open({ engine: 'docker' })).rejects.toThrow('cannot run docker on this machine');
});

test('the example of the testing page passes, and so does a playbook on a container', async () => {
  const host = await start();
  const guide = page('extending/testing.md');
  const inventory = `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', { all: z.object({}) }),
  hosts: { web1: { address: 'web', container: { engine: 'podman' } } },
  groups: {},
});`;
  const site = `import { main, play, playbook } from 'konverge';
import { motd } from '../roles/motd/index.ts';
await main(import.meta, playbook('site', ({ all }) => [play('motd', all, [motd({ text: 'Hello' })])]));`;
  const extra = { 'hosts.ts': inventory, 'group_vars/all.yaml': '{}\n', 'playbooks/site.ts': site };
  const folder = repository(new Map([...filesOf(guide), ...Object.entries(extra)]));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  vi.stubEnv('TEST_IMAGE', testImage);
  const { command, prints } = consoleOf(guide)[0] ?? assert.fail();
  const tsx = (args: string[]) => runIn(folder, process.execPath, ['--import', 'tsx', ...args]);
  expect(await tsx(command.split(' ').slice(2))).toMatchObject({ code: 0, stdout: prints });
  expect(await host.sh(sh`podman ps --all --quiet`)).toBe('');

  await host.sh(sh`podman run --detach --name web --network none ${testImage} sleep infinity`);
  expect(await tsx(['playbooks/site.ts'])).toMatchObject({ code: 0 });
  expect(await host.sh(sh`podman exec web cat /etc/motd`)).toBe('Hello');
});
