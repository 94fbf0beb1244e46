import { firewallEnabled, firewallRule, firewallRuleAbsent, type Script, sh } from '../../../lib/index.ts';
import { client, firewalldMachine, routeForGuest, ufwMachine } from '../../lib/resources/firewall/hosts.ts';
import type { FaultCases } from './case.ts';
import { runOn } from './run-on.ts';

async function withUfw(prepare: Script = sh``, isActive = true) {
  const machine = await ufwMachine({ isActive });
  await machine.sh(sh`mount --bind /dev/null /usr/bin/firewall-cmd; ${prepare}`);
  return runOn(machine);
}

export const cases: FaultCases = {
  async 'firewall-inactive'() {
    const run = await withUfw(sh``, false);
    await run(() => [firewallRule('80/tcp', { action: 'deny' })]);
  },
  async 'firewall-exception'() {
    const run = await withUfw(sh`ufw allow 70:90/tcp`);
    await run(() => [firewallRuleAbsent('80/tcp')]);
  },
  async 'firewall-wider-rule'() {
    const run = await withUfw();
    await run(() => [firewallRule('80/tcp')]);
    await run(() => [firewallRule('80/tcp', { from: client })]);
  },
  async 'firewall-forwarding'() {
    const run = await withUfw(routeForGuest, false);
    await run(() => firewallEnabled());
  },
  async 'firewall-limit-removed'() {
    const machine = await firewalldMachine();
    await machine.sh(sh`firewall-cmd --add-rich-rule='rule service name=ssh accept limit value=3/m'`);
    await runOn(machine)(() => [firewallRule('20-30/tcp')]);
  },
};
