import { expect, test } from 'vitest';
import { describeOverrides } from '../../../lib/internal.ts';
import { sysctlEnvironmentProbe } from '../../../roles/sysctl/overrides.ts';
import { findConflictingSysctls, modulesToLoad } from '../../../roles/sysctl/vars.ts';
import { runOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

const bridged = { 'net.bridge.bridge-nf-call-iptables': 1 };
test.each<[string[], Record<string, number>, string[]]>([
  [['overlay'], { 'net.netfilter.nf_conntrack_max': 1 }, ['overlay', 'nf_conntrack']],
  [[], { 'net/nf_conntrack_max': 1 }, ['nf_conntrack']],
  [[], bridged, ['br_netfilter']],
  [['br-netfilter'], bridged, ['br-netfilter']],
  [[], { 'net.ipv4.vs.conntrack': 1 }, ['ip_vs']],
  [[], { 'vm.swappiness': 1 }, []],
])('modules %j with sysctls %j load %j', (modules, settings, loaded) => {
  expect(modulesToLoad({ modules, settings })).toEqual(loaded);
});

const noIpv6 = { 'net.ipv6.conf.all.disable_ipv6': 1 };
test.each<[string, Record<string, number>, number]>([
  ['IPv6 off and filtered', { ...noIpv6, 'net/bridge/bridge-nf-call-ip6tables': 1 }, 1],
  ['IPv6 off', noIpv6, 0],
  ['IPv6 on', { 'net.ipv6.conf.all.disable_ipv6': 0, 'net.bridge.bridge-nf-call-ip6tables': 1 }, 0],
])('findConflictingSysctls with %s', (_name, settings, count) => {
  expect(findConflictingSysctls({ settings }).filter(({ message }) => message.includes('conflicts with'))).toHaveLength(
    count,
  );
});

test("notes only the files that change a sysctl's value at boot", async () => {
  const box = await sandbox({ layers: ['/usr/lib'] });
  const name = '99-zz-konverge.conf';
  const settings = { 'net.core.somaxconn': 1024, 'net.ipv4.ip_local_reserved_ports': '30000-32767,8443' };
  const files: readonly (readonly [string, string])[] = [
    ['/etc/sysctl.d/98-early.conf', 'net.core.somaxconn = 1'],
    ['/etc/sysctl.d/zz-same.conf', 'net.core.somaxconn=0x400\nnet/ipv4/ip_local_reserved_ports = 8443,30000-32767'],
    ['/usr/lib/sysctl.d/zz-off.conf', 'net.core.somaxconn = 2'],
    ['/etc/sysctl.d/zz-off.conf', ''],
    ['/etc/sysctl.d/zz-other.conf', 'net.core.other = 3\nnet.ipv4.conf.*.x = 3\n..= 1\nodd'],
  ];
  for (const [path, text] of files) await box.put(path, `${text}\n`);
  const probe = sysctlEnvironmentProbe(name);
  const notes = async () =>
    describeOverrides(settings, probe.parse((await runOn('dash', probe.script, box.environment)).stdout));
  expect(await notes()).toEqual([]);
  await box.put('/usr/lib/sysctl.d/zz-wins.conf', '-net/core/somaxconn = 128\n');
  await box.put('/etc/sysctl.d/zy-loses.conf', 'net.core.somaxconn = 64\n');
  expect(await notes()).toEqual([
    '/usr/lib/sysctl.d/zz-wins.conf overrides net.core.somaxconn with 128 at boot (expected 1024): remove that line',
  ]);
});
