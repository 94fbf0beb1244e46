import { lab } from '../e2e/site.ts';
import { kubernetes, versionArgs } from '../lab/layout.ts';
import { mirroredContainerd } from '../lab/releases.ts';

/** Starts the cluster of hosts.ts with the previous minor version of Kubernetes and the older containerd. */
export function installOlderVersions(): void {
  lab('cluster', ...versionArgs(kubernetes.older[3]), '-e', `versions.containerd=${mirroredContainerd('1.7')}`);
}
