import { defineExternalEtcdctl, etcdctlPath } from '../../kube/etcd/etcdctl.ts';
import type { ClusterSettings, ExternalEtcd } from '../../kube/kubeadm/settings.ts';
import { type Context, type Probe, refused, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';

/**
 * Reports whether external etcd holds a cluster, or undefined if this host lacks etcdctl or the client certificate.
 * Fails with ProbeFailed if etcd does not respond.
 */
export function etcdHasClusterProbe(external: ExternalEtcd, prefix: string): Probe<boolean | undefined> {
  return {
    script: named(
      'etcd-has-cluster',
      sh`[ -x ${etcdctlPath} ] && [ -s ${external.certFile} ] && [ -s ${external.keyFile} ] || { echo unknown; exit 0; }
${defineExternalEtcdctl(external)}
keys=$(e get ${prefix} --prefix --keys-only --limit=1) || exit 1
[ -z "$keys" ] && echo empty || echo held`,
    ),
    parse(out) {
      const result = out.toString('utf8').trim();
      return result === 'unknown' ? undefined : result === 'held';
    },
  };
}

/**
 * Returns whether external etcd holds a cluster, or undefined with stacked etcd. Under `--check`, an etcd that is not
 * installed yet counts as empty.
 * @throws Refused if this host cannot query etcd in a real run
 */
export async function checkExternalEtcd(
  context: Context,
  { etcd, apiServer }: ClusterSettings,
): Promise<boolean | undefined> {
  if (etcd.external === undefined) return undefined;

  const prefix = apiServer.extraArgs['etcd-prefix'] ?? '/registry';
  const hasCluster = await context.read(etcdHasClusterProbe(etcd.external, prefix));
  if (hasCluster !== undefined || context.check) return hasCluster ?? false;

  throw refused('this control-plane node lacks etcdctl or a client certificate for external etcd', {
    fix: 'run the etcd-client role: npx konverge site without --tags, or with --tags etcd-client',
  });
}
