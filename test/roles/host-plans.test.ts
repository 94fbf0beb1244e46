import { describe, expect, test } from 'vitest';
import {
  fakeHosts,
  findResource,
  type Plan,
  type PlanOptions,
  plannedContent,
  planRole,
  type RunResult,
  resourceTitles,
} from '../../entries/testing.ts';
import { requiredPorts } from '../../kube/ports.ts';
import type { Step } from '../../lib/index.ts';
import { chrony } from '../../roles/chrony/index.ts';
import { firewalld } from '../../roles/firewalld/index.ts';
import { firewalldVars } from '../../roles/firewalld/vars.ts';
import { hostname } from '../../roles/hostname/index.ts';
import { selinux } from '../../roles/selinux/index.ts';
import { swap } from '../../roles/swap/index.ts';
import { sysctl } from '../../roles/sysctl/index.ts';
import { answerBeforeChanges } from '../support/kubernetes-hosts.ts';
import { workerRoles } from '../support/node-roles.ts';
import { inventory } from '../support/two-hosts.ts';

const rhel = { family: 'rhel' } as const;
const noChanges = { changed: () => false };
const plan = (step: Step, options: PlanOptions = {}): Promise<Plan> => planRole(step, { hosts: inventory, ...options });
const plannedTitles = async (step: Step, options: PlanOptions = {}): Promise<readonly string[]> =>
  resourceTitles(await plan(step, options));

describe('chrony', () => {
  const step = chrony({ pools: ['pool.example'], servers: ['10.0.0.1'], timezone: 'Asia/Shanghai', waitForSync: 60 });
  test.each([
    ['rhel' as const, '/etc/chrony.conf', 'chronyd.service'],
    ['debian' as const, '/etc/chrony/chrony.conf', 'chrony.service'],
  ])('on %s', async (family, conf, unit) => {
    expect(await plannedTitles(step, { family })).toEqual([
      'takeover chrony',
      'service systemd-timesyncd.service',
      'pkg chrony tzdata',
      'timezone Asia/Shanghai',
      `file ${conf}`,
      `service ${unit}`,
      'gate the clock is synchronized',
    ]);
    expect(plannedContent(await plan(step, { family }), conf)).toMatchSnapshot();
  });
  test('does not set the clock in a container, and serves the networks in allow', async () => {
    const container = { facts: { container: 'podman' } };
    const serving = chrony({ servers: ['10.0.0.1'], allow: ['10.0.0.0/24'] });
    expect(await plannedTitles(serving, container)).toEqual([
      'takeover chrony',
      'service systemd-timesyncd.service',
      'pkg chrony tzdata',
      'file /etc/chrony/chrony.conf',
      'unit chrony.service.d/konverge-container.conf',
      'service chrony.service',
    ]);
    const content = plannedContent(await plan(serving, container), '/etc/chrony/chrony.conf');
    expect(content).toContain('\nlocal stratum 10 orphan\nallow 10.0.0.0/24\n');
    expect(content).not.toContain('rtcsync');
  });
  test('rejects vars without a server or pool', async () => {
    await expect(plan(chrony({}))).rejects.toThrow('has no NTP server or pool');
  });
});

