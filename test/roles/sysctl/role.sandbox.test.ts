import { readFile, writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import {
  describeOverrides,
  findLaterSettings,
  printSysctlFiles,
} from '../../../lib/resources/system/sysctl-overrides.ts';
import { sysctl } from '../../../roles/sysctl/index.ts';
import { findConflictingSysctls, modulesToLoad } from '../../../roles/sysctl/vars.ts';
import { runOn } from '../../support/resource-harness.ts';
import { applyRole, runRole } from '../../support/role-machine.ts';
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
  const faults = async () => {
    const rows = (await runOn('dash', printSysctlFiles, box.environment)).stdout.toString().split('\n');
    return describeOverrides(settings, findLaterSettings(rows, name));
  };
  expect(await faults()).toEqual([]);
  await box.put('/usr/lib/sysctl.d/zz-wins.conf', '-net/core/somaxconn = 128\n');
  await box.put('/etc/sysctl.d/zy-loses.conf', 'net.core.somaxconn = 64\n');
  expect(await faults()).toEqual([
    expect.objectContaining({
      message: '/usr/lib/sysctl.d/zz-wins.conf overrides net.core.somaxconn with 128 at boot (expected 1024)',
    }),
  ]);
});

test('NetworkManager reloads only its configuration, also after a failed attempt (systemctl and nmcli are stubs)', async () => {
  const box = await sandbox();
  await box.stub('journalctl', ':');
  await box.stub(
    'systemctl',
    `echo "$*" >>"$MEMORY/log"
case $* in *'--value -p InvocationID'*) echo 1; exit ;; 'show --timestamp'*) ;; *) exit 0 ;; esac
for unit; do case $unit in
  NetworkManager) cat "$MEMORY/unit"; echo ;;
  nm-cloud-setup.*) printf 'LoadState=not-found\\nActiveState=inactive\\n\\n' ;;
esac; done`,
  );
  const unit =
    'LoadState=loaded\nActiveState=active\nInvocationID=1\nExecMainStartTimestamp=Mon 2020-01-06 00:00:00 UTC\n';
  await writeFile(`${box.memory}/unit`, unit);
  await box.put('/etc/NetworkManager/conf.d/other.conf', '');
  const step = sysctl({ name: 'pods', networkManager: 'unmanaged' });

  await box.stub('nmcli', 'exit 8');
  await expect(applyRole(box, step)).rejects.toThrow('NetworkManager failed to reload');

  await box.stub('nmcli', 'echo "nmcli $*" >>"$MEMORY/log"');
  expect(await applyRole(box, step)).toEqual(['service NetworkManager']);
  expect(await applyRole(box, step)).toEqual([]);
  const calls = (await readFile(`${box.memory}/log`, 'utf8')).split('\n').filter((line) => /^(?!show )./.test(line));
  expect(calls).toEqual(['nmcli general reload conf']);
});

test('every run notes the keys that it cannot set, unless they have the value', async () => {
  const box = await sandbox({ folders: ['/proc/sys'], readOnly: '/proc/sys' });
  await box.put('/proc/sys/net/core/somaxconn', '128\n');
  await box.put('/proc/sys/vm/swappiness', '60\n');
  const step = sysctl({ name: 'tuning', settings: { 'net.core.somaxconn': 1024, 'vm.swappiness': 60 } });
  const notes = [expect.stringMatching(/^net.core.somaxconn is 128 instead of 1024.*the container's settings/)];

  expect((await runRole(box, step)).notes).toEqual(notes);
  expect(await runRole(box, step)).toEqual({ changed: [], notes });
});
