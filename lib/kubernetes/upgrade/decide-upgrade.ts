import { type ClusterVersions, configuredVersion } from './versions.ts';

/**
 * What kubeadm is to do on a control plane. `apply`: upgrade the cluster, beginning here. `node`: follow it. undefined: all that
 * runs here is at the version.
 */
export type UpgradeStep = 'apply' | 'node' | undefined;

/**
 * Pure. No control plane is special: whichever comes first applies. One that died while it did is known by the version that
 * kubeadm has stored, as this is written after the control plane itself. `running` was asked on this very host.
 */
export function decideUpgradeStep(host: string, version: string, running: ClusterVersions): UpgradeStep {
  if (configuredVersion(running) !== version) return 'apply';
  const own = running.components.filter((component) => component.host === host);
  const isThere = running.api === version && own.length >= 3 && own.every((component) => component.version === version);
  if (!isThere) return 'node';
  // After the last pod kubeadm renews admin.conf and sets the kubelet. `apply` does what either of the two has left undone.
  return running.unfinished === version ? 'apply' : undefined;
}

/**
 * kube-proxy is older than every control plane: kubeadm leaves it, and CoreDNS, to the last one that it upgrades, and nobody does
 * it when that one died.
 */
export const needsAddonUpgrade = ({ components, kubeProxy }: ClusterVersions, version: string): boolean =>
  kubeProxy !== '' && kubeProxy !== version && components.every((component) => component.version === version);
