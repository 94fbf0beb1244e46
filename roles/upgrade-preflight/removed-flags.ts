import { isAtLeast } from '../../lib/internal.ts';
import type { controlPlaneComponents } from '../../lib/kubernetes/internal.ts';

type Component = 'kubelet' | (typeof controlPlaneComponents)[number];

/**
 * Flags removed in each minor version. A component exits at startup if it is given one. Source: the "Urgent Upgrade
 * Notes" and "Deprecation" sections of the Kubernetes changelogs.
 */
const removedFlags: readonly (readonly [since: string, component: Component, flag: string])[] = [
  ['1.31', 'kubelet', 'keep-terminated-pod-volumes'],
  ['1.31', 'kubelet', 'iptables-masquerade-bit'],
  ['1.31', 'kubelet', 'iptables-drop-bit'],
  ['1.31', 'kube-controller-manager', 'horizontal-pod-autoscaler-upscale-delay'],
  ['1.31', 'kube-controller-manager', 'horizontal-pod-autoscaler-downscale-delay'],
  ['1.33', 'kube-apiserver', 'cloud-config'],
  ['1.34', 'kubelet', 'cloud-config'],
  ['1.35', 'kubelet', 'pod-infra-container-image'],
];

/** Returns those of `flags` that `version` of the component rejects, each with the version that removed it. */
export function findRemovedFlags(component: Component, flags: readonly string[], version: string): readonly string[] {
  return removedFlags
    .filter(([since, owner, flag]) => owner === component && flags.includes(flag) && isAtLeast(version, since))
    .map(([since, , flag]) => `--${flag} (removed in ${since})`);
}
