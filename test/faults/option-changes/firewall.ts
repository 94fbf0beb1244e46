import * as k from '../../../lib/index.ts';
import { client, firewalldMachine, ufwMachine } from '../../lib/resources/firewall/hosts.ts';
import { documented, isIdentity, type Walks, withoutEffect } from './walk.ts';

const { sh } = k;

const ufwHost = {
  host: ufwMachine,
  observe: sh`ufw status verbose; iptables -S ufw-user-input | cat -n`,
};

const firewalldHost = {
  host: firewalldMachine,
  ignore: /\.old$/,
  observe: sh`firewall-cmd --list-all --zone public; firewall-cmd --list-all --zone work | sed 's/^/zone work: /'`,
};

export const firewallWalks: Walks = {
  firewallEnabled: {
    ...ufwHost,
    base: { firewall: 'ufw' },
    declare: (options) => k.firewallEnabled(options),
    options: {
      firewall: withoutEffect(undefined),
      forwarded: { with: { forwarded: 'deny' }, to: 'allow' },
      incoming: [{ to: 'reject' }, { to: 'allow' }],
      zone: withoutEffect('work'),
    },
  },
  'firewallEnabled with firewalld': {
    ...firewalldHost,
    base: { firewall: 'firewalld' },
    declare: (options) => k.firewallEnabled(options),
    options: {
      incoming: { to: 'allow', forward: documented(/protocol|: \w{64}$/, 'a zone that admits ICMP goes on doing so') },
    },
  },
  firewallRule: {
    ...ufwHost,
    base: { firewall: 'ufw' },
    declare: (options) => k.firewallRule('8000/tcp', options),
    options: {
      action: [{ to: 'deny' }, { with: { action: 'deny' }, to: 'reject' }],
      limit: { with: { limit: false }, to: true },
      firewall: withoutEffect(undefined),
      from: { to: client, forward: { fault: /firewall-wider-rule/ }, back: { note: /undeclared.*8000/ } },
      zone: withoutEffect('work'),
    },
  },
  'firewallRule with firewalld': {
    ...firewalldHost,
    base: { firewall: 'firewalld' },
    declare: (options) => k.firewallRule('8000/tcp', options),
    options: {
      action: { to: 'deny', forward: { note: /overrides the port/ } },
      limit: 'firewalld refuses it',
      zone: { to: 'work', both: { note: /undeclared.*8000/ } },
    },
  },
  firewallRuleAbsent: {
    declare: (options) => k.firewallRuleAbsent('8000/tcp', options),
    options: { firewall: 'it selects the program that has the rule', from: isIdentity, zone: isIdentity },
  },
};