describe('firewalld', () => {
  test('mode off stops firewalld and ufw', async () => {
    expect(await plannedTitles(firewalld({ mode: 'off' }), rhel)).toEqual([
      'service firewalld.service',
      'service ufw.service',
      'command ufw has no rules loaded',
    ]);
  });
  const networks = { nodeNetwork: '10.0.0.0/24', podSubnet: '10.244.0.0/16' };
  const ports = [
    ...requiredPorts({ ...workerRoles, controlPlane: true }),
    { what: '8472/udp', askedBy: 'hosts' as const },
  ];
  const rules = { mode: 'rules' as const, ...networks, ports, extra: ['9100/tcp'] };
  test('mode rules writes the services and policies', async () => {
    expect(await plannedTitles(firewalld(rules), rhel)).toEqual([
      'conflicts ufw',
      'pkg firewalld',
      'file /etc/firewalld/services/konverge.xml',
      'file /etc/firewalld/services/konverge-hosts.xml',
      'file /etc/firewalld/policies/konverge-host.xml',
      'file /etc/firewalld/policies/konverge-pods.xml',
      'service firewalld.service',
      'command firewalld default zone',
    ]);
  });
  test.each([
    ['debian', 'debian', 12, false],
    ['debian', 'debian', 13, true],
    ['debian', 'ubuntu', 22, false],
    ['debian', 'ubuntu', 24, true],
    ['rhel', 'rocky', 9, false],
    ['rhel', 'rocky', 10, true],
  ] as const)('the pod subnets form a zone only with firewalld 2: %s %s %i', async (family, id, major, hasZone) => {
    const os = { family, id, major, version: String(major), codename: undefined };
    const titles = await plannedTitles(firewalld(rules), { family, facts: { os } });
    expect(titles.includes('file /etc/firewalld/zones/konverge-subnets.xml')).toBe(hasZone);
  });
  test.each(['nodeNetwork', 'podSubnet'])('mode rules requires %s', async (name) => {
    const step = firewalld({ ...rules, [name]: undefined });
    await expect(plan(step)).rejects.toThrow('mode rules needs nodeNetwork and podSubnet');
  });
  test('opens public ports to all sources, cluster ports to hosts, and no local-only ports', async () => {
    const planned = await plan(firewalld(rules));
    expect(plannedContent(planned, '/etc/firewalld/services/konverge.xml')).toContain(`changes are lost.</description>
  <port port="10256" protocol="tcp"/> <!-- kube-proxy -->
  <port port="30000-32767" protocol="tcp"/> <!-- NodePorts -->
  <port port="30000-32767" protocol="udp"/> <!-- NodePorts -->
  <port port="6443" protocol="tcp"/> <!-- kube-apiserver -->
  <port port="8443" protocol="tcp"/> <!-- haproxy -->
  <port port="9100" protocol="tcp"/> <!-- asked for -->
</service>
`);
    expect(
      plannedContent(planned, '/etc/firewalld/services/konverge-hosts.xml'),
    ).toContain(`changes are lost.</description>
  <port port="10250" protocol="tcp"/> <!-- kubelet -->
  <port port="10257" protocol="tcp"/> <!-- kube-controller-manager -->
  <port port="10259" protocol="tcp"/> <!-- kube-scheduler -->
  <protocol value="112"/> <!-- keepalived -->
  <port port="8472" protocol="udp"/> <!-- the network plugin -->
</service>
`);
  });
  test('accepts traffic from any source to the Service networks', async () => {
    const planned = await plan(firewalld({ ...rules, serviceNetworks: ['10.0.0.200/29'] }));
    expect(plannedContent(planned, '/etc/firewalld/policies/konverge-host.xml')).toContain(
      '<rule family="ipv4"><destination address="10.0.0.200/29"/><accept/></rule>',
    );
  });
  test('mode rules notes that no cluster port is opened if there are no ports', async () => {
    expect((await plan(firewalld({ mode: 'rules', ...networks }))).notes).toEqual([
      expect.stringContaining('no cluster port is opened'),
    ]);
    expect((await plan(firewalld(rules))).notes).toEqual([]);
  });

  test('rejects an invalid port', () => {
    expect(firewalldVars.safeParse({ extra: ['ssh'] }).success).toBe(false);
  });
});

describe('selinux', () => {
  test.each([
    ['enforcing', ['line /etc/selinux/config: SELINUX=permissive', 'command setenforce 0']],
    ['permissive', ['line /etc/selinux/config: SELINUX=permissive', 'command setenforce 0']],
    ['disabled', []],
    ['absent', []],
  ] as const)('plans permissive mode as needed if SELinux is %s', async (current, expected) => {
    expect(await plannedTitles(selinux({}), { ...rhel, facts: { selinux: current } })).toEqual(expected);
  });
  test('mode enforcing changes nothing, and notes a host that is not enforcing', async () => {
    const step = selinux({ mode: 'enforcing' });
    expect(await plan(step, rhel)).toEqual({ resources: [], notes: [] });
    const off = await plan(step, { ...rhel, facts: { selinux: 'disabled' } });
    expect(off.notes).toEqual(['SELinux is disabled on this host, but mode is enforcing']);
  });
});

test('swap disables swap', async () => {
  expect(await plannedTitles(swap({}))).toEqual(['swapOff swap']);
});

