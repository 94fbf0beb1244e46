import { type ClusterHost, isControlPlane } from '../../core/topology.ts';

/** The var may be set only for the control plane, and a host that only runs etcd then follows the `first` of those nodes. */
export const getRenewalSchedule = (
  { vars, groups }: Pick<ClusterHost, 'vars' | 'groups'>,
  first: Pick<ClusterHost, 'vars'> | undefined,
): string | undefined =>
  vars.certificates.schedule ?? (isControlPlane({ groups }) ? undefined : first?.vars.certificates.schedule);
