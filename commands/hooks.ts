import { parse } from 'node:path';
import { type ClusterHost, isClusterHost } from '../cluster/core/topology.ts';
import { suggestPreflightFix } from '../kube/kubeadm/preflight-fixes.ts';
import type { Hooks } from '../lib/cli/hooks.ts';
import { isBuiltIn } from '../lib/cli/program.ts';
import { badInput } from '../lib/core/errors.ts';
import type { HostView, Inventory } from '../lib/inventory/types.ts';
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

/** Refuses a built-in playbook in a project without a cluster. @throws BadInput */
export function requireCluster({ hosts, groups }: Pick<Inventory, 'hosts' | 'groups'>, program: string): void {
  if (!isBuiltIn(program) || groups.has('controlPlane') || hosts.some(hasClusterVars)) return;
  const { name } = parse(program);
  // `status` has its own error.
  if (name === 'status') return;

  const fix =
    name === 'patch'
      ? 'to update other hosts, ensure pkgUpgrade() in a playbook: node_modules/konverge/docs/reference/package-resources.md'
      : 'npx konverge --help lists what this project can use; for a cluster, name its inventory with -i';
  throw badInput(`the built-in ${name} is for a Kubernetes cluster, and this inventory has none`, { fix });
}

/** The applications, by the prefix of the types of their subjects. */
const applications: Readonly<Record<string, () => Promise<unknown>>> = {
  acme: () => import('../applications/certificates/index.ts'),
  mysql: () => import('../applications/mysql/index.ts'),
  postgres: () => import('../applications/postgres/index.ts'),
};

async function loadSubjectTypes(types: readonly string[]): Promise<void> {
  for (const [prefix, load] of Object.entries(applications))
    if (types.some((type) => type.startsWith(prefix))) await load();
}

/** What lib/ is told about Kubernetes, Kubespray, Ansible's steps and the applications. */
export const kubernetesHooks: Required<Hooks> = {
  conventions: { addDynamicGroups, describeSettings, isSetting, listGroupAliases, separateGroups },
  checkInventory: requireCluster,
  suggestProgramFix: suggestPreflightFix,
  // This also covers a project's own playbooks, and runs whose tags skip the preflight checks.
  needsSupportedSystem: (host) => hasClusterVars(host) && isClusterHost(host),
  driftNoteIds: [
    'kubeadm-drift',
    'kubeadm-key-missing',
    'kubeadm-key-differs',
    'corefile-edited',
    'dropped-setting',
    'addon-kept',
    'buildkit-kept',
    'kubeconfig-kept',
    'sysctl-kept',
  ],
  gatherAnsibleFacts: async (job) => (await import('../lib/ansible/steps/facts.ts')).gatherFacts(job),
  loadSubjectTypes,
};