describe('hostname', () => {
  test('sets the hostname and the block in /etc/hosts', async () => {
    const step = hostname({ endpoint: { name: 'api.example', vip: '10.0.0.240' } });
    expect(await plannedTitles(step)).toEqual([
      'conflicts /etc/hosts: api.example',
      'hostname mn01',
      'edit /etc/hosts: mn01 does not resolve to loopback',
      'block /etc/hosts: cluster',
      'command cloud-init preserves the hostname and /etc/hosts',
      'command cloud-init does not run update_etc_hosts',
    ]);
    expect(plannedContent(await plan(step), '/etc/hosts: cluster')).toBe(`# BEGIN cluster (konverge)
10.0.0.11 mn01
10.0.0.21 wn01
10.0.0.240 api.example
# END cluster (konverge)
`);
  });
  test.each([
    ['10.9.9.9 wn01\n', true],
    ['10.9.9.9\twn01.lan WN01 # old\n', true],
    ['127.0.1.1 wn01\n', true],
    ['fd00::1 mn01\n', true],
    ['10.0.0.21 wn01.lan wn01\n', false],
    ['127.0.1.1 mn01\n', false],
    ['# 10.9.9.9 wn01\n', false],
    ['10.9.9.9 wn011 xwn01 wn01.lan\n', false],
  ])('places the block above a line only if it conflicts: %j', async (text, isBelow) => {
    const block = findResource(await plan(hostname({})), 'block /etc/hosts: cluster');
    const state = block.probe.parse(Buffer.from(`81a4 0 0 root:root\n${text}`));
    const after = block.diff(state, noChanges)[0]?.text?.after ?? '';
    expect(after).toContain('10.0.0.21 wn01');
    expect(after.endsWith(text)).toBe(isBelow);
    expect(after.startsWith(text)).toBe(!isBelow);
  });
  test.each([
    'localhost',
    'localhost4',
    'localhost.localdomain',
    'ip6-localhost',
    'ip6-loopback',
    'x.localhost',
    'localdomain',
  ])('rejects the loopback name %s for the endpoint', async (name) => {
    const step = hostname({ endpoint: { name, vip: '10.0.0.240' } });
    await expect(plan(step)).rejects.toMatchObject({ code: 'BadInput' });
  });
  test.each(['localhost-1', 'mylocalhost', 'ip6', 'local.host'])('accepts the endpoint name %s', async (name) => {
    expect(await plannedTitles(hostname({ endpoint: { name, vip: '10.0.0.240' } }))).not.toHaveLength(0);
  });
  test('omits the endpoint if none is set', async () => {
    expect(plannedContent(await plan(hostname({})), '/etc/hosts: cluster')).not.toContain('10.0.0.240');
  });
});

describe('sysctl', () => {
  const step = sysctl({ modules: ['overlay'], settings: { 'vm.swappiness': 0, 'net/ipv4/ip_forward': 1 } });
  const first = ['mn01: kernelModule overlay', 'mn01: sysctls 99-zz-konverge.conf'];
  /**
   * Runs the role on a new host where vm.swappiness is read-only. `probeOutput` is the output of the environment probe.
   */
  const runSysctl = (probeOutput: Readonly<Record<string, string>>, role = step): Promise<RunResult> => {
    const absentFile = '--- file\nabsent\n';
    const answer = (name: string, script: string): string | undefined => {
      if (script.includes('systemctl show')) return 'LoadState=loaded\nActiveState=active\nUnitFileState=enabled\n';
      if (script.includes('/proc/sys || exit'))
        return `-r--r--r-- vm/swappiness\n-rw-r--r-- net/ipv4/ip_forward\n--\nvm/swappiness:60\nnet/ipv4/ip_forward:1\n--\n${absentFile}`;
      if (script.includes('/modules-load.d/')) return absentFile;
      return answerBeforeChanges({ 'sysctl-environment': probeOutput, 'cloud-setup': '' })(name, script);
    };
    return fakeHosts({ hosts: inventory, answer }).run(role, 'mn01');
  };

  test('notes a sysctl that cannot be set, and skips NetworkManager if it is absent', async () => {
    const result = await runSysctl({});
    expect(result.said()).toEqual(first);
    expect(result.notes).toEqual([expect.stringMatching(/^vm\.swappiness is 60 instead of 0, and cannot be set/)]);
  });
  test('makes NetworkManager ignore pod interfaces, unless networkManager is leave', async () => {
    expect((await runSysctl({ networkManager: 'yes' })).said()).toEqual([
      ...first,
      'mn01: file /etc/NetworkManager/conf.d/90-konverge.conf',
      'mn01: service nm-cloud-setup.timer',
      'mn01: service nm-cloud-setup.service',
      'mn01: service NetworkManager',
    ]);
    const [, , file] = (await runSysctl({ networkManager: 'yes' })).appliedChanges;
    expect(file?.changes[0]?.text?.after).toContain('unmanaged-devices+=interface-name:cali*;');
    const leaveAlone = sysctl({ settings: {}, networkManager: 'leave' });
    expect((await runSysctl({ networkManager: 'yes' }, leaveAlone)).said()).toEqual([
      'mn01: kernelModule overlay br_netfilter nf_conntrack',
      'mn01: sysctls 99-zz-konverge.conf',
    ]);
  });
  test.each([
    [{ networkd: 'yes' }, true, ['mn01: file /etc/systemd/networkd.conf.d/90-konverge.conf']],
    [{ networkd: 'yes' }, false, []],
    [{}, true, []],
  ])('on a host with %j and keepForeignRoutes: %s, also changes %j', async (answer, keepForeignRoutes, expected) => {
    const result = await runSysctl(answer, sysctl({ keepForeignRoutes }));
    expect(result.said().slice(2)).toEqual(expected);
  });
  test('rejects a value that the kernel would truncate', async () => {
    await expect(plannedTitles(sysctl({ settings: { 'vm.swappiness': '1 x' } }))).rejects.toMatchObject({
      code: 'BadInput',
    });
  });
});
