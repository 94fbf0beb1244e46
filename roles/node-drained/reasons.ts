import type { NodeVersions } from '../../kube/upgrade/node-versions.ts';
import { minorVersion, parseVersion } from '../../lib/internal.ts';

/** Lists the version changes that affect running pods. The list is empty if no drain is needed. */
export const listDrainReasons = (current: NodeVersions, desired: NodeVersions): readonly string[] =>
  (['containerd', 'runc', 'kubelet'] as const)
    .filter((component) => current[component] !== desired[component])
    .map((component) => `${component} ${current[component] || 'missing'} → ${desired[component]}`);

/** Describes an upgrade that containerd's RELEASES.md does not support: it allows the next minor version, and the next LTS. */
export function describeSkippedContainerd(from: string, to: string): string | undefined {
  if (from === '' || (minorVersion(from) === '1.7' && minorVersion(to) === '2.3')) return undefined;
  const [current, target] = [parseVersion(from), parseVersion(to)];
  const next =
    current.major === 1 && target.major === 2 ? { ...target, minor: 0 } : { ...current, minor: current.minor + 1 };
  if (target.major !== next.major || target.minor <= next.minor) return undefined;
  return `containerd does not test the upgrade from ${from} to ${to}; to pass through ${next.major}.${next.minor}, set versions.containerd to that release and upgrade first`;
}
