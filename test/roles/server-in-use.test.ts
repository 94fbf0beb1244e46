import { parse } from 'smol-toml';
import { assert, describe, expect, test } from 'vitest';
import { clusterVars } from '../../cluster/vars.ts';
import { buildkit, chrony, firewalld, haproxy, keepalived, nerdctl, sysctl } from '../../entries/roles.ts';
import { fakeHosts, findResource, host, plannedContent, planRole, resourceTitles } from '../../entries/testing.ts';
import { currentRun } from '../../lib/core/run.ts';
import { preparePlays } from '../../lib/engine/prepare.ts';
import { type AnyResource, hostSet, play, type Step } from '../../lib/index.ts';

// test/faults/server-in-use.lab.test.ts has these roles with the real programs.

const server = host('web1', '192.0.2.11', 'controlPlane');
const hosts = [server];

/** Runs a step on a bare host, on which the probe with this name prints `output`. */
const runWith = (step: Step, name: string, output: string) =>
  fakeHosts({ hosts, answer: (_, script) => (script.includes(`# probe ${name}`) ? output : 'absent\n') }).run(
    step,
    'web1',
    { check: true },
  );

const refusalOf = (resource: AnyResource, output: string) =>
  resource.refuse?.(resource.probe.parse(Buffer.from(output)))?.message;

describe('chrony', () => {
  test('takes NTS, IPv6 and extra lines', async () => {
    const step = chrony({ servers: ['fd00::1'], nts: true, allow: ['fd00::/64'], extra: 'minsources 1' });
    expect(plannedContent(await planRole(step), '/etc/chrony/chrony.conf')).toMatch(
      /server fd00::1 iburst nts\n.*ntsdumpdir .*allow fd00::\/64\nminsources 1\n$/s,
    );
  });

  test('the vars of a new project write no configuration and no time zone', async () => {
    const vars = { ...clusterVars.shape.chrony.parse({ keepSources: true }), timezone: 'unchanged' };
    expect(resourceTitles(await planRole(chrony(vars)))).toEqual([
      'service systemd-timesyncd.service',
      'pkg chrony tzdata',
      'service chrony.service',
    ]);
    await expect(planRole(chrony({ ...vars, nts: true }))).rejects.toThrow('have no effect');
  });

  test.each([
    ['synchronized', []],
    ['running', [expect.stringContaining('ntpsec has not synchronized the clock')]],
  ])('keepSources leaves another daemon that is %s', async (state, notes) => {
    const result = await runWith(chrony({ keepSources: true }), 'time-daemon', `ntpsec ${state}\n`);
    expect([result.appliedChanges, result.notes]).toEqual([[], notes]);
  });
});

describe('sysctl', () => {
  const settings = { 'vm.swappiness': 10 };

  test('with a name it sets only its keys; without, it notes what else it does', async () => {
    const named = await planRole(sysctl({ name: 'db', settings }));
    expect([resourceTitles(named), named.notes]).toEqual([
      ['absent /etc/modules-load.d/konverge-db.conf', 'sysctls 99-zz-konverge-db.conf'],
      [],
    ]);
    expect((await planRole(sysctl({ settings }))).notes).toEqual([expect.stringContaining('br_netfilter')]);
  });

  test('without a name, it disables nm-cloud-setup only if a var asks for a node', async () => {
    const title = 'conflicts nm-cloud-setup';
    const check = findResource(await planRole(sysctl({ settings: { 'net.ipv4.ip_forward': 1 } })), title);
    expect([refusalOf(check, ''), refusalOf(check, 'enabled\n')]).toEqual([
      undefined,
      expect.stringContaining('would disable nm-cloud-setup'),
    ]);
    for (const step of [
      sysctl({ settings: { 'net.bridge.bridge-nf-call-iptables': 1 } }),
      sysctl({ modules: ['br_netfilter'] }),
      sysctl({ networkManager: 'unmanaged' }),
    ]) {
      expect(resourceTitles(await planRole(step))).not.toContain(title);
    }
  });

  test.each([
    ['node', 'vm.swappiness = 1\nnet.ipv4.ip_forward = 1', true, expect.stringContaining('of a Kubernetes node')],
    ['server', 'net.core.somaxconn = 9', false, expect.stringContaining('another use of the role')],
    ['server', 'net.core.somaxconn = 9', true, undefined],
    ['node', 'vm.swappiness = 1\nnet.core.somaxconn = 9', false, undefined],
  ])('on a %s with %j and takeOver: %s', async (kind, content, takeOver, expected) => {
    const resource = findResource(await planRole(sysctl({ settings, takeOver })), 'sysctls 99-zz-konverge.conf');
    const output = `--- findings\n${kind}\n--- end of findings\n--\n--\n--- file\n81a4 0 0 root:root\n${'0'.repeat(64)}  -\ncontent\n${content}\n`;
    expect(refusalOf(resource, output)).toEqual(expected);
    expect(resource.diff(resource.probe.parse(Buffer.from(output)), { changed: () => false })).toContainEqual({
      path: expect.stringMatching(/^remove net\.\S+ from the file$/),
      isDetail: true,
    });
  });
});

