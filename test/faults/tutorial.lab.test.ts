/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [lib/engine/rollback, lib/resources/rollback]
proves:
  Tutorial's releases behind haproxy, without a failed request: hosts without a cluster
*/

import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { addRelease, commands, createProject, npxStub, program, setVersion, tutorial } from '../docs/tutorial.ts';
import { env, lab, ssh } from '../e2e/site.ts';
import { hostEntry } from '../lab/host-entry.ts';

// Follows docs/deploy-an-application.md, with only the hosts' addresses and logins replaced. The cases run in order.

const machines = { lb1: 'en40', web1: 'en41', web2: 'en42', stage1: 'en43' } as const;
const webHosts = ['web1', 'web2'] as const;
type WebHost = (typeof webHosts)[number];
const balancer = hostEntry(machines.lb1).address;

const folder = createProject(
  tutorial.replaceAll(/(\w+): \{ address: '[\d.]+' \}/g, (_, name: keyof typeof machines) => {
    const { address, ssh: login } = hostEntry(machines[name]);
    return `${name}: ${JSON.stringify({ address, ssh: { ...login, user: name === 'stage1' ? 'ops' : 'root' } })}`;
  }),
);
const environment = { ...env(), HOME: folder, PATH: `${folder}/bin:${process.env['PATH']}` };

function run(block: string, expectedCode = 0): string {
  const options = { cwd: folder, env: environment, encoding: 'utf8' } as const;
  const { status, stdout } = spawnSync('bash', ['-ec', `exec 2>&1\n${block}`], options);
  expect({ status, stdout }).toEqual({ status: expectedCode, stdout });
  return stdout;
}

/** Releases a version as the page's CI jobs do. */
const release = (version: string, expectedCode = 0): string =>
  run(
    `${setVersion('production/group_vars/web.yaml', version)}\n${commands.savePlan}${commands.applyPlan}`,
    expectedCode,
  );

const statusRequest = (host: WebHost): string =>
  `curl -s --noproxy '*' -o /dev/null -w '%{http_code}' http://${balancer}:8404/${host}`;

