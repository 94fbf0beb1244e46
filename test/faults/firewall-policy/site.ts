import {
  firewallEnabled,
  firewallRule,
  line,
  loginCheck,
  main,
  play,
  playbook,
  service,
  sh,
  tasks,
  waitFor,
  withRollback,
} from 'konverge';

const dropLogin = line('/etc/ufw/before.rules', {
  line: '-A ufw-before-input -p tcp --dport 22 -m conntrack --ctstate NEW -j DROP',
  after: /^# allow all on loopback/,
});
const failing = waitFor('a check', { until: sh`false`, seconds: 0, fix: 'none' });

const changes = {
  undeclared: [firewallRule('22/tcp'), firewallEnabled()],
  allow: [firewallRule('22/tcp'), firewallEnabled({ forwarded: 'allow' })],
  failing: [firewallRule('22/tcp'), withRollback(firewallEnabled({ forwarded: 'deny' }), failing)],
  lockout: withRollback(dropLogin, service('ufw', { restartOn: [dropLogin] }), loginCheck({ seconds: 10 })),
};
const [, resources] = Object.entries(changes).find(([name]) => name === process.env['FIREWALL_CHANGE']) ?? [];

await main(
  import.meta,
  playbook('site', ({ all }) => [
    play('Firewall', all, [
      tasks('firewall', async ({ ensure }) => {
        await ensure(resources);
      }),
    ]),
  ]),
);
