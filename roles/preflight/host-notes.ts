// What a distribution's image may bring that konverge does not change. docs/reference/supported-platforms.md has the fixes.

import { type Report, reports } from '../../kube/host/report.ts';
import { type Facts, type Script, sh } from '../../lib/index.ts';
import { isAtLeast } from '../../lib/internal.ts';
import { getRelease } from './kernel.ts';

/** AppArmor is left out if the host has a profile for containerd with rules for stacked labels. */
export const printSecurityModules: Script = sh`
if read -r enabled 2>/dev/null </sys/module/apparmor/parameters/enabled && [ "$enabled" = Y ]; then
  grep -qsF 'peer=cri-containerd.apparmor.d//&' /etc/apparmor.d/* || echo 'apparmor yes'
fi
if [ -d /etc/fapolicyd ] && systemctl is-active --quiet fapolicyd; then echo 'fapolicyd yes'; fi`;

export function describeAppArmor({ os, kernel }: Facts, report: Report): readonly string[] {
  if (os.id !== 'ubuntu' || !reports(report, 'apparmor') || !isAtLeast(getRelease(kernel), '6.17')) return [];
  return [
    `on kernel ${kernel}, containerd's AppArmor profile can deny signals to processes of \`kubectl exec\` and exec probes; install the profile of node_modules/konverge/docs/operations/apparmor.md`,
  ];
}

export const describeFapolicyd = (report: Report): readonly string[] =>
  report('fapolicyd').map(
    () =>
      'fapolicyd is active, and by default blocks containerd, runc and the CNI plugins, which no RPM installs; see "fapolicyd" in node_modules/konverge/docs/reference/supported-platforms.md',
  );
