// What a distribution's image may bring that konverge does not change. docs/reference/supported-platforms.md has the fixes.

import { type Report, reports } from '../../kube/host/report.ts';
import { allowsStackedLabel } from '../../kube/releases/index.ts';
import { type Facts, type Script, sh } from '../../lib/index.ts';
import { isAtLeast } from '../../lib/internal.ts';
import { getRelease } from './kernel.ts';

/** AppArmor is left out if the host has a profile for containerd with rules for stacked labels. */
export const printSecurityModules: Script = sh`
if read -r enabled 2>/dev/null </sys/module/apparmor/parameters/enabled && [ "$enabled" = Y ]; then
  grep -qsF 'peer=cri-containerd.apparmor.d//&' /etc/apparmor.d/* || echo 'apparmor yes'
  timeout 10 /usr/local/bin/containerd --version 2>/dev/null | sed -n 's/^containerd [^ ]* v*\([0-9][0-9.]*\).*/installed-containerd \1/p'
fi
if [ -d /etc/fapolicyd ] && systemctl is-active --quiet fapolicyd; then echo 'fapolicyd yes'; fi`;

/** `selected` is the version of containerd that a new host gets. A node keeps the one that it has until an upgrade. */
export function describeAppArmor(
  { os, kernel }: Facts,
  report: Report,
  selected: string | undefined,
): readonly string[] {
  if (os.id !== 'ubuntu' || !reports(report, 'apparmor') || !isAtLeast(getRelease(kernel), '6.17')) return [];
  const [containerd = selected] = report('installed-containerd');
  if (containerd !== undefined && allowsStackedLabel(containerd)) return [];
  return [
    `on kernel ${kernel}, containerd's AppArmor profile can deny signals to processes of \`kubectl exec\` and exec probes; upgrade to containerd 2.3.8 or later and reboot, or install the profile of node_modules/konverge/docs/operations/apparmor.md`,
  ];
}

export const describeFapolicyd = (report: Report): readonly string[] =>
  report('fapolicyd').map(
    () =>
      'fapolicyd is active, and by default blocks containerd, runc and the CNI plugins, which no RPM installs; see "fapolicyd" in node_modules/konverge/docs/reference/supported-platforms.md',
  );
