/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [lib/resources/files/takeover.ts, roles/chrony, roles/containerd, roles/firewalld, roles/haproxy, roles/keepalived, roles/nerdctl, roles/runc, roles/sysctl]
proves:
  Built-in roles on a server in use: hosts without a cluster
*/

import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { changed, expectSuccess, lab, playbook, type SiteRun, ssh } from '../e2e/site.ts';
import { hostEntry } from '../lab/host-entry.ts';
import { network } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import { mirroredContainerd, newestVersions } from '../lab/releases.ts';

// A project imports the roles for a server that was set up by hand. nerdctl is the lab's stub.

const host = 'xn05';
const { address, ssh: login } = hostEntry(host);
const [databaseVip, apiVip] = ['10.77.0.245', '10.79.0.246'];
const { mirror, checksums } = overrides;
const versions = newestVersions();
const oldContainerd = mirroredContainerd('1.6');
const project = mkdtempSync(join(tmpdir(), 'server-in-use-'));

const setUp = `set -e
apt-get -qq update
DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends chrony haproxy keepalived ufw curl socat procps
printf 'frontend shop\\n bind *:8081\\n http-request return status 200 content-type text/plain string shop\\n' >>/etc/haproxy/haproxy.cfg
printf 'vrrp_instance db {\\n interface eth0\\n virtual_router_id 145\\n virtual_ipaddress {\\n ${databaseVip}/24\\n }\\n}\\n' >/etc/keepalived/keepalived.conf
echo 'server ${network.mirror} iburst' >/etc/chrony/sources.d/company.sources
echo 'net.ipv4.tcp_keepalive_time = 123' >/etc/sysctl.d/50-database.conf && sysctl -qp /etc/sysctl.d/50-database.conf
curl -fsS ${mirror.releases}/containerd/containerd/releases/download/v${oldContainerd}/containerd-${oldContainerd}-linux-amd64.tar.gz | tar -xzC /usr/local
curl -fsSo /usr/local/sbin/runc ${mirror.releases}/opencontainers/runc/releases/download/v${versions['runc']}/runc.amd64
echo 'another build' >>/usr/local/sbin/runc && chmod 755 /usr/local/sbin/runc
mkdir -p /etc/containerd /etc/nerdctl /srv/rootfs
printf 'version=2\\nroot="/var/lib/containerd/own"\\n' >/etc/containerd/config.toml
printf '[Service]\\nType=notify\\nExecStart=/usr/local/bin/containerd\\n' >/etc/systemd/system/containerd.service
echo 'namespace = "default"' >/etc/nerdctl/nerdctl.toml
systemctl daemon-reload && systemctl restart haproxy keepalived chrony containerd
ctr containers create --rootfs /srv/rootfs report /bin/true
ip link add eth1 type veth peer name peer1 && ip addr add 10.79.0.45/24 dev eth1 && ip link set eth1 up && ip link set peer1 up
systemd-run -q --unit web socat TCP-LISTEN:80,fork,reuseaddr 'SYSTEM:echo HTTP/1.0 200 OK; sleep 1'
ufw logging off && ufw allow 22/tcp && ufw --force enable`;

const observe = (): readonly string[] =>
  ssh(
    host,
    `curl -s http://127.0.0.1:8081/; echo; ip -o addr | grep -o ${databaseVip}; chronyc -n sources | grep -o '\\* ${network.mirror}'
ctr containers ls -q; sysctl -n net.ipv4.tcp_keepalive_time; ufw status | grep Status`,
  ).split('\n');
const working = ['shop', databaseVip, `* ${network.mirror}`, 'report', '123', 'Status: active'];

const snapshot = (): string =>
  ssh(
    host,
    `find /etc /usr/local -type f -printf '%p %C@\\n' | sort | sha256sum; systemctl show -p InvocationID haproxy keepalived chrony containerd`,
  );

const release = (name: string) => ({ mirror, checksums, version: versions[name] });
const vars = {
  haproxy: { port: 8080, maxConnections: 500, backends: [{ name: 'api', address }] },
  keepalived: {
    vip: apiVip,
    interface: 'eth1',
    virtualRouterId: 146,
    members: [{ name: host, address, priority: 100 }],
  },
  chrony: { servers: [network.mirror] },
  runc: release('runc'),
  containerd: { ...release('containerd'), root: '/var/lib/containerd/own', restrictOomScoreAdj: true },
  nerdctl: release('nerdctl'),
};

const replaced: Record<string, string[]> = {
  haproxy: ['/etc/haproxy/haproxy.cfg'],
  keepalived: ['/etc/keepalived/keepalived.conf'],
  chrony: ['/etc/chrony/sources.d/company.sources'],
  runc: ['/usr/local/sbin/runc'],
  containerd: [
    ...['containerd', 'ctr', 'containerd-shim-runc-v2'].map((name) => `/usr/local/bin/${name}`),
    '/etc/containerd/config.toml',
    '/etc/systemd/system/containerd.service',
  ],
  nerdctl: ['/etc/nerdctl/nerdctl.toml'],
};

/** Runs a playbook that has these roles with their vars. */
function run(steps: Readonly<Record<string, object>>, ...flags: readonly string[]): SiteRun {
  const calls = Object.entries(steps).map(([name, given]) => `roles.${name}(${JSON.stringify(given)})`);
  writeFileSync(
    join(project, 'server.ts'),
    `import { main, play, playbook } from 'konverge';
import * as roles from 'konverge/roles';
await main(import.meta, playbook('server', ({ all }) => [play('Import roles', all, [${calls.join(', ')}])]));`,
  );
  return playbook(join(project, 'server.ts'), '--inventory', join(project, 'hosts.ts'), ...flags);
}