test('two uses of a role with different contents are found before the first connection', async () => {
  currentRun().settings = { accepted: [] };
  const validate = (...steps: Step[]) =>
    preparePlays(
      steps.map((step) => play('a', hostSet(hosts), [step])),
      hosts,
    );
  const tuning = { settings: { 'vm.swappiness': 10 } };
  await expect(validate(sysctl(), sysctl(tuning))).rejects.toThrow('two uses of role sysctl');
  await expect(validate(haproxy(), haproxy({ port: 9443 }))).rejects.toThrow('/etc/haproxy/haproxy.cfg');
  await expect(validate(sysctl(), sysctl(), sysctl({ ...tuning, name: 'db' }))).resolves.toHaveLength(3);
});

test('firewalld reports ports that its mode ignores, and an active firewall without a mode', async () => {
  await expect(planRole(firewalld({ extra: ['443/tcp'] }))).rejects.toThrow('it disables the firewall');
  await expect(planRole(firewalld({ podSubnet: '10.244.0.0/16' }))).rejects.toThrow('opens no ports');
  await expect(planRole(firewalld({ mode: 'unmanaged', extra: ['443/tcp'] }))).rejects.toThrow('changes nothing');
  const [check] = (await planRole(firewalld())).resources;
  assert(check);
  expect([refusalOf(check, ''), refusalOf(check, 'active\n')]).toEqual([
    undefined,
    expect.stringContaining('mode is not set'),
  ]);
});

test.each([
  ['0.0.0.0:8443', 'nginx', 'haproxy cannot listen on port 8443: nginx uses it'],
  ['0.0.0.0:8443', 'haproxy', undefined],
  ['[::1]:8443', 'nginx', undefined],
])('haproxy beside a listener on %s of %s', async (local, program, expected) => {
  const check = findResource(await planRole(haproxy(), { hosts }), 'conflicts ports of haproxy');
  expect(refusalOf(check, `LISTEN 0 511 ${local} *:* users:(("${program}",pid=7,fd=6))\n`)).toBe(expected);
});

test('vars cannot break out of their place in a file', async () => {
  const backends = [{ name: 'a\nlisten b', address: '192.0.2.12' }];
  await expect(planRole(haproxy({ backends }))).rejects.toThrow('may contain only');
  const plan = await planRole(keepalived({ vip: '192.0.2.10', livenessUrl: "http://localhost/it's" }), { hosts });
  expect(plannedContent(plan, '/etc/keepalived/check-haproxy.sh')).toContain("'http://localhost/it%27s'");
});

test('keepalived puts the VIP on a second network, and keeps VRRP on the first', async () => {
  const interfaces = [
    { name: 'eth0', mac: '02:00:00:00:00:01', addresses: ['192.0.2.11/24'] },
    { name: 'eth1', mac: '02:00:00:00:00:02', addresses: ['198.51.100.11/25'] },
  ];
  const plan = await planRole(keepalived({ vip: '198.51.100.10', interface: 'eth1' }), {
    hosts,
    facts: { interfaces },
  });
  expect(plannedContent(plan, '/etc/keepalived/keepalived.conf')).toMatch(
    /interface eth0\n.*198.51.100.10\/25 dev eth1/s,
  );
});

test('a replaced program is shown with both versions', async () => {
  const program = findResource(await planRole(nerdctl({ version: '2.3.5' })), 'archive nerdctl');
  const explain = (installed: string) =>
    program.explain?.(
      {
        host: server.name,
        run: async () => ({ code: 0, stdout: Buffer.from(installed), stderr: Buffer.alloc(0), ms: 0 }),
      },
      [],
    );
  expect(await explain('1.7.0\n')).toEqual([{ path: 'version', from: '1.7.0', to: '2.3.5', isDetail: true }]);
  expect([await explain('2.3.5\n'), await explain('')]).toEqual([[], []]);
});

describe('buildkit', () => {
  const proxy = { http: 'http://proxy.example:3128', https: 'http://proxy.example:3128', except: ['localhost'] };

  test("translates containerd's registries", async () => {
    const registries = {
      _default: { mirrors: ['http://bundle.example:5080'] },
      'docker.io': { mirrors: ['https://harbor.example/v2/hub'], overridePath: true, skipVerify: true },
      'quay.io': { mirrors: ['https://files.example/quay'] },
      'own.example:5000': { server: 'http://own.example:5000', mirrors: [] },
    };
    const plan = await planRole(buildkit({ registries, proxy }));
    const fromBundle = { mirrors: ['bundle.example:5080'] };
    expect(parse(plannedContent(plan, '/etc/buildkit/buildkitd.toml'))['registry']).toEqual({
      'bundle.example:5080': { http: true },
      'gcr.io': fromBundle,
      'ghcr.io': fromBundle,
      'registry.k8s.io': fromBundle,
      'docker.io': { mirrors: ['harbor.example/hub'] },
      'harbor.example': { insecure: true },
      'own.example:5000': { http: true },
    });
    expect(plan.notes).toEqual([expect.stringContaining('does not use https://files.example/quay')]);
    expect(plannedContent(plan, 'buildkit.service')).toContain('"HTTPS_PROXY=http://proxy.example:3128"');
  });

  test('keeps the password of a proxy out of the unit', async () => {
    const plan = await planRole(buildkit({ proxy: { ...proxy, http: 'http://ada:hunter2@proxy.example:3128' } }));
    expect(plannedContent(plan, 'buildkit.service')).not.toContain('hunter2');
    expect(plannedContent(plan, '/etc/buildkit/konverge-proxy.env')).toContain('hunter2');
  });
});
