import { atLeast } from '../../lib/kubernetes/internal.ts';

type Minor = `1.${number}`;

/**
 * Flags that a minor version no longer knows: a program that is given one ends at its start. Source: the sections “Urgent Upgrade Notes”
 * and “Deprecation” of Kubernetes’ changelogs.
 */
const removedFlags: readonly { readonly since: Minor; readonly program: Program; readonly flags: readonly string[] }[] =
  [
    {
      since: '1.31',
      program: 'kubelet',
      flags: ['keep-terminated-pod-volumes', 'iptables-masquerade-bit', 'iptables-drop-bit'],
    },
    {
      since: '1.31',
      program: 'kube-controller-manager',
      flags: ['horizontal-pod-autoscaler-upscale-delay', 'horizontal-pod-autoscaler-downscale-delay'],
    },
    { since: '1.33', program: 'kube-apiserver', flags: ['cloud-config'] },
    { since: '1.34', program: 'kubelet', flags: ['cloud-config'] },
    { since: '1.35', program: 'kubelet', flags: ['pod-infra-container-image'] },
  ];

export type Program = 'kubelet' | 'kube-apiserver' | 'kube-controller-manager' | 'kube-scheduler';

/** Those of the flags that `version` of the program ends on, with the minor version that dropped them. */
export function droppedFlags(program: Program, flags: readonly string[], version: string): readonly string[] {
  return removedFlags
    .filter((each) => each.program === program && atLeast(version, each.since))
    .flatMap(({ flags: gone, since }) =>
      gone.filter((flag) => flags.includes(flag)).map((flag) => `--${flag} (gone since ${since})`),
    );
}
