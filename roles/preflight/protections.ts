// A firewall or SELinux that may block the cluster, and about which the vars say nothing.

import { parseProtections } from '../../kube/host/protections.ts';
import { type Report, reports } from '../../kube/host/report.ts';
import type { Diagnostic } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import type { Requirements } from './vars.ts';

/** `preflight.ignore` does not apply, because each var has a value that leaves the host as it is. */
export function checkProtections(report: Report, { undecided = [] }: Requirements): readonly Diagnostic[] {
  const { firewalld, isUfwActive, selinux } = parseProtections(report);
  const hasFirewall = undecided.includes('firewall') && (isUfwActive || firewalld === 'on');
  const rules = isUfwActive ? '' : " `firewall: rules` to open the cluster's ports in it,";
  return [
    ...problemIf(hasFirewall, {
      message: `${isUfwActive ? 'ufw is active' : 'firewalld is active or enabled'}, and the var firewall is not set`,
      fix: `add one line to group_vars/all.yaml:${rules} \`firewall: unmanaged\` if your own rules admit the cluster's ports, or \`firewall: off\` to disable it`,
    }),
    // A member works as it is.
    ...problemIf(undecided.includes('selinux') && selinux === 'enforcing' && reports(report, 'new'), {
      message: 'SELinux is enforcing, and the var selinux is not set',
      fix: 'add one line to group_vars/all.yaml: `selinux: permissive`, as kubeadm recommends, or `selinux: enforcing` if your policy permits the cluster',
    }),
  ];
}
