import type { Report } from '../../kube/host/report.ts';
import { type Diagnostic, noConflictingPackages } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import type { PreflightVars } from './vars.ts';

export const conflictCheck = (names: readonly string[]) =>
  noConflictingPackages(names, 'konverge installs its own containerd and runc');

/** The links that enable the services of Kubernetes distributions, and the name of each. */
export const distributionUnits: ReadonlyMap<string, string> = new Map(
  Object.entries({
    k3s: 'k3s',
    'k3s-agent': 'k3s',
    'rke2-server': 'RKE2',
    'rke2-agent': 'RKE2',
    k0scontroller: 'k0s',
    k0sworker: 'k0s',
    'snap.microk8s.daemon-kubelite': 'MicroK8s',
  }).map(([unit, name]) => [`/etc/systemd/system/multi-user.target.wants/${unit}.service`, name]),
);

/** Finds the files of another Kubernetes installer. */
export function checkLeftovers(report: Report): readonly Diagnostic[] {
  const files = report('leftover');
  return problemIf(files.length > 0, {
    message: `another Kubernetes installation has left ${files.join(', ')}`,
    fix: 'uninstall it with its own tool, or remove these files if it is no longer in use',
  });
}

/** containerd uses only the first CNI configuration in name order. */
export function checkCniConfigs(
  report: Report,
  { requirements: { cniConfig = '' } }: PreflightVars,
): readonly Diagnostic[] {
  const earlier = report('cni-config').filter((name) => name < cniConfig);
  return problemIf(earlier.length > 0, {
    message: `${earlier.join(', ')} in /etc/cni/net.d would take precedence over the network plugin's ${cniConfig}`,
    fix: 'remove what another network plugin has left there',
  });
}

/** Finds the packages that the runtime roles would refuse, but only after the operating system has been configured. */
export function checkPackages(report: Report, { requirements }: PreflightVars): readonly Diagnostic[] {
  const rows = report('package');
  if (rows.length === 0) return [];
  const resource = conflictCheck(requirements.conflictingPackages);
  const error = resource.refuse?.(resource.probe.parse(Buffer.from(`${rows.join('\n')}\n`)));
  return error === undefined ? [] : [{ message: error.message, fix: String(error.details.fix) }];
}
