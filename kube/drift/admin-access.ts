import { type Context, concurrentProbe, type Probe, refused, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { objectPath } from '../api/api-get.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { defineAdminClient, splitResponses } from '../api/request.ts';
import { adminConf, superAdminConf } from '../paths.ts';
import { exitUnlessRepairable } from './node-state.ts';

const name = 'kubeadm:cluster-admins';

/** A starting API server also refuses requests, so it must be ready. */
function isForbiddenProbe(api: ApiServer): Probe<boolean> {
  const script = sh`${exitUnlessRepairable}
${defineKubectl(api)}
[ -s ${adminConf} ] && peek ${`https://${api.address}:${api.port}/readyz`} >/dev/null || exit 0
${defineAdminClient(api)}
api_read application/json ${objectPath({ kind: 'ClusterRoleBinding', name })} || :`;
  return {
    script: concurrentProbe(named('admin-access', script)),
    parse: (out) => splitResponses(out).responses[0]?.status === 403,
  };
}

/**
 * Deleting its binding is the way to revoke a leaked admin.conf, so only the operator restores it.
 * @throws Refused if admin.conf has lost its permissions
 */
export async function assertAdminAccess({ read }: Context, api: ApiServer): Promise<void> {
  if (!(await read(isForbiddenProbe(api)))) return;
  const kubectl = `kubectl --kubeconfig ${superAdminConf}`;
  const binding = `clusterrolebinding ${name}`;
  throw refused(`${adminConf} has no permissions: ClusterRoleBinding ${name} was deleted or edited`, {
    fix: `unless that was meant to revoke it, run \`${kubectl} delete ${binding} --ignore-not-found && ${kubectl} create ${binding} --clusterrole cluster-admin --group ${name}\` on a control-plane node; \`kubeadm init phase kubeconfig super-admin\` writes that kubeconfig if it is missing`,
  });
}
