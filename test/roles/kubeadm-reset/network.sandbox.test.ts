import { expect, test } from 'vitest';
import { podNetworkAbsent } from '../../../kube/network/leftovers.ts';
import { noPriorChanges, runOn, shells } from '../../support/resource-harness.ts';
import { shellCommand } from '../../support/shells.ts';

const rules = `*filter
:KUBE-FORWARD - [0:0]
:KUBE-FIREWALL - [0:0]
:MINE - [0:0]
:cali-FORWARD - [0:0]
-A INPUT -j KUBE-FIREWALL
-A INPUT -s 192.0.2.4/32 -j DROP
-A FORWARD -m comment --comment "cali:wUHhoiAYhphO9Mso" -j cali-FORWARD
-A FORWARD -m comment --comment "kubernetes forwarding rules" -j KUBE-FORWARD
-A FORWARD -m comment --comment "cali:S93hcgKJrXEqnTfs" -m mark --mark 0x10000/0x10000 -j ACCEPT
-A FORWARD -j MINE
-A KUBE-FORWARD -j KUBE-FIREWALL
-A MINE -s 192.0.2.9/32 -j ACCEPT
COMMIT
*nat
:CNI-0123abcdef - [0:0]
:CNI-fedcba9876 - [0:0]
-A POSTROUTING -s 10.244.1.5/32 -m comment --comment "name: \\"k8s-pod-network\\" id: \\"a\\"" -j CNI-0123abcdef
-A POSTROUTING -s 10.88.1.5/32 -m comment --comment "name: \\"podman\\" id: \\"b\\"" -j CNI-fedcba9876
-A CNI-0123abcdef -d 10.244.1.0/24 -m comment --comment "name: \\"k8s-pod-network\\" id: \\"a\\"" -j ACCEPT
-A CNI-fedcba9876 -d 10.88.1.0/24 -m comment --comment "name: \\"podman\\" id: \\"b\\"" -j ACCEPT
COMMIT
`;
const devices = `
iptables-restore --noflush
nft -f - <<'END'
add table inet firewalld
add chain inet firewalld filter_INPUT { type filter hook input priority 10; }
add rule inet firewalld filter_INPUT ip saddr 192.0.2.7 drop
add table ip mine
add chain ip mine kube-proxy
add table ip kube-proxy
add table ip6 calico
END
for d in 'cni0 10.244.1.1/24' 'mine 198.51.100.1/24'; do
  ip link add "\${d% *}" type bridge; ip addr add "\${d#* }" dev "\${d% *}"; ip link set "\${d% *}" up
done
ip route add 10.244.7.0/24 via 198.51.100.5 proto bird
ip route add blackhole fd00:244:0:1::/122; ip route add fd00:244:0:7::/122 dev mine; ip route add fd00:50::/64 dev mine
ip route add 10.50.0.0/16 via 198.51.100.5
`;

test.each(shells)(
  'podNetworkAbsent removes the pod network and keeps other rules, routes and interfaces (%s)',
  async (shell) => {
    const resource = podNetworkAbsent('10.244.0.0/16,fd00:244::/56');
    const texts: string[] = [];
    const writer = {
      host: 'wn01',
      run: (script: { readonly text: string }) => {
        texts.push(script.text);
        return Promise.resolve({ code: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), ms: 1 });
      },
      upload: () => Promise.resolve(),
    };
    await resource.apply(writer, [], noPriorChanges);
    // All steps run in one script, because the private network namespace ends with it.
    const scripts = [devices, resource.probe.script.text, ...texts, 'echo @@', resource.probe.script.text, 'echo @@'];
    const listRemaining =
      'iptables-save | grep -v "^[#:]"; iptables-save | grep -o "^:[A-Z]*-\\?[A-Za-z0-9]* -"; ip route; ip -6 route; ip -o link; nft list table inet firewalld; nft list tables';
    const steps = [...scripts, listRemaining].map((text) => `( ${text}\n)`).join('\n');
    const wrap = ['unshare', '-n', ...shellCommand(shell), '-c', steps];
    const { stdout, stderr, code } = await runOn(shell, { ...resource.probe.script, text: ':' }, { wrap }, rules);
    const [before = '', after, remaining = ''] = stdout.toString().split('@@\n');
    expect([code, stderr.toString(), after]).toEqual([0, '', '']);
    expect(resource.diff(resource.probe.parse(Buffer.from(before)), { changed: () => false })).toEqual([
      { path: 'iptables', from: '9 chains and rules' },
      { path: 'table', from: 'ip kube-proxy' },
      { path: 'table', from: 'ip6 calico' },
      { path: 'interface', from: 'cni0' },
      { path: 'route', from: '10.244.1.0/24' },
      { path: 'route', from: '10.244.7.0/24' },
      { path: 'route', from: 'blackhole fd00:244:0:1::/122' },
      { path: 'route', from: 'fd00:244:0:7::/122' },
    ]);
    expect(remaining).not.toMatch(/table \S+ kube-proxy|KUBE|cali|k8s-pod|cni0|10\.244/);
    for (const unrelated of [
      '192.0.2.4',
      'fd00:50::/64',
      '-A FORWARD -j MINE',
      'podman',
      'CNI-fedcba9876',
      '10.50.0.0/16',
      '192.0.2.7',
      'table ip mine',
    ]) {
      expect(remaining).toContain(unrelated);
    }
  },
);
