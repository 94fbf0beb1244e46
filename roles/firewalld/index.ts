import { trustedZones } from '../../lib/compat/firewalld-zones.ts';
import { isLegacyFirewall, withFirewalldPorts } from '../../lib/compat/ports.ts';
import { defineRole, pkg, service } from '../../lib/index.ts';
import { problemIf } from '../preflight/diagnostics.ts';
import { hostsService, policies, publicService, publicServiceEnabled, serviceFile } from './rules.ts';
import { type FirewallVars, firewalldVars } from './vars.ts';

const hasNetworks = (vars: FirewallVars): boolean =>
  vars.podSubnet !== undefined && (vars.nodeNetwork !== undefined || isLegacyFirewall(vars));

/** Disables the firewall, or configures firewalld to allow the cluster's traffic. */
export const firewalld = defineRole({
  name: 'firewalld',
  vars: firewalldVars.overwrite(withFirewalldPorts),
  refuse: (vars) =>
    problemIf(vars.mode === 'rules' && !hasNetworks(vars), {
      message:
        'firewalld: mode rules needs nodeNetwork and podSubnet, or it would block traffic between hosts and pods',
      fix: 'set nodeNetwork and podSubnet',
    }),
  async run({ ensure, note }, { mode, nodeNetwork, podSubnet, serviceSubnet, ports, extra }) {
    if (mode === 'off' || podSubnet === undefined) {
      // ufw on Ubuntu blocks the same traffic. A host that has neither service needs no change.
      const off = { enabled: false, running: false };
      await ensure(service('firewalld.service', off), service('ufw.service', off));
      return;
    }
    const allPorts = [...ports, ...extra.map((what) => ({ what, owner: 'asked for', askedBy: 'anyone' as const }))];
    if (allPorts.length === 0) note('no cluster port is opened: mode is rules, but ports is empty');
    if (nodeNetwork === undefined) {
      // Deprecated form: every port is open to anyone, and the cluster's subnets are trusted.
      const publicPorts = serviceFile(
        publicService,
        allPorts.filter(({ askedBy }) => askedBy !== 'itself'),
      );
      const running = service('firewalld.service', { enabled: true, running: true, reloadOn: [publicPorts] });
      await ensure(pkg('firewalld'), publicPorts, running, trustedZones([podSubnet, serviceSubnet ?? []].flat()));
      return;
    }
    const portsFor = (source: 'anyone' | 'hosts') => allPorts.filter(({ askedBy }) => askedBy === source);
    const files = [
      serviceFile(publicService, portsFor('anyone')),
      serviceFile(hostsService, portsFor('hosts')),
      ...policies({ nodeNetwork, podSubnet }),
    ];
    await ensure(
      pkg('firewalld'),
      ...files,
      service('firewalld.service', { enabled: true, running: true, reloadOn: files }),
      publicServiceEnabled(),
    );
  },
});

export {
  firewalldSettings,
  firewalldVars,
  /** @deprecated Internal. */ firewallMode,
} from './vars.ts';
