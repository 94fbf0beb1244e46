// The default mode disables the firewall, which a caller may not expect.

import { ufwIsActive } from '../../kube/host/ufw.ts';
import { type AnyResource, type Fault, precondition, sh } from '../../lib/index.ts';
import { fault, refuseFault, reportFault, withQuery } from '../../lib/internal.ts';
import type { FirewallVars } from './vars.ts';

const modeFault = (details: Omit<Fault, 'id'>): Fault => fault('firewall-mode', details);

/** `site` passes the cluster's ports and networks with every mode, so these count only if the mode is missing. */
export function reportIgnoredPorts({ mode, extra, ports, nodeNetwork, podSubnet }: FirewallVars): void {
  const hasClusterRules = ports.length > 0 || (nodeNetwork ?? podSubnet) !== undefined;
  if (mode === 'rules' || (extra.length === 0 && (mode !== undefined || !hasClusterRules))) return;
  const effect = mode === 'unmanaged' ? 'changes nothing' : 'disables the firewall';
  reportFault(
    modeFault({
      message: `role firewalld opens no ports with mode ${mode ?? 'off'}: it ${effect}`,
      fix: "set mode: 'rules' on a Kubernetes node; on any other server, use firewallRule('443/tcp')",
    }),
  );
}

export const noActiveFirewall: AnyResource = precondition('conflicts', 'active firewall', {
  probe: withQuery(
    { kind: 'fixed', output: '' },
    {
      script: sh`if ${ufwIsActive} || systemctl is-active --quiet firewalld; then echo active; fi`,
      parse: (out: Buffer) => out.toString().trim() === 'active',
    },
  ),
  refuse: (isActive) =>
    isActive
      ? refuseFault(
          modeFault({
            message: 'role firewalld disables the active firewall, because mode is not set',
            fix: "set mode to 'off', 'rules' or 'unmanaged'",
          }),
        )
      : undefined,
});