/** Sends the signal once the run has changed a resource of this kind on the host, and the host has left the balancer. */
function stopRelease(version: string, host: WebHost, kind: string, signal: NodeJS.Signals) {
  const args = [program, 'site', '--inventory', 'production', '-e', `shop.version=${version}`, '--json'];
  const child = spawn(process.execPath, args, {
    cwd: folder,
    env: { ...environment, KONVERGE_AGE_IDENTITY_FILE: join(folder, 'production.txt') },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const rollbacks: string[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => {
    const event = JSON.parse(line);
    if (event.type === 'rollback') rollbacks.push(`${event.host} ${event.status}`);
    if (event.host !== host || event.kind !== kind || event.status !== 'changed') return;
    ssh(machines[host], `for _ in $(seq 100); do [ $(${statusRequest(host)}) = 503 ] && exit; sleep 0.2; done; exit 1`);
    child.kill(signal);
  });
  return new Promise((resolve) => child.on('close', (code) => resolve({ code, rollbacks })));
}

/** It runs on the staging host, and logs one line for each request to production. */
const client = `import time, urllib.request
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
while True:
    try:
        print(opener.open("http://${balancer}/", timeout=10).read().decode().strip(), flush=True)
    except Exception as error:
        print("failed:", error, flush=True)
    time.sleep(0.05)`;

const readRequests = (): readonly string[] => ssh(machines.stage1, 'cat /run/requests').split('\n');
const askBalancer = (host: WebHost): string => ssh(machines[host], statusRequest(host));
const askShop = (host: keyof typeof machines): string => ssh(machines[host], "curl -s --noproxy '*' 127.0.0.1:8080");

async function expectServing(web1: string, web2: string): Promise<void> {
  await expect.poll(() => webHosts.map(askBalancer), { timeout: 30_000, interval: 1000 }).toEqual(['200', '200']);
  expect(webHosts.map(askShop)).toEqual([`shop ${web1}`, `shop ${web2}`]);
  expect(readRequests().filter((line) => !line.startsWith('shop '))).toEqual([]);
}

beforeAll(() => {
  lab('reset', ...Object.values(machines));
  mkdirSync(join(folder, 'bin'));
  writeFileSync(join(folder, 'bin/npx'), `#!/bin/sh\n${npxStub}\n`, { mode: 0o755 });
  run(commands.encrypt);
});
afterAll(() => {
  rmSync(folder, { recursive: true });
  ssh(machines.stage1, 'systemctl stop client || :');
});

test('staging gets the release without a note, and keeps it after one that crashes', () => {
  expect(run(commands.deploy)).not.toMatch(/note:|ℹ/);
  expect(run(commands.breakRelease, 2)).toContain('rolled back symlink /srv/shop/current, service shop');
  expect(askShop('stage1')).toBe('shop 1.0.0');
});

test('a plan installs production, whose firewall keeps other hosts from the shop', async () => {
  release('1.0.0');
  const direct = `curl -s -m 2 --noproxy '*' ${hostEntry(machines.web1).address}:8080 || echo "exit $?"`;
  expect(ssh(machines.stage1, direct)).toBe('exit 28');

  ssh(machines.stage1, 'cat >/run/client.py', client);
  ssh(machines.stage1, 'systemd-run -u client -p StandardOutput=file:/run/requests python3 /run/client.py');
  await expect.poll(() => readRequests()[0], { timeout: 30_000 }).toBe('shop 1.0.0');
  ssh(machines.lb1, 'journalctl -u haproxy -n 1 --cursor-file /run/cursor');
  await expectServing('1.0.0', '1.0.0');
});

test('a good release reaches both hosts', async () => {
  run(addRelease('1.2.0'));
  release('1.2.0');
  await expectServing('1.2.0', '1.2.0');
});

test('a release that crashes is rolled back on the first host, and reaches no other', async () => {
  expect(release('1.1.0', 2)).toMatch(/web1 .*rolled back symlink \/srv\/shop\/current, service shop/);
  await expectServing('1.2.0', '1.2.0');
  expect(ssh(machines.web2, 'ls /srv/shop/releases')).toBe('1.0.0\n1.2.0');
});

test('Ctrl-C rolls back the host whose release is unconfirmed', async () => {
  // Checks that pass at once would keep the release.
  run(`${addRelease('1.3.0')}\nsed -i '1i import time; time.sleep(6)' roles/shop/files/1.3.0/server.py`);
  expect(await stopRelease('1.3.0', 'web2', 'symlink', 'SIGINT')).toEqual({ code: 130, rollbacks: ['web2 restored'] });
  await expectServing('1.3.0', '1.2.0');
});

test('a run that is killed leaves an unhealthy release out of the balancer, and the next run rolls it back', async () => {
  run('mkdir roles/shop/files/1.4.0; echo "import time; time.sleep(600)" >roles/shop/files/1.4.0/server.py');
  expect(await stopRelease('1.4.0', 'web1', 'service', 'SIGKILL')).toEqual({ code: null, rollbacks: [] });
  expect(webHosts.map(askBalancer)).toEqual(['503', '200']);

  expect(release('1.4.0', 2)).toContain('rolled back the changes of an interrupted run');
  await expectServing('1.3.0', '1.2.0');
});

test('a good release follows, and a second run changes nothing', async () => {
  run(addRelease('1.5.0'));
  release('1.5.0');
  await expectServing('1.5.0', '1.5.0');
  expect(run(commands.savePlan)).toContain('Nothing to do');
});

test('the client has seen each good release, and each host had left the balancer before it stopped', () => {
  const requests = readRequests();
  console.log(`${requests.length} requests`);
  expect([...new Set(requests)]).toEqual(['shop 1.0.0', 'shop 1.2.0', 'shop 1.3.0', 'shop 1.5.0']);

  // haproxy repeats a refused connection, so the client alone would not notice.
  const log = ssh(machines.lb1, 'journalctl -u haproxy -o cat --cursor-file /run/cursor');
  const reasons = [...log.matchAll(/is DOWN, reason: ([^,]*)/g)].map(([, reason]) => reason);
  expect([...new Set(reasons)]).toEqual(['Layer7 wrong status']);
});
