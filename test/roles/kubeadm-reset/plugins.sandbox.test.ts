import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { podNetworkAbsent } from '../../../kube/network/leftovers.ts';
import { kubeProxyRulesAbsent } from '../../../kube/network/packet-rules.ts';
import { noteUnremovable, pluginDevicesAbsent } from '../../../kube/network/plugin-leftovers.ts';
import { type AnyResource, sh, tasks } from '../../../lib/index.ts';
import { runOn, type Shell, shells } from '../../support/resource-harness.ts';
import { shellCommand } from '../../support/shells.ts';
import { stubCommands } from '../../support/stub-commands.ts';

// Each case runs in a private network and mount namespace. Bridges stand in for the plugins' devices.

const setUp = sh`mount -t sysfs sysfs /sys && mount -t tmpfs tmpfs /sys/fs && mount -t tmpfs tmpfs /run || exit 1
mkdir -p /sys/fs/bpf/cilium/devices /sys/fs/bpf/tc/globals /run/cilium/cgroupv2 /run/calico/cgroup
touch /sys/fs/bpf/tc/globals/cilium_lb4 /sys/fs/bpf/tc/globals/cali_v4_ct /sys/fs/bpf/tc/globals/mine
mount -t tmpfs tmpfs /run/cilium/cgroupv2; mount -t tmpfs tmpfs /run/calico/cgroup
for name in cilium_host flannel.1 kube-bridge kube-ipvs0 tun-0123456789a tun-office; do ip link add "$name" type bridge; done
ip route add blackhole 198.51.100.0/24
ip rule add fwmark 0x200/0xf00 table 2004
ip rule add from 10.244.1.0/24 table 77
ip rule add from 192.0.2.0/24 table 100
nft add table ip kube-proxy; nft add table ip flannel-ipv4; nft add table ip mine
for chain in KUBE-SERVICES KUBE-SVC-A KUBE-FIREWALL KUBE-ROUTER-FORWARD FLANNEL-FWD CILIUM_FORWARD MINE; do
  iptables -N "$chain" && iptables -A FORWARD -j "$chain"
done
iptables -A FORWARD -i kube-bridge -j ACCEPT`;

const listAll = sh`iptables -S; nft list tables; ip -o link; ip rule; find /sys/fs/bpf; grep -e /run/cilium -e /run/calico /proc/self/mounts`;

/** Applies the resources, and returns what their probes and the kernel report afterwards. */
async function remove(shell: Shell, ...resources: readonly AnyResource[]) {
  const hosts = fakeHosts({ hosts: [host('wn01', '10.0.0.1')], answer: () => 'interface any\n' });
  const { appliedChanges } = await hosts.run(
    tasks('reset', ({ ensure }) => ensure(...resources)),
    'wn01',
  );
  const scripts = appliedChanges.flatMap(({ ran }) => ran.map(({ text }) => text));
  const probes = resources.map(({ probe }) => probe.script.text);
  const steps = [setUp.text, ...scripts, 'echo @@', ...probes, 'echo @@'].map((text) => `( ${text}\n) || exit`);
  const wrap = ['unshare', '--net', '--mount', ...shellCommand(shell), '-c', [...steps, listAll.text, ':'].join('\n')];
  const { stdout, stderr, code } = await runOn('dash', sh`:`, { wrap });
  const [, probed, remaining = ''] = stdout.toString().split('@@\n');
  expect([code, stderr.toString(), probed]).toEqual([0, '', '']);
  return remaining;
}

const unrelated = ['-j MINE', 'table ip mine', 'tun-office', 'lookup 100', 'globals/mine'];

test.each(shells)('%s: a reset removes what the network plugins leave, and nothing else', async (shell) => {
  const remaining = await remove(shell, pluginDevicesAbsent(), podNetworkAbsent('10.244.0.0/16'));
  expect(remaining).not.toMatch(/cali|cilium|flannel|kube|tun-0|lookup (2004|77)/i);
  expect(unrelated.filter((text) => !remaining.includes(text))).toEqual([]);
});

test("removing kube-proxy's rules keeps those of the kubelet and the network plugin", async () => {
  const remaining = await remove('dash', kubeProxyRulesAbsent());
  expect(remaining).not.toMatch(/KUBE-S|kube-proxy|kube-ipvs0/);
  const kept = [...unrelated, '-j KUBE-FIREWALL', '-j KUBE-ROUTER-FORWARD', '-j CILIUM_FORWARD', '-i kube-bridge'];
  expect(kept.filter((text) => !remaining.includes(text))).toEqual([]);
});

test.each([
  ['/run/flannel', ['ipset', 'nft'], []],
  ['/run/other', [], []],
  ['/run/cilium', ['nft'], ['until wn01 reboots, the network plugin leaves its IP sets']],
  ['/var/lib/calico', ['ipset'], [expect.stringMatching(/leaves its nftables tables/)]],
])('after a plugin with %s, a host with %j is told what stays', async (directory, programs, expected) => {
  const path = await stubCommands(Object.fromEntries(programs.map((name) => [name, ':'])));
  const prepare = sh`for path in /run /var/lib /sys; do mount -t tmpfs tmpfs "$path" || exit; done
mkdir ${directory}; PATH=${path}`;
  const answer = (_: string, script: string) =>
    execFileSync('unshare', ['--mount', 'dash', '-c', `${prepare.text}\n${script}`], { encoding: 'utf8' });
  const hosts = fakeHosts({ hosts: [host('wn01', '10.0.0.1')], answer });
  await hosts.run(
    tasks('reset', (context) => noteUnremovable(context, context.note)),
    'wn01',
  );
  expect(hosts.notes).toEqual(expected);
});
