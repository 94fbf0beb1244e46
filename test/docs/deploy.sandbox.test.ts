import { readFileSync, renameSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { sh, z } from '../../lib/index.ts';
import { root } from '../architecture/imports.ts';
import { fakeSystemd } from '../support/fake-systemctl.ts';
import { runOn } from '../support/resource-harness.ts';
import { sandbox } from '../support/sandbox.ts';
import { filesOf, page, repository } from './pages.ts';

// Follows the tutorial with a sandbox as the only host of both environments. The application and its health check are
// real. systemctl is a stub that starts the unit's program, and npx is a stub that starts the checkout's programs.

const startUnit = `"$MEMORY/systemctl" "$@" || exit
case $1 in start | restart) ;; *) exit 0 ;; esac
[ ! -e "$MEMORY/pid" ] || kill "$(cat "$MEMORY/pid")" 2>/dev/null
unit=/etc/systemd/system/shop.service
set -a; . "$(sed -n 's/^EnvironmentFile=//p' $unit)"
setsid timeout 600 $(sed -n 's/^ExecStart=//p' $unit) </dev/null >/dev/null 2>&1 9>&- &
echo $! >"$MEMORY/pid"`;

const npx = `program=$1; shift
[ "$program" = tsx ] && exec '${process.execPath}' --import tsx "$@"
echo example-token | '${process.execPath}' node_modules/konverge/dist/program.js "$@"`;

async function findFreePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((listening) => server.listen(0, listening));
  const { port } = z.object({ port: z.int() }).parse(server.address());
  await new Promise((closed) => server.close(closed));
  return port;
}

test('the tutorial deploys, rolls back, passes its test and applies a plan', async () => {
  const port = await findFreePort();
  const tutorial = page('deploy-an-application.md')
    .replaceAll('8080', String(port))
    .replaceAll(/^ {2}hosts: \{ (\w+):.*/gm, "  hosts: { $1: { address: '127.0.0.1', local: true } },")
    .replace("['web1', 'web2']", "['web1']");
  const [, encrypt = '', deploy = '', breakRelease = '', runTest = '', savePlan = '', applyPlan = ''] = [
    ...tutorial.matchAll(/^```sh\n([\s\S]*?)^```$/gm),
  ].map(([, commands = '']) => commands);
  const starter = ['tsconfig.json', 'register.ts'].map(
    (path) => [path, readFileSync(join(root, 'starter/plain', path), 'utf8')] as const,
  );
  const manifest = JSON.stringify({ type: 'module', konverge: { strict: true, id: 'shop' } });
  const folder = repository(new Map([...starter, ['package.json', manifest], ...filesOf(tutorial)]));
  onTestFinished(() => rmSync(folder, { recursive: true }));

  const host = await sandbox({ folders: ['/srv', '/run', '/usr/local/sbin'] });
  const run = async (commands: string) => {
    const script = sh`cd ${folder} && HOME=${folder} NO_COLOR=1 bash -ec ${commands} 2>&1`;
    const { code, stdout } = await runOn('dash', script, host.environment);
    expect(stdout.toString()).not.toMatch(/no longer declared|\[record-/i);
    return { code, output: stdout.toString() };
  };
  await fakeSystemd(host);
  // The health check needs the real sleep, and `startUnit` wraps the stub of systemctl.
  const stubs = join(host.memory, '../bin');
  rmSync(join(stubs, 'sleep'));
  renameSync(join(stubs, 'systemctl'), join(host.memory, 'systemctl'));
  await host.put('/usr/local/sbin/systemctl', `#!/bin/sh\nexport MEMORY=${host.memory}\n${startUnit}\n`, 0o755);
  await host.stub('npx', npx);
  onTestFinished(async () => void (await run('kill "$(cat "$MEMORY/pid")"')));
  const answer = async () => (await fetch(`http://127.0.0.1:${port}/health`)).text();

  expect(await run(encrypt)).toMatchObject({ code: 0 });
  expect(await run(deploy)).toMatchObject({ code: 0, output: expect.not.stringContaining('example-token') });
  expect(await answer()).toBe('shop 1.0.0\n');
  expect(await host.get('/etc/shop.env')).toContain('TOKEN=example-token\n');

  expect(await run(breakRelease)).toMatchObject({ code: 2, output: expect.stringContaining('/health') });
  expect(await answer()).toBe('shop 1.0.0\n');
  expect(await run('npx konverge site')).toMatchObject({ code: 0, output: expect.stringContaining('Nothing to do') });

  expect(await run(runTest)).toMatchObject({ code: 0, output: expect.stringContaining('pass 1') });

  const release = `cd roles/shop/files; mkdir 1.2.0; sed s/1.0.0/1.2.0/ 1.0.0/server.py >1.2.0/server.py; cd -
sed -i 's/1[.]0[.]0/1.2.0/' production/group_vars/all.yaml`;
  expect(await run(`${release}\n${savePlan}${applyPlan}`)).toMatchObject({ code: 0 });
  expect(await answer()).toBe('shop 1.2.0\n');

  const third = `cp -R roles/shop/files/1.2.0 roles/shop/files/1.3.0; sed -i 's/1[.]0[.]0/1.3.0/' group_vars/all.yaml
npx konverge site; cat /var/lib/konverge/records/playbooks/*`;
  expect(await run(third)).toMatchObject({ code: 0, output: expect.stringContaining('"name":"/srv/shop/current"') });
}, 600_000);
