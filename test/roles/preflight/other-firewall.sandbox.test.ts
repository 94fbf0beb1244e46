import { expect, test } from 'vitest';
import { parseReport } from '../../../kube/host/report.ts';
import { sh } from '../../../lib/index.ts';
import { describeOtherFirewall, printOtherFirewall } from '../../../roles/preflight/other-firewall.ts';
import { machineWithOwnNetwork } from '../../lib/resources/own-network.ts';

const chain = (table: string, body: string) =>
  `nft 'table inet ${table} { chain in { type filter hook input priority 0; ${body} }; }'`;

test.each([
  ['iptables -A INPUT -p tcp --dport 22 -j ACCEPT; iptables -A INPUT -j REJECT', '`iptables -S INPUT`'],
  ['iptables -P INPUT DROP', '`iptables -S INPUT`'],
  ['iptables -A FORWARD -j REJECT --reject-with icmp-host-prohibited', '`iptables -S FORWARD`'],
  [chain('filter', 'policy drop; tcp dport 22 accept;'), '`nft list chain inet filter in`'],
  [chain('filter', 'tcp dport { 22, 80 } accept; counter drop;'), '`nft list chain inet filter in`'],
  ['iptables -P FORWARD DROP; iptables -A INPUT -s 192.0.2.1 -j DROP', undefined],
  ['iptables -N ufw-before-input; iptables -A INPUT -j ufw-before-input; iptables -P INPUT DROP', undefined],
  [chain('filter', 'tcp dport 23 drop;'), undefined],
  [chain('firewalld', 'drop;'), undefined],
])('after %s, the note names %s, and the rules stay', async (setup, named) => {
  const host = await machineWithOwnNetwork();
  const rules = await host.sh(sh`eval ${setup}; mkdir -p /etc/systemd/system/a.target.wants
ln -s /dev/null /etc/systemd/system/a.target.wants/netfilter-persistent.service; nft list ruleset`);
  const report = await host.read({ script: printOtherFirewall, parse: (out) => parseReport(out.toString()) });
  const note = expect.stringContaining(`see ${named} (loaded at boot by netfilter-persistent.service`);
  expect(describeOtherFirewall(report)).toEqual(named === undefined ? [] : [note]);
  expect(await host.sh(sh`nft list ruleset`)).toBe(rules);
});
