import { noActiveUfw, ufwRulesUnloaded } from '../../kube/host/ufw.ts';
import { type AnyResource, defineRole, pkg, service, sh } from '../../lib/index.ts';
import { problemIf, splitNetworks } from '../../lib/internal.ts';
import { noActiveFirewall, reportIgnoredPorts } from './mode.ts';
import {
  hasFirewalld2,
  hostsService,
  listTrustedNetworks,
  podZone,
  policies,
  publicService,
  publicServiceEnabled,
  serviceFile,
  servicePath,
} from './rules.ts';
import { firewalldVars } from './vars.ts';

/**
 * A reload reports success even if firewalld rejects a file. At its next start it would then ignore all local
 * configuration, including the operator's, so the files are checked first and rolled back if they are rejected.
 */
const runningFirewalld = (reloadOn: readonly AnyResource[]): AnyResource =>
  service('firewalld.service', {
    enabled: true,
    running: true,
    reloadOn,
    validate: sh`firewall-offline-cmd --check-config`,
  });

/** Disables the firewall, configures firewalld to allow the cluster's traffic, or leaves both alone. */
export const firewalld = defineRole({
  name: 'firewalld',
  vars: firewalldVars,
  refuse: (vars) =>
    problemIf(vars.mode === 'rules' && (vars.nodeNetwork === undefined || vars.podSubnet === undefined), {
      message:
        'firewalld: mode rules needs nodeNetwork and podSubnet, or it would block traffic between hosts and pods',
      fix: 'set nodeNetwork and podSubnet',
    }),
  async run({ ensure, facts, inventory, note }, vars) {
    const { mode, nodeNetwork, podSubnet, ports, extra } = vars;
    reportIgnoredPorts(vars);
    if (mode === 'unmanaged') return;
    if (mode !== 'rules' || nodeNetwork === undefined || podSubnet === undefined) {
      // ufw on Ubuntu blocks the same traffic. A host that has neither service needs no change.
      const off = { enabled: false, running: false };
      await ensure(
        mode === undefined && noActiveFirewall,
        service('firewalld.service', off),
        service('ufw.service', off),
        ufwRulesUnloaded,
      );
      return;
    }
    const allPorts = [...ports, ...extra.map((what) => ({ what, owner: 'asked for', askedBy: 'anyone' as const }))];
    if (allPorts.length === 0) note('no cluster port is opened: mode is rules, but ports is empty');
    const noUfw = noActiveUfw(servicePath(publicService));
    const portsFor = (source: 'anyone' | 'hosts') => allPorts.filter(({ askedBy }) => askedBy === source);
    const files = [
      serviceFile(publicService, portsFor('anyone'), facts.os.family),
      serviceFile(hostsService, portsFor('hosts'), facts.os.family),
      ...policies(
        listTrustedNetworks(inventory, { ...vars, nodeNetwork, podSubnet }),
        splitNetworks(podSubnet),
        vars.serviceNetworks,
      ),
      ...(hasFirewalld2(facts.os) ? [podZone(splitNetworks(podSubnet))] : []),
    ];
    await ensure(noUfw, pkg('firewalld'), ...files, runningFirewalld(files), publicServiceEnabled());
  },
});
