import { type ClusterHost, isClusterHost } from '../cluster/core/topology.ts';
import { suggestPreflightFix } from '../kube/kubeadm/preflight-fixes.ts';
import type { Hooks } from '../lib/cli/hooks.ts';
import type { HostView } from '../lib/inventory/types.ts';
import {
  addDynamicGroups,
  describeSettings,
  isSetting,
  listGroupAliases,
  separateGroups,
} from './import-kubespray/conventions.ts';

/** Tells the hosts of a cluster's inventory from those of an inventory with another schema. */
export const hasClusterVars = (host: HostView): host is ClusterHost =>
  ['cluster', 'kubeadm', 'checksums'].every((name) => host.vars instanceof Object && name in host.vars);

/** What lib/ is told about Kubernetes, Kubespray and Ansible's steps. */
export const kubernetesHooks: Required<Hooks> = {
  conventions: { addDynamicGroups, describeSettings, isSetting, listGroupAliases, separateGroups },
  suggestProgramFix: suggestPreflightFix,
  // This also covers a project's own playbooks, and runs whose tags skip the preflight checks.
  needsSupportedSystem: (host) => hasClusterVars(host) && isClusterHost(host),
  driftNoteIds: [
    'kubeadm-drift',
    'kubeadm-key-missing',
    'corefile-edited',
    'dropped-setting',
    'addon-kept',
    'buildkit-kept',
    'kubeconfig-kept',
    'sysctl-kept',
  ],
  gatherAnsibleFacts: async (job) => (await import('../lib/ansible/steps/facts.ts')).gatherFacts(job),
};
