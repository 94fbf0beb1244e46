import { trustedZones } from '../../lib/compat/firewalld-zones.ts';
import { isLegacyFirewall, withFirewalldPorts } from '../../lib/compat/ports.ts';
import { defineRole, pkg, service } from '../../lib/index.ts';
import { anyonesService, openToAnyone } from './open-to-anyone.ts';
import { opened } from './opened.ts';
import { hostsService, policies } from './rules.ts';
import { firewalldVars } from './vars.ts';

/** Afterwards no firewall runs, or firewalld runs and lets through what the cluster needs. */
export const firewalld = defineRole({
  name: 'firewalld',
  vars: firewalldVars.overwrite(withFirewalldPorts),
  refuse: (vars) =>
    vars.mode === 'rules' &&
    (vars.podSubnet === undefined || (vars.nodeNetwork === undefined && !isLegacyFirewall(vars)))
      ? [
          {
            message: 'firewalld: mode rules would keep hosts and pods from each other',
            fix: 'give nodeNetwork and podSubnet too',
          },
        ]
      : [],
  async run({ ensure }, { mode, nodeNetwork, podSubnet, serviceSubnet, ports, extra }) {
    if (mode === 'off' || podSubnet === undefined) {
      // Ubuntu's ufw drops as much; a host that has neither is as wished.
      const off = { enabled: false, running: false };
      await ensure(service('firewalld.service', off), service('ufw.service', off));
      return;
    }
    const asked = [...ports, ...extra.map((what) => ({ what, owner: 'asked for', askedBy: 'anyone' as const }))];
    if (nodeNetwork === undefined) {
      // Deprecated form: every port is open to anyone, and the cluster's subnets are trusted.
      const all = opened(
        anyonesService,
        asked.filter(({ askedBy }) => askedBy !== 'itself'),
      );
      const running = service('firewalld.service', { enabled: true, running: true, reloadOn: [all] });
      await ensure(pkg('firewalld'), all, running, trustedZones([podSubnet, serviceSubnet ?? []].flat()));
      return;
    }
    const files = [
      opened(
        anyonesService,
        asked.filter(({ askedBy }) => askedBy === 'anyone'),
      ),
      opened(
        hostsService,
        asked.filter(({ askedBy }) => askedBy === 'hosts'),
      ),
      ...policies({ nodeNetwork, podSubnet }),
    ];
    await ensure(
      pkg('firewalld'),
      ...files,
      service('firewalld.service', { enabled: true, running: true, reloadOn: files }),
      openToAnyone(),
    );
  },
});

// Exported by earlier releases.
export {
  firewalldSettings,
  firewalldVars,
  /** @deprecated Internal. */
  firewallMode,
} from './vars.ts';
