import { mkdirSync, renameSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { sh, z } from '../../lib/index.ts';
import { fakeSystemd } from '../support/fake-systemctl.ts';
import { runOn } from '../support/resource-harness.ts';
import { sandbox } from '../support/sandbox.ts';
import { addRelease, commands, createProject, npxStub, setVersion, tutorial } from './tutorial.ts';

// Follows the tutorial with a sandbox as the only host of both environments. The application, haproxy and the checks are
// real. systemctl is a stub that starts a unit's program and ignores ExecStop, and the firewall is only validated.
// test/faults/tutorial.lab.test.ts has both.

const startUnit = `stub=$MEMORY/systemctl
case $* in *haproxy*) MEMORY=$MEMORY/haproxy ;; esac
"$stub" "$@" || exit
case $1 in start | restart | reload-or-restart) ;; *) exit 0 ;; esac
[ ! -e "$MEMORY/pid" ] || kill "$(cat "$MEMORY/pid")" 2>/dev/null
unit=/etc/systemd/system/shop.service
case $* in
  *haproxy*) set -- haproxy -f /etc/haproxy/haproxy.cfg ;;
  *) set -a; . "$(sed -n 's/^EnvironmentFile=//p' $unit)"; set -- $(sed -n 's/^ExecStart=//p' $unit) ;;
esac
setsid timeout 600 "$@" </dev/null >/dev/null 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&- &
echo $! >"$MEMORY/pid"`;

// A sandbox has the network of this machine.
const removeFirewall = `sed -i '/firewallRule(/d' roles/*/index.ts
sed -i "/'Turn on the firewall'/d" playbooks/site.ts`;

async function findFreePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((listening) => server.listen(0, listening));
  const { port } = z.object({ port: z.int() }).parse(server.address());
  await new Promise((closed) => server.close(closed));
  return port;
}

test('the tutorial deploys, rolls back, passes its test and applies a plan', async () => {
  const [shopPort, publicPort, statusPort] = await Promise.all([findFreePort(), findFreePort(), findFreePort()]);
  const folder = createProject(
    tutorial
      .replace('bind :80\n', `bind 127.0.0.1:${publicPort}\n`)
      .replaceAll(/\b(8080|8404)\b/g, (port) => String(port === '8080' ? shopPort : statusPort))
      .replaceAll(/^ {2}hosts: \{ .*/gm, "  hosts: { web1: { address: '127.0.0.1', local: true } },")
      .replaceAll(/^ {2}groups: .*/gm, "  groups: { lb: ['web1'], web: ['web1'] },"),
  );
  onTestFinished(() => rmSync(folder, { recursive: true }));

  const host = await sandbox({ folders: ['/srv', '/run', '/usr/local/sbin'] });
  const run = async (block: string) => {
    const script = sh`cd ${folder} && HOME=${folder} NO_COLOR=1 bash -ec ${block} 2>&1`;
    const { code, stdout } = await runOn('dash', script, host.environment);
    expect(stdout.toString()).not.toMatch(/no longer declared|\[record-/i);
    return { code, output: stdout.toString() };
  };
  await fakeSystemd(host);
  // The checks need the real sleep, and `startUnit` wraps the stub of systemctl.
  const stubs = join(host.memory, '../bin');
  rmSync(join(stubs, 'sleep'));
  renameSync(join(stubs, 'systemctl'), join(host.memory, 'systemctl'));
  mkdirSync(join(host.memory, 'haproxy'));
  await host.put('/usr/local/sbin/systemctl', `#!/bin/sh\nexport MEMORY=${host.memory}\n${startUnit}\n`, 0o755);
  await host.stub('npx', npxStub);
  onTestFinished(async () => {
    await run('kill $(cat "$MEMORY/pid" "$MEMORY/haproxy/pid")');
  });
  const answer = async () => (await fetch(`http://127.0.0.1:${publicPort}/`)).text();
  const succeeds = async (block: string) => {
    const { code, output } = await run(block);
    expect({ code, output }).toMatchObject({ code: 0 });
    return output;
  };

  await succeeds(commands.encrypt);
  await succeeds('npx konverge site --inventory production --validate');
  expect(await succeeds(commands.runTest)).toContain('pass 1');

  await succeeds(removeFirewall);
  expect(await succeeds(commands.deploy)).not.toContain('example-token');
  expect(await answer()).toBe('shop 1.0.0\n');
  expect(await host.get('/etc/shop.env')).toContain('TOKEN=example-token\n');

  expect(await run(commands.breakRelease)).toMatchObject({
    code: 2,
    output: expect.stringMatching(/\/health.*rolled back symlink \/srv\/shop\/current/),
  });
  await expect.poll(answer).toBe('shop 1.0.0\n');
  expect(await succeeds('npx konverge site')).toContain('Nothing to do');

  const withDevelopersKey = await run('npx konverge site --inventory production --check');
  expect(withDevelopersKey).toMatchObject({
    code: 3,
    output: expect.stringContaining('is not encrypted for your age identity'),
  });
  await succeeds(`${addRelease('1.2.0')}\n${setVersion('production/group_vars/web.yaml', '1.2.0')}`);
  await succeeds(commands.savePlan + commands.applyPlan);
  expect(await answer()).toBe('shop 1.2.0\n');

  await succeeds(`${addRelease('1.3.0')}\n${setVersion('group_vars/web.yaml', '1.3.0')}\nnpx konverge site`);
  expect(await succeeds('cat /var/lib/konverge/records/playbooks/*')).toContain('"name":"/srv/shop/current"');
}, 600_000);
