import { isAtLeast } from '../../lib/internal.ts';

type Minor = `1.${number}`;

/**
 * Flags removed in each minor version. A component exits at startup if it is given one. Source: the "Urgent Upgrade
 * Notes" and "Deprecation" sections of the Kubernetes changelogs.
 */
const removedFlags: readonly {
  readonly since: Minor;
  readonly component: Component;
  readonly flags: readonly string[];
}[] = [
  {
    since: '1.31',
    component: 'kubelet',
    flags: ['keep-terminated-pod-volumes', 'iptables-masquerade-bit', 'iptables-drop-bit'],
  },
  {
    since: '1.31',
    component: 'kube-controller-manager',
    flags: ['horizontal-pod-autoscaler-upscale-delay', 'horizontal-pod-autoscaler-downscale-delay'],
  },
  { since: '1.33', component: 'kube-apiserver', flags: ['cloud-config'] },
  { since: '1.34', component: 'kubelet', flags: ['cloud-config'] },
  { since: '1.35', component: 'kubelet', flags: ['pod-infra-container-image'] },
];

export type Component = 'kubelet' | 'kube-apiserver' | 'kube-controller-manager' | 'kube-scheduler';

/** Returns the given flags that `version` of the component rejects, each with the version that removed it. */
export function findRemovedFlags(component: Component, flags: readonly string[], version: string): readonly string[] {
  return removedFlags
    .filter((entry) => entry.component === component && isAtLeast(version, entry.since))
    .flatMap(({ flags: removed, since }) =>
      removed.filter((flag) => flags.includes(flag)).map((flag) => `--${flag} (removed in ${since})`),
    );
}