function expectRefusal(steps: Readonly<Record<string, object>>, message: string): void {
  const before = snapshot();
  const result = run(steps);
  expect(result.stdout + result.stderr).toContain(message);
  expect(result.code).not.toBe(0);
  expect([changed(result), snapshot()]).toEqual([[], before]);
}

beforeAll(async () => {
  mkdirSync(join(project, 'node_modules'));
  mkdirSync(join(project, 'group_vars'));
  writeFileSync(join(project, 'group_vars/all.yaml'), '{}');
  symlinkSync(resolve('.'), join(project, 'node_modules/konverge'));
  writeFileSync(join(project, 'package.json'), JSON.stringify({ type: 'module' }));
  writeFileSync(
    join(project, 'hosts.ts'),
    `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({})),
  hosts: ${JSON.stringify({ [host]: { address, ssh: login } })},
  groups: {},
});`,
  );
  lab('reset', host);
  ssh(host, setUp);
  await vi.waitUntil(() => observe().join() === working.join(), { timeout: 90_000, interval: 2000 });
});

afterAll(() => rmSync(project, { recursive: true }));

type Refusal = [role: string, message: string, vars: object];

test.each<Refusal>([
  ...Object.entries(vars).map(
    ([name, given]): Refusal => [name, `did not write: ${replaced[name]?.join(', ')}"`, given],
  ),
  ['containerd', 'while containers exist', { ...release('containerd'), takeOver: true }],
  ['firewalld', 'opens no ports with mode off', { extra: ['443/tcp'] }],
  ['firewalld', 'disables the active firewall', {}],
])('%s refuses and changes nothing: %s', (name, message, given) => {
  expectRefusal({ [name]: given }, message);
  expect(observe()).toEqual(working);
});

test('chrony with keepSources and several uses of sysctl leave everything working', async () => {
  const tuning = { settings: { 'net.ipv4.tcp_fin_timeout': 17 } };
  const first = { chrony: { keepSources: true }, sysctl: { modules: [], settings: { 'net.core.somaxconn': 999 } } };
  expectSuccess('server', run(first));
  expectRefusal({ sysctl: tuning }, 'removes net.core.somaxconn');
  expectSuccess('server', run({ sysctl: { ...tuning, name: 'tuning' } }));
  expect(ssh(host, 'cat /etc/sysctl.d/*konverge*; find /etc/modules-load.d -name "konverge*"')).toBe(
    'net.ipv4.tcp_fin_timeout = 17\nnet.core.somaxconn = 999',
  );
  await expect.poll(observe, { timeout: 60_000 }).toEqual(working);
});

test('with takeOver, the output names a copy of every replaced file', async () => {
  const paths = Object.values(replaced).flat();
  const checksumsOf = (files: readonly unknown[]) => ssh(host, `sha256sum ${files.join(' ')} | cut -c 1-64`);
  const before = checksumsOf(paths);
  const steps = Object.fromEntries(Object.entries(vars).map(([name, given]) => [name, { ...given, takeOver: true }]));
  const check = expectSuccess('server', run(steps, '--check'));
  expect(observe()).toEqual(working);
  expect(check.resources.flatMap(({ changes }) => changes)).toEqual(
    expect.arrayContaining([
      ...paths.map((path) => expect.objectContaining({ path: `back up ${path} (not written by konverge)` })),
      expect.objectContaining({ path: 'version', from: oldContainerd, to: versions['containerd'] }),
      expect.objectContaining({ path: 'virtual IP', from: databaseVip, to: apiVip }),
      expect.objectContaining({ path: 'listeners', from: '*:8081' }),
    ]),
  );

  const result = expectSuccess('server', run(steps));
  expect(changed(result)).toEqual(changed(check));
  expect(checksumsOf(paths.map((path) => new RegExp(`${path} is kept as ([^"]+)`).exec(result.stdout)?.[1]))).toBe(
    before,
  );
  expect(ssh(host, 'ctr containers ls -q')).toBe('report');
  await expect.poll(() => ssh(host, 'ip -o addr show eth1'), { timeout: 30_000 }).toContain(`${apiVip}/24`);
  expect(changed(expectSuccess('server', run(vars)))).toEqual([]);
});

test('haproxy refuses a port that another program has', () => {
  expectRefusal({ haproxy: { ...vars.haproxy, port: 80 } }, 'cannot listen on port 80: socat uses it');
});

test('a reload that haproxy rejects fails, and is rolled back', () => {
  // With address, the role expects a shared port, so only haproxy finds the conflict.
  const haproxy = { ...vars.haproxy, address, port: 80 };
  expect(JSON.stringify(run({ haproxy }).failures)).toContain('haproxy.service has rejected the reload');
  expect(ssh(host, 'ss -Hltn sport = :8080')).toContain('LISTEN');
  ssh(host, 'systemctl stop web');
  expect(changed(expectSuccess('server', run({ haproxy })))).toEqual([
    `${host} haproxy file /etc/haproxy/haproxy.cfg`,
    `${host} haproxy service haproxy.service`,
  ]);
  expect(ssh(host, 'ss -Hltnp sport = :80')).toContain('haproxy');
});
